"""The fixtures, which pytest finds by itself. Nothing starts until a test uses one."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ottla import Cluster, start


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("ottla_manifest", "a manifest for Ottla's fixtures, from the rootdir")


@pytest.fixture(scope="session")
def ottla(pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """A Kafka-compatible cluster for the session, or for one worker of pytest-xdist."""
    with start(_manifest(pytestconfig)) as cluster:
        yield cluster


@pytest.fixture
def ottla_isolated(pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """A new Kafka-compatible cluster for this test alone."""
    with start(_manifest(pytestconfig)) as cluster:
        yield cluster


def _manifest(config: pytest.Config) -> Path | None:
    name: str = config.getini("ottla_manifest")
    return config.rootpath / name if name else None

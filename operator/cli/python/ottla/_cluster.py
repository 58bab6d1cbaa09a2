"""Runs `ottla up` on free ports of 127.0.0.1, with its data in a temporary directory.

The processes and the directory do not outlive the process that started them.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any

_PACKAGE = Path(__file__).resolve().parent
PROGRAM = _PACKAGE / "bin" / "ottla"

# Each cluster runs for as long as any process has its pipe open.
_supervisor_pipes: set[IO[bytes]] = set()


class StartError(RuntimeError):
    """The cluster did not become ready."""


@dataclass(frozen=True)
class Cluster:
    """A running cluster."""

    bootstrap_servers: str
    """The clients' `bootstrap.servers`."""
    schema_registry_url: str | None
    """None unless the manifest has a schema registry."""
    data_dir: Path
    """The directory with the nodes' logs and the users' credentials."""
    summary: dict[str, Any] = field(repr=False)
    """All that `ottla up -o json` prints."""


@contextmanager
def start(
    manifest: str | os.PathLike[str] | None = None, *, timeout: float = 60
) -> Iterator[Cluster]:
    """Runs one broker, or the manifest at this path, until the `with` block ends.

    Raises StartError if it is invalid, or is not ready within `timeout` seconds.
    """
    path = Path(manifest or _PACKAGE / "default.yaml").absolute()
    options = [f"--file={path}", f"--ready-timeout={round(timeout * 1000)}ms"]

    with tempfile.TemporaryFile("a+b") as log, _run_up(options, log) as output:
        ready_line = output.readline()
        if not ready_line:
            log.seek(0)
            reason = log.read().decode(errors="replace").strip()
            raise StartError(f"the cluster of {path} did not start:\n{reason}")

        summary = json.loads(ready_line)
        yield Cluster(
            bootstrap_servers=summary["bootstrap"],
            schema_registry_url=(summary.get("schemaRegistry") or {}).get("url"),
            data_dir=Path(summary["dataDir"]),
            summary=summary,
        )


@contextmanager
def _run_up(options: list[str], log: IO[bytes]) -> Iterator[IO[bytes]]:
    """Yields the standard output of `ottla up`, and then waits until it has stopped."""
    directory = tempfile.mkdtemp(prefix="ottla-")
    command = [sys.executable, "-I", "-S", str(_PACKAGE / "_supervisor.py"), directory]
    command += [str(PROGRAM), "up", "--free-ports", "--output=json"]
    command += [f"--data-dir={directory}/data", *options]

    # In its own session, the supervisor survives a signal to this process group.
    with subprocess.Popen(
        command,
        bufsize=0,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=log,
        start_new_session=True,
    ) as supervisor:
        assert supervisor.stdin and supervisor.stdout
        _supervisor_pipes.add(supervisor.stdin)
        try:
            yield supervisor.stdout
        finally:
            supervisor.stdin.close()
            _supervisor_pipes.discard(supervisor.stdin)


def _close_inherited_pipes() -> None:
    while _supervisor_pipes:
        _supervisor_pipes.pop().close()


os.register_at_fork(after_in_child=_close_inherited_pipes)

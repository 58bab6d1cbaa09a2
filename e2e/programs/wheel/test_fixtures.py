"""The fixtures of the installed wheel, each in a pytest of its own."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import ottla
import pytest


def ottla_output(*arguments: str) -> str:
    return subprocess.check_output(["ottla", *arguments], text=True)


def assert_stopped(summary_file: Path) -> None:
    summary = json.loads(summary_file.read_text())
    deadline = time.monotonic() + 120
    while Path(summary["dataDir"]).exists():
        assert time.monotonic() < deadline, "the data directory was not removed"
        time.sleep(0.02)

    with pytest.raises(ProcessLookupError):
        os.kill(summary["nodes"][0]["pid"], 0)


def test_each_worker_has_its_own_cluster(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("""
        import json, pathlib, subprocess

        def test(ottla, ottla_isolated):
            for cluster in [ottla, ottla_isolated]:
                address = cluster.bootstrap_servers
                subprocess.check_call(["ottla", "topics", "create", "a", "-b", address])
                name = cluster.summary["clusterId"]
                pathlib.Path(f"{name}.json").write_text(json.dumps(cluster.summary))
    """)
    pytester.runpytest_subprocess("-n2", "--dist=each").assert_outcomes(passed=2)

    summaries = list(pytester.path.glob("*.json"))
    assert len(summaries) == 4
    for summary in summaries:
        assert_stopped(summary)


@pytest.mark.parametrize("kill", ["kill", "killpg"])
def test_the_cluster_ends_after_sigkill(pytester: pytest.Pytester, kill: str) -> None:
    # The forked child lives until its standard input is closed.
    pytester.makepyfile(f"""
        import json, os, pathlib, signal

        def test(ottla):
            pathlib.Path("summary.json").write_text(json.dumps(ottla.summary))
            if os.fork() == 0:
                os.read(0, 1)
                os._exit(0)
            os.{kill}(os.getpid(), signal.SIGKILL)
    """)
    command = [sys.executable, "-m", "pytest", "--capture=no"]
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, start_new_session=True
    ) as process:
        assert process.wait() == -signal.SIGKILL
        assert_stopped(pytester.path / "summary.json")


def test_a_manifest_adds_topics_and_a_registry(pytester: pytest.Pytester) -> None:
    manifest = pytester.path / "my cluster.yaml"
    manifest.write_text(ottla_output("example", "schema-registry"))
    pytester.makeini("[pytest]\nottla_manifest = my cluster.yaml")
    pytester.makepyfile("""
        from http.client import HTTPConnection

        def test(ottla):
            assert ottla.summary["topics"][0]["name"] == "orders"
            registry = HTTPConnection(ottla.schema_registry_url.removeprefix("http://"))
            registry.request("GET", "/subjects")
            assert registry.getresponse().read() == b"[]"
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=1)


def test_the_error_has_the_reason(tmp_path: Path) -> None:
    manifest = tmp_path / "cluster.yaml"
    manifest.write_text(ottla_output("example", "quickstart").replace("pools", "pols"))
    with pytest.raises(ottla.StartError, match="pols"), ottla.start(manifest):
        pass

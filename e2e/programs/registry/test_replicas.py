"""Three replicas take writes at once, while replicas and brokers are killed."""

import itertools
import os
import re
import signal
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import requests

from conftest import Api, body, eventually, record


def start(stack, config):
    """Runs a replica. It stops when its standard input is closed."""
    arguments = [os.environ["OTTLA_REGISTRY"], "--config", config, "--http", "127.0.0.1:0", "--stop-on-stdin-eof"]
    return stack.enter_context(subprocess.Popen(arguments, stdin=subprocess.PIPE))


def kill_node(up, node):
    """Kills a node of `ottla up`. Fails if it has exited, because its pid may have been reused."""
    pidfd = os.pidfd_open(node["pid"])
    try:
        command = Path(f"/proc/{node['pid']}/cmdline").read_text()
        assert up["dataDir"] in command, f"process {node['pid']} is no longer a node of the cluster"
        signal.pidfd_send_signal(pidfd, signal.SIGKILL)
    finally:
        os.close(pidfd)


def configure(registry, directory):
    with socket.create_server(("127.0.0.1", 0)) as free:
        url = f"https://127.0.0.1:{free.getsockname()[1]}"
    config = directory / url.rsplit(":")[-1]
    # These replicas log in as their callers, as they would at Apache Kafka's brokers.
    text = Path(registry["config"]).read_text().replace("authentication.all.listeners=true", "")
    config.write_text(re.sub("^listeners=.*", f"listeners={url}", text))
    return {**registry, "url": url, "config": config}


def test_no_id_is_handed_out_twice_and_reads_follow_writes(up, login, tmp_path):
    replicas = [up["schemaRegistry"], *(configure(up["schemaRegistry"], tmp_path) for _ in range(2))]
    numbers, acknowledged, is_over = itertools.count(), {}, threading.Event()

    def work(index):
        own, other = (Api(replicas[i % 3], login("steward")) for i in (index, index + 1))
        while not is_over.is_set():
            name = f"R{next(numbers)}"
            try:
                response = own.raw("POST", f"/subjects/{name}/versions", body(record(name)))
                if response.ok:
                    acknowledged[name] = response.json()["id"]
                    response = other.raw("GET", f"/subjects/{name}/versions/1")
                    assert not response.ok or response.json()["id"] == acknowledged[name]
                assert response.ok or response.status_code == 500, response.text
            except (requests.ConnectionError, requests.exceptions.ChunkedEncodingError):
                is_over.wait(0.05)

    def progress():
        goal = len(acknowledged) + 40

        def is_reached():
            assert len(acknowledged) >= goal

        eventually(is_reached)

    with ExitStack() as stack, ThreadPoolExecutor() as pool:
        processes = [start(stack, replica["config"]) for replica in replicas[1:]]
        workers = [pool.submit(work, index) for index in range(3)]
        try:
            for node in up["nodes"]:
                progress()
                processes[0].kill()
                processes[0].wait()
                kill_node(up, node)
                processes[0] = start(stack, replicas[1]["config"])
            progress()
        finally:
            is_over.set()
        for worker in workers:
            worker.result()
        stored = eventually(lambda: Api(replicas[1], login("steward")).get("/schemas?subjectPrefix=R"))
    ids = {schema["subject"]: schema["id"] for schema in stored}
    assert acknowledged.items() <= ids.items()
    assert len(set(ids.values())) == len(ids)

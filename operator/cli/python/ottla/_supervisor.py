"""Usage: _supervisor.py DIRECTORY COMMAND...

Runs the command until standard input is closed, and then removes the directory. The
kernel closes that pipe however its writer ends, so this also works after SIGKILL.
"""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import suppress

STOP_SECONDS = 30


def main(directory: str, *command: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        run(command)
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def run(command: tuple[str, ...]) -> None:
    child = subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True)
    try:
        # The reader must see the end of the output as soon as the command exits.
        os.dup2(sys.stderr.fileno(), sys.stdout.fileno())
        sys.stdin.buffer.read()
    finally:
        stop(child)


def stop(child: "subprocess.Popen[bytes]") -> None:
    child.terminate()
    try:
        child.wait(STOP_SECONDS)
    except subprocess.TimeoutExpired:
        with suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGKILL)
        child.wait()


if __name__ == "__main__":
    main(*sys.argv[1:])

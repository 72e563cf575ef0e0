"""Starts a real broker for tests. Requires the package blipmq-server, or the blipmq command."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext
from importlib.util import find_spec
from pathlib import Path

from ._transport import reread_default_address

__all__ = ["start_broker"]

# Other variables could point the broker at real data.
_INHERITED = ("PATH", "HOME", "JAVA_HOME", "PYTHONPATH", "BLIPMQ_HEAP", "BLIPMQ_JAVA_OPTS")

# The shell's input ends with this process, so it cleans up even if the tests are killed.
_SUPERVISOR = """
"$@" start 3>&1 >>log 2>&1 &
exec >/dev/null 2>&1
read -r _
kill -KILL $!
wait
rm -rf "$0"
"""


@contextmanager
def start_broker(
    settings: Mapping[str, str] | None = None, *, timeout: float = 60, as_default: bool = False
) -> Iterator[str]:
    """Runs an empty broker on a free port, and yields its address.

    `settings` are the broker's environment variables. With `as_default`, the address is in BLIPMQ_ADDR
    meanwhile, and all clients without an address use it, including those that exist already. Raises
    RuntimeError with the broker's output if it exits, or does not listen within `timeout` seconds.
    """
    command = _command()
    env = {name: os.environ[name] for name in _INHERITED if name in os.environ}
    env.update(BLIPMQ_BIND_ADDR="127.0.0.1", BLIPMQ_PORT="0", BLIPMQ_METRICS_ENABLED="false")
    env["FSYNC_POLICY"] = "none"  # The short name yields to any other in `settings`.
    env.update(settings or {})
    folder = tempfile.mkdtemp(prefix="blipmq-")
    log = Path(folder, "log")
    log.touch()
    supervisor = subprocess.Popen(
        ["/bin/sh", "-c", _SUPERVISOR, folder, *command],
        cwd=folder,
        env=env,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        start_new_session=True,
    )
    try:
        address = _await_address(supervisor, log, timeout)
        with _default_address(address) if as_default else nullcontext():
            yield address
    finally:
        supervisor.communicate(b"\n")


@contextmanager
def _default_address(address: str) -> Iterator[None]:
    previous = os.environ.get("BLIPMQ_ADDR")
    os.environ["BLIPMQ_ADDR"] = address
    try:
        reread_default_address()
        yield
    finally:
        os.environ.pop("BLIPMQ_ADDR", None)
        if previous is not None:
            os.environ["BLIPMQ_ADDR"] = previous
        reread_default_address()


def _command() -> list[str]:
    launcher = os.environ.get("BLIPMQ_LAUNCHER")
    if not launcher and find_spec("blipmq_server"):
        return [sys.executable, "-m", "blipmq_server"]
    if found := shutil.which(launcher or "blipmq"):
        return [os.path.abspath(found)]
    raise RuntimeError(f"cannot find {launcher or 'blipmq'}; install blipmq-server, or set BLIPMQ_LAUNCHER")


def _await_address(supervisor: subprocess.Popen[bytes], log: Path, timeout: float) -> str:
    # Only the broker holds this pipe open, so it ends when the broker exits.
    pipe = supervisor.stdout
    assert pipe is not None
    os.set_blocking(pipe.fileno(), False)
    deadline = time.monotonic() + timeout
    while pipe.read() is None and time.monotonic() < deadline:
        if found := re.search(r"event=started .*?listen=(127\.0\.0\.1:\d+)\D", log.read_text(errors="replace")):
            return found[1]
        time.sleep(0.02)
    raise RuntimeError(f"the broker exited, or was not ready in {timeout} s:\n{log.read_text(errors='replace')}")

"""Starts the keeper, a process that extends this one's leases while no thread here can run.

A handler that holds the GIL, or blocks gevent, stops every thread. So the keeper hears of each lease
before its handler starts, on a pipe and through `_starts`. `_keeper_process` has the other side.
"""

from __future__ import annotations

import json
import os
import ssl
import subprocess
import sys
import threading
import time
import uuid
from contextlib import suppress

from . import _starts, _waits
from ._background import PerProcess, log
from ._client import Client, transport_of
from ._payload import Json
from ._tokens import TokenSource
from ._transport import Transport

RESTART_SECONDS = 30.0

# The keeper must outlast a stop signal for the whole service, and must not be a child that a handler
# could wait for. It imports nothing of the application, and only what it needs of this package.
_BOOTSTRAP = """
import sys
sys.path[:] = filter(None, sys.path)
import os, signal
for name in ("SIGINT", "SIGTERM", "SIGHUP"):
    if hasattr(signal, name):
        signal.signal(getattr(signal, name), signal.SIG_IGN)
if hasattr(os, "fork"):
    if keeper := os.fork():
        os.write(int(sys.argv[4]), b"%d" % keeper)
        os._exit(0)
    os.close(int(sys.argv[4]))
package = sys.modules["blipmq"] = type(sys)("blipmq")
package.__path__ = [sys.argv[1]]
from blipmq._keeper_process import main
main(int(sys.argv[2]), sys.argv[3] == "shared")
"""


class _Pipe:
    """The way to this process's keeper. Callers hold `lock`."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        #: Counts the keepers that were started.
        self.generation = 0
        #: The slots that the current keeper reads, the first ticket that it was given, and the next one.
        self.slots: memoryview | None = None
        self.first_ticket = self.next_ticket = 1
        self._descriptor: int | None = None
        self._next_start = 0.0
        if hasattr(os, "register_at_fork"):
            # A child that kept the pipe open would keep the leases of a dead worker alive.
            os.register_at_fork(after_in_child=self._close)

    def open(self) -> bool:
        if self._descriptor is None and time.monotonic() >= self._next_start:
            self._next_start = time.monotonic() + RESTART_SECONDS * self.generation
            self.generation += 1
            try:
                self._start()
            except Exception as error:  # noqa: BLE001 - the worker can do without
                self._close()
                log.warning("cannot start the lease keeper, so a job that holds the GIL may run twice: %s", error)
        return self._descriptor is not None

    def write(self, *message: object) -> bool:
        data = json.dumps(message).encode() + b"\n"
        try:
            while data and self._descriptor is not None:
                data = data[os.write(self._descriptor, data) :]
        except OSError as error:
            log.warning("the lease keeper has ended, and will be started again: %s", error)
            self._close()
        return not data

    def _start(self) -> None:
        python = sys.executable or ""
        # A program that embeds Python may name itself as the executable.
        if getattr(sys, "frozen", False) or not os.path.basename(python).lower().startswith(("python", "pypy")):
            python = os.path.join(sys.base_prefix, "bin", f"python3.{sys.version_info.minor}")
        command = [python, "-S", "-B", "-c", _BOOTSTRAP, os.path.dirname(os.path.abspath(__file__)), str(os.getpid())]
        source, self._descriptor = os.pipe()
        shared = _starts.create()
        try:
            self.first_ticket = self.next_ticket
            if shared is None:
                self._spawn([*command, "unshared"], source, subprocess.DEVNULL)
            else:
                self.slots = _starts.slots(shared)
                self._spawn([*command, "shared"], source, shared)
        finally:
            os.close(source)
            if shared is not None:
                os.close(shared)

    def _spawn(self, command: list[str], stdin: int, stdout: int) -> None:
        if not hasattr(os, "fork"):
            self._process = subprocess.Popen(command, stdin=stdin, stdout=stdout)
            return
        # The first process writes the keeper's id to this pipe, and exits.
        reader, writer = os.pipe()
        try:
            if status := subprocess.call([*command, str(writer)], stdin=stdin, stdout=stdout, pass_fds=[writer]):
                raise OSError(f"{command[0]} has exited with status {status}")
            # The space keeps the read from blocking if another thread has taken the status of a failure.
            os.write(writer, b" ")
            _waits.hide(int(os.read(reader, 32)))
        finally:
            os.close(reader)
            os.close(writer)

    def _close(self) -> None:
        descriptor, self._descriptor, self.slots = self._descriptor, None, None
        if descriptor is not None:
            with suppress(OSError):
                os.close(descriptor)


_pipe = PerProcess(_Pipe)


class KeptGroup:
    """Tells the keeper of one group's leases. Thread-safe."""

    def __init__(self, client: Client, pattern: str, group: str, limit: float | None) -> None:
        self._transport = transport_of(client)
        self._settings = {"pattern": pattern, "group": group, "limit": limit}
        self._name = uuid.uuid4().hex[:12]
        self._described: tuple[object, ...] | None = None
        self._pipe = _pipe.get()

    def keep(self, receipts: list[str]) -> None:
        """Has the leases extended, for up to the limit from now."""
        if not self._transport.keeper:
            return
        pipe = _pipe.get()
        with pipe.lock:
            while pipe.open():
                self._describe_changes(pipe)
                if pipe.write("keep", self._name, receipts):
                    return

    def pass_on_token(self) -> None:
        """Keeps the keeper's token current, because it cannot call this process's function."""
        if self._described and self._transport.link.renewal:
            pipe = _pipe.get()
            with pipe.lock:
                if self._described and self._described[0] == pipe.generation:
                    self._describe_changes(pipe)

    def _describe_changes(self, pipe: _Pipe) -> None:
        transport = self._transport
        state = pipe.generation, transport.identity, len(transport.link.certificates), _logins(transport)
        if self._described != state:
            self._described = state
            pipe.write("group", self._name, {**self._settings, "client": _describe(transport)})

    def park(self, receipts: list[str]) -> int:
        """Has the leases returned to the broker, unless `start`, `keep` or `drop` follows within two seconds.

        Returns the ticket of the first lease. The others have the next numbers.
        """
        pipe = _pipe.get()
        with pipe.lock:
            ticket = pipe.next_ticket
            pipe.next_ticket += len(receipts)
            if self._described and self._described[0] == pipe.generation:
                pipe.write("park", self._name, [ticket, receipts])
                return ticket
        # No keeper knows these leases, so their tickets must come before every valid one.
        return -len(receipts)

    def start(self, receipt: str, ticket: int) -> None:
        """Like `keep`, for one parked lease."""
        pipe = self._pipe
        slots = pipe.slots
        # An old ticket must not replace a later one in its slot.
        if slots is not None and ticket >= pipe.first_ticket and pipe.next_ticket - ticket < _starts.SLOTS // 2:
            slots[ticket % _starts.SLOTS] = ticket
        else:
            self.keep([receipt])

    def drop(self, receipts: list[str]) -> None:
        if receipts:
            self._tell("drop", receipts)

    def close(self) -> None:
        self._tell("close", [])
        self._described = None

    def _tell(self, verb: str, receipts: list[str]) -> None:
        if self._described:
            pipe = _pipe.get()
            with pipe.lock:
                pipe.write(verb, self._name, receipts)


def _logins(transport: Transport) -> list[Json]:
    """Returns the arguments with which the keeper's client logs in, and then those for a refused new token."""
    key, renewal = transport.credentials[0], transport.link.renewal
    first: Json
    if isinstance(key, TokenSource) and key.file:
        first = {"token_file": key.file}
    else:
        first = {"api_key": renewal.latest() if renewal else key}
    earlier = renewal.earlier() if renewal else None
    return [first] if earlier in (None, first.get("api_key")) else [first, {"api_key": earlier}]


def _describe(transport: Transport) -> Json:
    """Returns what another process needs to connect as this one does."""
    nodes, _, context = transport.identity
    description: Json = {"nodes": nodes, "logins": _logins(transport), "cert": transport.cert}
    if context is not None and transport.own_context:
        # A context cannot be copied. The keeper trusts its authorities, and the servers that it has accepted.
        trusted = set(transport.link.certificates)
        with suppress(NotImplementedError):
            trusted.update(context.get_ca_certs(binary_form=True))
        description["trusted"] = "".join(map(ssl.DER_cert_to_PEM_cert, sorted(trusted)))
        description["check_hostname"] = context.check_hostname
        description["verify_mode"] = int(context.verify_mode)
    return description

"""The keeper's own process: extends the leases that a worker names on standard input, until that closes."""

from __future__ import annotations

import functools
import json
import logging
import math
import os
import ssl
import sys
import threading
import time
from collections import deque
from contextlib import suppress

from . import _starts
from ._api import path
from ._background import attempt, exit_at_once
from ._client import Client, transport_of
from ._errors import BlipError
from ._extender import Extender
from ._link import Node
from ._payload import Json

TICK_SECONDS = 0.1

# Half of the usual time, so that one lost request leaves time for another within the deadline.
ANSWER_SECONDS = 5.0

# Reading in batches spares a busy worker a context switch for each line.
READ_PAUSE_SECONDS = 0.01

# A worker starts a parked job within a second, or never. Counting ticks, and not time, ensures that
# its message has been read even if both processes were frozen.
PARKED_TICKS = 20

# A worker that is not blocked has reported a timeout by then.
TIMEOUT_GRACE_SECONDS = 1.0


class _Group:
    """The leases of one group. Only `_send` and `_send_with` run without the lock."""

    def __init__(self, settings: Json) -> None:
        self.configure(settings)
        self.kept: dict[str, float] = {}
        #: For each parked lease, its ticket and the tick at which it was parked.
        self.parked: dict[str, tuple[int, int]] = {}
        self._ticks = 0
        self._extended = -math.inf
        self._next_attempt = 0.0
        self._has_reported = False

    def configure(self, settings: Json) -> None:
        shared = dict(settings["client"])
        logins = shared.pop("logins")
        clients = [_client(json.dumps({**shared, "login": login})) for login in logins]
        #: One for each login. The first is in use, until a request fails.
        self._extenders = deque(Extender(client, settings["pattern"], settings["group"]) for client in clients)
        self._limit = math.inf if settings["limit"] is None else settings["limit"]

    def park(self, first_ticket: int, receipts: list[str]) -> None:
        for ticket, receipt in enumerate(receipts, first_ticket):
            if receipt in self.kept:
                self.parked[receipt] = ticket, self._ticks

    def tick(self, slots: memoryview | None) -> None:
        now = time.monotonic()
        self._ticks += 1
        for receipt, (ticket, _) in list(self.parked.items()):
            if slots is not None and slots[ticket % _starts.SLOTS] >= ticket:
                del self.parked[receipt]
                self.kept[receipt] = now
        for receipt, since in list(self.kept.items()):
            if now - since > self._limit + TIMEOUT_GRACE_SECONDS and receipt not in self.parked:
                del self.kept[receipt]
                _report(f"a job in {self._extenders[0].pattern} is not settled after its timeout of {self._limit} s")
        oldest = min(self.kept.values(), default=now)
        if now - oldest < TICK_SECONDS or now < self._next_attempt:
            return
        unstarted = [receipt for receipt, (_, tick) in self.parked.items() if self._ticks - tick > PARKED_TICKS]
        kept = list(self.kept.keys() - unstarted)
        send = functools.partial(self._send, kept, oldest, unstarted)
        self._next_attempt = math.inf
        try:
            transport_of(self._extenders[0].client).link.extending.submit(send)
        except BaseException:
            self._next_attempt = now
            raise
        self.drop(unstarted)

    def drop(self, receipts: list[str]) -> None:
        for receipt in receipts:
            self.kept.pop(receipt, None)
            self.parked.pop(receipt, None)

    def _send(self, kept: list[str], oldest: float, unstarted: list[str]) -> None:
        extenders, pause = self._extenders, 0.0
        try:
            for others in reversed(range(len(extenders))):
                extender = extenders[0]
                try:
                    self._send_with(extender, kept, oldest, unstarted)
                    break
                except BlipError:
                    extenders.rotate()
                    if not others:
                        raise
            self._has_reported = True
        except BlipError as error:
            pause = min(0.5, extender.interval)
            # The worker reports outages. Only a keeper that has never got through needs attention.
            if not self._has_reported:
                self._has_reported = True
                risk = f"a job in {extender.pattern} that holds the GIL may run twice"
                advice = "; if the broker requires a client certificate, pass it as Client(cert=...)"
                advice = advice if transport_of(extender.client).own_context else ""
                _report(f"cannot reach the broker, so {risk}: {error}{advice}")
        finally:
            self._next_attempt = time.monotonic() + pause

    def _send_with(self, extender: Extender, kept: list[str], oldest: float, unstarted: list[str]) -> None:
        if unstarted:
            body = {"receipts": unstarted, "release": True}
            extender.client.request("POST", path("topics", extender.pattern, "nack"), body, timeout=0)
        extender.read_settings()
        now = time.monotonic()
        if now - max(oldest, self._extended) >= extender.interval:
            extender.extend(kept)
            self._extended = now


def _report(text: str) -> None:
    with suppress(OSError):
        print(f"blipmq: lease keeper: {text}", file=sys.stderr, flush=True)


@functools.lru_cache(maxsize=16)
def _client(description: str) -> Client:
    given = json.loads(description)
    context = None
    if "trusted" in given:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = given["check_hostname"]
        context.verify_mode = ssl.VerifyMode(given["verify_mode"])
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        if given["trusted"]:
            context.load_verify_locations(cadata=given["trusted"])
    urls = [Node(*each).url for each in given["nodes"]]
    client = Client(urls, tls=context or False, cert=given["cert"], **given["login"])
    transport_of(client).answer_seconds = ANSWER_SECONDS
    return client


def _is_running(pid: int) -> bool:
    """Returns False for a worker that is suspended, or has died while a child of its C code holds the pipe."""
    if os.name != "posix":
        return True
    try:
        os.kill(pid, 0)
        with open(f"/proc/{pid}/stat", "rb") as stat:
            return stat.read().rpartition(b") ")[2][:1] not in (b"T", b"Z")
    except ProcessLookupError:
        os._exit(0)
    except OSError:
        return True


def _apply(groups: dict[str, _Group], line: bytes) -> None:
    verb, name, argument = json.loads(line)
    group = groups.get(name)
    if group is None:
        if verb == "group":
            groups[name] = _Group(argument)
    elif verb == "group":
        group.configure(argument)
    elif verb == "close":
        del groups[name]
    elif verb == "park":
        group.park(*argument)
    else:
        group.drop(argument)
        if verb == "keep":
            group.kept.update(dict.fromkeys(argument, time.monotonic()))


def main(worker: int, is_shared: bool) -> None:
    """If `is_shared`, standard output is the file with the worker's slots."""
    slots = _starts.slots(1) if is_shared else None
    groups: dict[str, _Group] = {}
    lock = threading.Lock()

    def tick() -> None:
        with lock:
            if (busy := [group for group in groups.values() if group.kept]) and _is_running(worker):
                for group in busy:
                    attempt(functools.partial(group.tick, slots))

    def keep_ticking() -> None:
        while True:
            time.sleep(TICK_SECONDS)
            attempt(tick)

    def run() -> None:
        attempt(keep_ticking)
        # The worker notices the closed pipe, warns, and starts another keeper.
        exit_at_once(1)

    logging.basicConfig(format="blipmq: lease keeper: %(message)s")
    threading.Thread(target=run, daemon=True).start()
    rest = b""
    while data := os.read(0, 1 << 20):
        *lines, rest = (rest + data).split(b"\n")
        with lock:
            for line in lines:
                attempt(functools.partial(_apply, groups, line))
        if not rest:
            time.sleep(READ_PAUSE_SECONDS)
    os._exit(0)

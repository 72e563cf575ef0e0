"""The kinds of traffic. Each knows which of its messages must stay, and which must go."""

from __future__ import annotations

import bisect
import math
import random
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import ExitStack
from urllib.parse import quote

from wire import PATIENCE_SECONDS, BrokerProcess, Mqtt, Native, Redis, api, check, publish_packet

# A retention by bytes counts this much for each message besides its payload.
MESSAGE_OVERHEAD_BYTES = 96
# On disk, a retention by bytes or age may keep this much more; see docs/internals/delivery.md.
RETENTION_STEP, MIN_STEP_BYTES = 1 / 16, 512 << 10
TTL_SECONDS = 2
DAY_SECONDS = 86_400
DIGITS = 10
FILLING = random.Random(1).randbytes(1 << 15).hex().encode()


def payload(number: int, size: int = DIGITS) -> bytes:
    return b"%0*d%b" % (DIGITS, number, FILLING[: size - DIGITS])


def eventually(fault: Callable[[], object]) -> None:
    """Waits until the function no longer describes a fault."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while found := fault():
        check(time.monotonic() < deadline, f"after {PATIENCE_SECONDS} s, {found}")
        time.sleep(0.1)


class Clients:
    """The connections to one run of the broker. Closing `stack` ends them."""

    def __init__(self, stack: ExitStack, broker: BrokerProcess) -> None:
        self.broker, self.stack = broker, stack.enter_context(ExitStack())

    def connect(self) -> None:
        self.publisher = Mqtt(self.stack, self.broker, "publisher")
        self.caller = Mqtt(self.stack, self.broker, "caller")
        self.caller.subscribe("reply/#")
        self.redis = Redis(self.stack, self.broker)
        self.native = Native(self.stack, self.broker)

    def topic(self, method: str, name: str, path: str = "", body: object = None) -> dict:
        return api(self.broker, method, f"/topics/{quote(name, safe='')}{path}", body)


class Traffic(ABC):
    """Sends `count` messages of `size` bytes in each round. `sent` is the number of confirmed ones."""

    def __init__(self, clients: Clients, name: str, count: int, size: int = DIGITS) -> None:
        self.clients, self.name, self.count, self.size = clients, name, count, size
        self.sent = 0

    def send_round(self) -> None:
        self.send(range(self.sent, self.sent + self.count))
        self.sent += self.count

    @abstractmethod
    def send(self, numbers: range) -> None:
        """Returns once the broker has confirmed these messages."""

    def check_kept(self) -> None:  # noqa: B027 (not every kind has messages that stay)
        """Reads everything that must still be there."""

    def check_trimmed(self) -> None:  # noqa: B027
        """Checks the upper bound that holds while traffic goes on."""

    def check_end(self) -> None:  # noqa: B027
        """Checks what holds once traffic has ended."""


class Log(Traffic):
    """A topic with a retention, and a group without workers. A message's number is its offset."""

    def __init__(self, clients: Clients, name: str, count: int, size: int, retention: dict[str, int]) -> None:
        super().__init__(clients, name, count, size)
        clients.topic("PUT", name, body={"retention": retention})
        clients.topic("PUT", name, "/groups/away", {})

    @abstractmethod
    def first_needed(self) -> int:
        """Returns the number of the oldest message that the topic must have now."""

    @abstractmethod
    def first_allowed(self) -> int:
        """Returns the number of the oldest message that the topic may have now."""

    def send(self, numbers: range) -> None:
        self.publish(numbers)

    def publish(self, numbers: range) -> None:
        self.clients.publisher.publish(self.name, [publish_packet(self.name, payload(n, self.size)) for n in numbers])

    def check_kept(self) -> None:
        number = self.first_needed()
        while number < self.sent:
            page = self.clients.topic("GET", self.name, f"/messages?after=offset:{number}&max=1000")["messages"]
            found = {message["offset"]: message["payload"].encode() for message in page}
            asked, number = number, max(number, self.first_needed())
            if number > max(found, default=asked):
                # The whole page has become old enough to go meanwhile, and says nothing about the next message.
                continue
            for offset in range(number, max([number + 1, *(one + 1 for one in found)])):
                whole = offset == self.sent or found.get(offset) == payload(offset, self.size)
                check(whole, f"{self.name} lacks message {offset} of {self.sent}")
                number = offset + 1

    def check_trimmed(self) -> None:
        allowed = self.sent - self.first_allowed()

        def surplus() -> object:
            depth = self.clients.topic("GET", self.name)["depth"]
            return depth > allowed and f"{self.name} keeps {depth} messages, where {allowed} are allowed"

        eventually(surplus)


class SizedLog(Log):
    """Keeps `kept` messages, through a retention by `messages` or `bytes`."""

    def __init__(self, clients: Clients, unit: str, count: int, size: int, kept: int) -> None:
        limit = kept if unit == "messages" else kept * (size + MESSAGE_OVERHEAD_BYTES)
        super().__init__(clients, f"log/{unit}", count, size, {unit: limit})
        step_bytes = 0 if unit == "messages" else max(limit * RETENTION_STEP, MIN_STEP_BYTES)
        self.kept, self.step = kept, math.ceil(step_bytes / (size + MESSAGE_OVERHEAD_BYTES))

    def first_needed(self) -> int:
        return max(0, self.sent - self.kept)

    def first_allowed(self) -> int:
        return self.first_needed() - self.step


class AgedLog(Log):
    """Keeps messages for some seconds. Each is received between the start of its round and its confirmation."""

    def __init__(self, clients: Clients, name: str, count: int, size: int, seconds: int) -> None:
        super().__init__(clients, name, count, size, {"age_ms": seconds * 1000})
        self.seconds = seconds
        self.began: list[float] = []
        self.confirmed: list[float] = []

    def send(self, numbers: range) -> None:
        self.began.append(time.monotonic())
        super().send(numbers)
        self.confirmed.append(time.monotonic())

    def first_needed(self) -> int:
        # The broker's times are whole milliseconds of another clock.
        return self.count * bisect.bisect(self.began, time.monotonic() - self.seconds + 0.05)

    def first_allowed(self) -> int:
        # The broker looks for old messages once a second.
        return self.count * bisect.bisect(self.confirmed, time.monotonic() - self.seconds * (1 + RETENTION_STEP) - 1)

    def check_end(self) -> None:
        eventually(lambda: (depth := self.clients.topic("GET", self.name)["depth"]) and f"{self.name} keeps {depth}")


class MisdatedLog(AgedLog):
    """Its publisher's clock is a year behind or a year ahead, by turns. That must decide nothing."""

    def publish(self, numbers: range) -> None:
        error = 365 * DAY_SECONDS * (1 if len(self.began) % 2 else -1)
        payloads = [payload(number, self.size) for number in numbers]
        self.clients.native.publish(self.name, payloads, int((time.time() + error) * 1000))


class Stream(Traffic):
    """A Redis stream with MAXLEN. One group reads every entry, and another reads none."""

    def __init__(self, clients: Clients, name: str, count: int, size: int, kept: int) -> None:
        super().__init__(clients, name, count, size)
        self.kept = kept
        for group in "workers", "away":
            clients.redis.call("XGROUP", "CREATE", name, group, "$", "MKSTREAM")

    def send(self, numbers: range) -> None:
        redis, values = self.clients.redis, [payload(number, self.size) for number in numbers]
        ids = redis.pipeline([("XADD", self.name, "MAXLEN", self.kept, "*", "payload", value) for value in values])
        entries: list = []
        while len(entries) < len(ids):
            wait = ("BLOCK", PATIENCE_SECONDS * 500)
            reply = redis.call("XREADGROUP", "GROUP", "workers", "worker", *wait, "STREAMS", self.name, ">")
            check(reply, f"the worker of {self.name} got {len(entries)} of {len(ids)} entries")
            entries += reply[0][1]
        expected = [[one, [b"payload", value]] for one, value in zip(ids, values)]
        check(entries == expected, f"the worker of {self.name} got other entries than {numbers}")
        check(redis.call("XACK", self.name, "workers", *ids) == len(ids), f"XACK of {self.name} missed entries")

    def check_kept(self) -> None:
        start, values = b"-", []
        while page := self.clients.redis.call("XRANGE", self.name, start, "+", "COUNT", 50):
            start = b"(" + page[-1][0]
            values += [fields[1] for _, fields in page]
        expected = [payload(number, self.size) for number in range(self.sent)[-self.kept :]]
        check(values == expected, f"the {len(values)} entries of {self.name} are not its last {len(expected)}")

    def check_trimmed(self) -> None:
        length = self.clients.redis.call("XLEN", self.name)
        check(length == min(self.sent, self.kept), f"{self.name} has {length} entries, with MAXLEN {self.kept}")


class Sensors(Traffic):
    """They take turns to upload a burst of readings with a long TTL, and retain the last one."""

    BURST = 90

    def __init__(self, clients: Clients, sensors: int, uploads: int) -> None:
        super().__init__(clients, "sensors", uploads * self.BURST)
        self.sensors = sensors

    def packets(self, numbers: range) -> list[bytes]:
        packets = []
        for upload in range(numbers.start // self.BURST, numbers.stop // self.BURST):
            topic = f"sensors/{upload % self.sensors}/value"
            packets += [publish_packet(topic, payload(upload), DAY_SECONDS)] * (self.BURST - 1)
            packets.append(publish_packet(topic, payload(upload), DAY_SECONDS, retain=True))
        return packets

    def send(self, numbers: range) -> None:
        self.clients.publisher.publish(self.name, self.packets(numbers))

    def begin_round(self) -> None:
        """Sends readings without waiting for their confirmations. The next round sends them again."""
        self.clients.publisher.socket.sendall(b"".join(self.packets(range(self.sent, self.sent + self.count))))

    def check_kept(self) -> None:
        found, page = {}, {"next": ""}
        while "next" in page:
            page = api(self.clients.broker, "GET", f"/retained?search=sensors/%23&limit=1000&after={page['next']}")
            found.update({one["topic"]: int(one["payload"]) for one in page["retained"]})
        for upload in range(self.sent // self.BURST)[-self.sensors :]:
            topic = f"sensors/{upload % self.sensors}/value"
            check(found.get(topic) == upload, f"{topic} retains {found.get(topic)} instead of {upload}")


class OneTimeTopics(Traffic):
    def check_end(self) -> None:
        def left() -> object:
            topics = api(self.clients.broker, "GET", f"/topics?prefix={self.name}/&limit=1000")["topics"]
            return topics and f"{len(topics)} or more unused topics stay, such as {topics[0]}"

        eventually(left)


class Replies(OneTimeTopics):
    """Each has a topic of its own, and a connected caller reads it."""

    def send(self, numbers: range) -> None:
        replies = [(f"{self.name}/{number}", payload(number)) for number in numbers]
        self.clients.publisher.publish(self.name, [publish_packet(*reply) for reply in replies])
        for reply in replies:
            got = self.clients.caller.receive()
            check(got == reply, f"the caller got {got} instead of {reply}")


class Statuses(OneTimeTopics):
    """Each is retained on a topic of its own, and expires before the absent reader returns."""

    def send(self, numbers: range) -> None:
        packets = [publish_packet(f"{self.name}/{n}", payload(n), TTL_SECONDS, retain=True) for n in numbers]
        self.clients.publisher.publish(self.name, packets)


class AbsentReader(Traffic):
    """An MQTT session that returns only at the end.

    Its alerts expire. Its orders do not, and each round adds one, so that only compaction can free a segment.
    """

    def __init__(self, clients: Clients, count: int, size: int) -> None:
        super().__init__(clients, "alerts", count, size)
        session = Mqtt(clients.stack, clients.broker, "absent", lasting=True)
        session.subscribe("alerts/#", "status/#", "orders")
        session.disconnect()

    def send(self, numbers: range) -> None:
        alerts = [publish_packet(f"alerts/{n % 4}", payload(n, self.size), TTL_SECONDS) for n in numbers]
        order = publish_packet("orders", payload(numbers.start // self.count))
        self.clients.publisher.publish(self.name, [*alerts, order])

    def check_end(self) -> None:
        def lag() -> object:
            lags = [one["lag"] for one in api(self.clients.broker, "GET", "/topics?prefix=alerts/")["topics"]]
            return any(lags) and f"the absent reader's lag has expired alerts: {lags}"

        eventually(lag)
        session = Mqtt(self.clients.stack, self.clients.broker, "absent", lasting=True)
        for number in range(self.sent // self.count):
            topic, got = session.receive()
            check((topic, got) == ("orders", payload(number)), f"expected order {number}, but got {topic} {got[:20]!r}")

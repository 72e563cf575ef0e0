#!/usr/bin/env python3
"""One subscriber of each kind follows a pattern through cuts and kills, and then through a cluster's failovers.

Each must end with every confirmed message, once and in order, and with the broker's retained flags.
A cut must not cause a gap. Requires Chromium, JAVA_HOME, a built checkout with the Node.js package,
and clients/python/src on PYTHONPATH.

The packages' consumers start while the broker is down. Those in a group must get every line at
least once.

With --journal-of, the single broker opens a journal that an earlier release has written. All
subscribers but the page replay it through further cuts. A skipped message fails the run, even
after the notice of a gap.

A subscriber prints "TOPIC: PAYLOAD" for a message, and the notice of `blipmq sub` for a gap. The
page also prints "syncing" when it clears its flags.
"""

from __future__ import annotations

import argparse
import os
import random
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import history
from blipmq import Client, Topic, Unavailable
from page import open_page
from proxy import BAD_GATEWAY, Proxy

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import LAUNCHER, ROOT, BrokerProcess, Process, check, form_cluster

HERE = Path(__file__).resolve().parent
PATTERN = "run/#"
PATIENCE = 120
TOKEN_SECONDS = 4
PROGRAMS = ("java-receive", "java-listen", "sub", "python", "python-async", "node")
CONSUMERS = ("python-loop", "asyncio-handler", "node-handler", "python-group", "node-group")
LATE_START = "could not be reached at first"
IN_THE_BROWSER = ("page", "eventsource")
JAVA = [f"{os.environ['JAVA_HOME']}/bin/java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]
REPLAYED_BYTES_PER_CUT = 400_000


def blipmq_of(checkout: Path) -> list[str]:
    return [str(LAUNCHER)] if checkout == ROOT else [*JAVA, "-jar", f"{checkout}/clients/cli/target/blipmq/blipmq.jar"]


def node_package(checkout: Path, folder: Path) -> Path:
    """Returns a checkout's compiled package. That of another checkout is compiled in the folder."""
    own = ROOT / "clients/node"
    if checkout == ROOT:
        return own
    copy = folder / "package"
    shutil.copytree(checkout / "clients/node", copy, ignore=shutil.ignore_patterns("node_modules"))
    (copy / "node_modules").symlink_to(own / "node_modules")
    subprocess.run(["node_modules/.bin/tsc", "--noCheck"], cwd=copy, check=True)
    return copy


def commands(checkout: Path, folder: Path, start: str) -> dict[str, list[str]]:
    """Returns the programs with a checkout's clients. From "latest", they get the retained values first."""
    classes = f"{ROOT}/verification/system-tests/target/test-classes:{checkout}/clients/cli/target/blipmq/lib/*"
    java = [*JAVA, "-cp", classes, "io.blipmq.system.CampaignSubscriber"]
    python = ["env", f"PYTHONPATH={checkout}/clients/python/src", sys.executable, "-B"]
    package = str(node_package(checkout, folder))
    consumers = {
        kind: ["node", str(HERE / "consumer.mjs"), package] if "node" in kind else [*python, str(HERE / "consumer.py")]
        for kind in CONSUMERS
        if (checkout / "clients/python/src/blipmq/_broker.py").exists()
    }
    flag = "--retained" if start == "latest" else f"--from={start}"
    return {
        "java-receive": [*java, "receive", PATTERN, start],
        "java-listen": [*java, "listen", PATTERN, start],
        "sub": [*blipmq_of(checkout), "sub", PATTERN, flag, "--format", "topic", "--connect-timeout=60s"],
        "python": [*python, str(HERE / "follower.py"), "sync", PATTERN, start],
        "python-async": [*python, str(HERE / "follower.py"), "async", PATTERN, start],
        "node": ["node", str(HERE / "follower.mjs"), package, PATTERN, start],
        **{kind: [*command, kind, PATTERN, start] for kind, command in consumers.items()},
    }


def write_journal(node: BrokerProcess, checkout: Path, seed: int) -> None:
    today = node.command
    node.command = [*blipmq_of(checkout), *today[1:]]
    node.start()
    history.store(node.port, seed)
    node.stop(kill=False)
    node.command = today


def until(condition: Callable[[], object], what: Callable[[], str]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"WRONG: waited in vain for {what()}")
        time.sleep(0.05)


class Publisher(threading.Thread):
    """Publishes numbered lines to old, new and partitioned topics, and sets and clears flags."""

    def __init__(self, client: Client, seed: int) -> None:
        super().__init__(daemon=True)
        self._client, self._random = client, random.Random(seed)
        self.confirmed = 0
        self.flags: dict[str, str] = {}
        self.stopping = threading.Event()
        client.request("PUT", "/topics/run%2Flines%2Fwide", {"partitions": 4})
        self.set_flag("run/flags/first", "on")

    def set_flag(self, topic: str, value: str) -> None:
        Topic(topic, self._client).publish(value.encode(), retain=True)
        self.flags[topic] = value

    def run(self) -> None:
        choose = self._random.choice
        while not self.stopping.wait(0.02):
            topic = choose(["wide", "wide", "a", "b", "b/c", f"new/{self.confirmed // 200}"])
            key, numbers = choose("pqrstu"), range(self.confirmed, self.confirmed + choose([1, 1, 1, 7]))
            lines = [{"payload": str(number), "key": key, "headers": {}} for number in numbers]
            self._client.publish(f"run/lines/{topic}", lines)
            self.confirmed = numbers.stop
            if self._random.random() < 0.3:
                self.set_flag(f"run/flags/{choose(range(12))}", choose(["", str(numbers.stop), str(numbers.stop)]))


class Output:
    """What one subscriber has printed so far."""

    def __init__(self, stack: ExitStack, folder: Path) -> None:
        folder.mkdir()
        (folder / "log").touch()
        self.kind = folder.name
        self._log = stack.enter_context((folder / "log").open())
        self._rest = ""
        self.messages = self.lines = self.gaps = 0
        self.in_group = self.kind.endswith("-group")
        self.group_lines: set[str] = set()
        self.stored: Counter[str] = Counter()
        self.flags: dict[str, str] = {}

    def read(self) -> Output:
        *lines, self._rest = (self._rest + self._log.read()).split("\n")
        for line in lines:
            topic, _, payload = line.partition(": ")
            self.messages += topic.startswith("run/")
            if self.in_group:
                if topic.startswith("run/lines/") and payload != "hello":
                    self.group_lines.add(payload)
            elif topic.startswith("run/lines/") and payload != "hello":
                check(payload == str(self.lines), f"{self.kind} got line {payload} in place of {self.lines}")
                self.lines += 1
            elif topic.startswith(history.PREFIX):
                series, number, _ = payload.split(" ")
                due = self.stored[series]
                check(int(number) == due, f"{self.kind} got stored message {number} of {series} in place of {due}")
                self.stored[series] += 1
            elif topic.startswith("run/flags/"):
                self.flags[topic] = payload
            elif line == "syncing":
                self.flags.clear()
            elif line.startswith("blipmq: messages ") and not (self.kind in CONSUMERS and LATE_START in line):
                self.gaps += 1
        return self


def with_values(flags: dict[str, str]) -> dict[str, str]:
    return {topic: value for topic, value in flags.items() if value}


class Run:
    """Brokers, the subscribers and a publisher. They run until the stack closes."""

    def __init__(self, stack: ExitStack, folder: Path, nodes: int, arguments: argparse.Namespace) -> None:
        settings = {"BLIPMQ_HTTP_ALLOWED_ORIGINS": "*", "BLIPMQ_METRICS_ENABLED": "false"}
        self.nodes = [BrokerProcess(stack, folder / f"n{index}", **settings) for index in range(nodes)]
        form_cluster(stack, self.nodes)
        replays = nodes == 1 and arguments.journal_of is not None
        if replays:
            write_journal(self.nodes[0], arguments.journal_of.resolve(), arguments.seed)
        addresses, ports = [node.address for node in self.nodes], [node.port for node in self.nodes]
        self.client = Client(addresses, timeout=PATIENCE - 20)
        self.proxies = [Proxy(ports, BAD_GATEWAY), Proxy(ports, max_bytes=REPLAYED_BYTES_PER_CUT if replays else None)]
        # The Java client follows a cluster's redirects, so a proxy would not stay in its way.
        address = self.proxies[1].address if nodes == 1 else ",".join(addresses)
        clients, start = arguments.clients_of.resolve(), "earliest" if replays else "latest"
        known = commands(clients, folder, start)
        kinds = [kind for kind in known if kind not in arguments.without]
        outputs = [Output(stack, folder / kind) for kind in (*kinds, *IN_THE_BROWSER)]
        self.outputs = [each for each in outputs if not each.in_group]
        self.groups = [each for each in outputs if each.in_group]
        programs = {kind: Process(stack, folder / kind, known[kind], {"BLIPMQ_ADDR": address}) for kind in kinds}
        for kind in programs.keys() & CONSUMERS:
            programs[kind].start("subscribing")
        for node in self.nodes:
            node.launch()
        self.publisher = Publisher(self.client, arguments.seed)
        for group in self.groups:
            # A cut can lose a batch, which then returns at its deadline.
            retries = {"ack_deadline_ms": 2000, "max_retries": 1000, "retry_backoff_max_ms": 1000}
            self.client.request("PUT", f"/topics/run%2Flines%2F%23/groups/{group.kind}", retries)
        for kind in programs.keys() & PROGRAMS:
            programs[kind].launch()
        issuer = Client(addresses, timeout=0)
        proxies = self.proxies[0].address, self.proxies[1].address
        open_page(stack, folder, proxies, lambda: issuer.token(PATTERN, ttl=TOKEN_SECONDS), clients, start)

        def greet() -> bool:
            Topic("run/lines/a", self.client).publish(b"hello")
            return min(each.read().messages for each in self.outputs) > 0

        until(greet, lambda: f"{[each.kind for each in self.outputs if not each.messages]} to subscribe")
        self.publisher.start()
        stack.callback(self.publisher.stopping.set)
        if replays:
            self.check_replay()

    def check_replay(self) -> None:
        self.await_news()
        for each in self.outputs:
            got, due = sum(each.stored.values()), 0 if each.kind == "page" else history.MESSAGES
            check(got == due, f"{each.kind} got {got} of {due} stored messages")
        print(f"each but the page replayed {history.MESSAGES:,} stored messages", flush=True)

    def await_lines(self, count: int) -> None:
        def behind() -> dict[str, int]:
            return {each.kind: each.lines for each in self.outputs if each.read().lines < count}

        until(lambda: not behind(), lambda: f"{count} lines, of {self.publisher.confirmed} confirmed: {behind()}")

    def await_news(self) -> None:
        """Waits until every subscriber has a line that is published from now on, and so is connected."""
        self.await_lines(self.publisher.confirmed + 10)

    def cut(self) -> None:
        for proxy in self.proxies:
            proxy.cut()
        self.await_news()

    def kill_leader(self) -> None:
        alone = len(self.nodes) == 1
        node = self.nodes[0 if alone else int(self.client.request("GET", "/cluster")["leader"][1:])]
        node.stop(kill=True)
        if not alone:
            self.await_news()
        node.launch()
        until(lambda: answers(node), lambda: f"{node.folder.name} to start")
        self.await_news()

    def finish(self, title: str) -> None:
        self.publisher.stopping.set()
        self.publisher.join()
        self.await_lines(self.publisher.confirmed)
        lines = set(map(str, range(self.publisher.confirmed)))
        until(
            lambda: all(each.read().group_lines == lines for each in self.groups),
            lambda: f"the groups' lines: {[(each.kind, lines ^ each.group_lines) for each in self.groups]}",
        )
        listed = self.client.request("GET", "/retained?limit=1000")["retained"]
        flags = {each["topic"]: each["payload"] for each in listed}
        check(flags == with_values(self.publisher.flags), f"the broker has {flags}, not {self.publisher.flags}")
        # The plain EventSource has not asked for retained values.
        copies = [each for each in self.outputs if each.kind != "eventsource"]

        def differing() -> dict[str, dict[str, str]]:
            return {each.kind: each.flags for each in copies if with_values(each.read().flags) != flags}

        until(lambda: not differing(), lambda: f"the flags {flags}: {differing()}")
        gaps = ", ".join(f"{each.kind} {each.gaps}" for each in self.outputs)
        print(f"{title}: each got {self.publisher.confirmed:,} lines and {len(flags)} flags; gaps: {gaps}", flush=True)


def answers(node: BrokerProcess) -> bool:
    client = Client(node.address, timeout=0)
    try:
        return bool(client.request("GET", "/stats"))
    except Unavailable:
        return False
    finally:
        client.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in {"cuts": 50, "kills": 5, "failovers": 3, "seed": 1}.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--without", nargs="*", default=[], choices=PROGRAMS + CONSUMERS, help="programs to leave out")
    parser.add_argument("--journal-of", type=Path, help="a built checkout whose broker writes the journal first")
    parser.add_argument("--clients-of", type=Path, default=ROOT, help="a built checkout of 1.2.0 or later")
    arguments = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="blipmq-subscribers-"))
    print(f"the logs are in {folder}, and stay there after a failure", flush=True)
    if arguments.cuts or arguments.kills:
        with ExitStack() as stack:
            run = Run(stack, folder / "single", 1, arguments)
            for _ in range(arguments.cuts):
                run.cut()
            told = [each.kind for each in run.outputs if each.gaps]
            check(not told, f"{told} reported a gap after a mere cut")
            for _ in range(arguments.kills):
                run.kill_leader()
            run.finish(f"{arguments.cuts} cuts and {arguments.kills} kills")
    if arguments.failovers:
        with ExitStack() as stack:
            run = Run(stack, folder / "cluster", 3, arguments)
            run.await_news()
            for _ in range(arguments.failovers):
                run.kill_leader()
            run.finish(f"{arguments.failovers} failovers")
    shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Event streams and a page follow a cluster through two edges and HAProxy, which are set up as in docs/edges.md.

They go through cut links, outages that lose messages, and kills of the leader and of each edge.
Every subscriber must get every line in order or be told, and all copies of the flags must end equal.
A cut must not cause a gap.

Runs in its own network namespace. Requires root, HAProxy, Chromium, JAVA_HOME, a built checkout,
and clients/python/src on PYTHONPATH.
"""

from __future__ import annotations

import argparse
import os
import random
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from urllib.parse import quote

from blipmq import Client, Topic
from crowd import Crowd, View
from page import open_page
from proxy import BAD_GATEWAY, Proxy
from subscribers import PATIENCE, PATTERN, Publisher, until, with_values

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, ROOT, BrokerProcess, Process, check, form_cluster, reserve_port

GUIDE = (ROOT / "docs/edges.md").read_text().replace('["users/#", "flags/#"]', f'["{PATTERN}"]')
PASTED = "a-long-random-text-of-the-campaign-"
NODE_CONFIG, EDGE_CONFIG = re.findall(r"```toml\n(.*?)```", GUIDE.replace("PASTE-", PASTED), re.DOTALL)
ISSUER_CONFIG = EDGE_CONFIG[EDGE_CONFIG.index("[auth]") : EDGE_CONFIG.index("[[connectors")]
WEB_KEY, ROOT_KEY = f"{PASTED}THE-KEY-OF-YOUR-SERVER", "the-key-of-the-operator"
LINE_TOPICS = ("run/lines/wide", "run/lines/a", "run/lines/b/c")
TOKEN_SECONDS = 15


class SlowPublisher(Publisher):
    """Publishes a few lines a second, at both QoS levels, and no faster than the crowd reads them."""

    crowd: Crowd

    def run(self) -> None:
        choose = self._random.choice
        while not self.stopping.wait(0.3):
            self.crowd.catch_up()
            line = {"payload": str(self.confirmed), "qos": choose([0, 1, 1]), "headers": {}}
            self._client.publish(choose(LINE_TOPICS), [line])
            self.confirmed += 1
            if self._random.random() < 0.3:
                self.set_flag(f"run/flags/{choose(range(8))}", choose(["", "on", str(self.confirmed)]))


def start_balancer(stack: ExitStack, folder: Path, edges: list[BrokerProcess]) -> int:
    """Starts HAProxy with the guide's configuration and this run's addresses. Returns its port."""
    port = reserve_port(stack)
    config = re.findall(r"    listen edges\n(?: +.*\n)+", GUIDE)[0].replace("bind :7878", f"bind {HOST}:{port}")
    for printed, edge in zip(re.findall(r"10\.\S+", config), edges):
        config = config.replace(printed, f"{edge.address} port {edge.metrics_port}")
    folder.mkdir()
    (folder / "haproxy.cfg").write_text(config)
    Process(stack, folder, [shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-f", "haproxy.cfg"], {}).launch()
    return port


def retained(client: Client) -> dict[str, str]:
    return {each["topic"]: each["payload"] for each in client.request("GET", "/retained?limit=1000")["retained"]}


class Run:
    """The brokers, the load balancer, the subscribers and a publisher. They run until the stack closes."""

    def __init__(self, stack: ExitStack, folder: Path, subscribers: int, seed: int, clients: Path) -> None:
        self.random = random.Random(seed)
        self.start_brokers(stack, folder)
        port = start_balancer(stack, folder / "haproxy", self.edges)
        addresses = [node.address for node in self.nodes]
        self.client = Client(addresses, api_key=ROOT_KEY, timeout=PATIENCE)
        self.publisher = SlowPublisher(self.client, seed)

        names = ["the page", *(f"stream {number}" for number in range(subscribers))]
        self.views = [View(name, lambda: self.publisher.confirmed + 1) for name in names]
        # The cluster issues the streams' token, and an edge those of the page.
        self.crowd = Crowd(self.views[1:], port, Client(addresses, api_key=WEB_KEY).token(PATTERN, ttl=86_400))
        self.crowd.start()
        self.publisher.crowd = self.crowd
        (folder / "page").mkdir()
        self.page_log, self.page_rest = stack.enter_context((folder / "page/log").open("w+")), ""
        self.page_link = Proxy([port], BAD_GATEWAY)
        issuer, address = Client(f"{HOST}:{port}", api_key=WEB_KEY, timeout=0), self.page_link.address
        token = partial(issuer.token, PATTERN, ttl=TOKEN_SECONDS)
        open_page(stack, folder, (address, address), token, clients, "latest")

        self.await_all(lambda view: view.flags, "the first flag")
        self.publisher.start()
        stack.callback(self.publisher.stopping.set)

    def start_brokers(self, stack: ExitStack, folder: Path) -> None:
        settings = {"BLIPMQ_ALLOWED_API_KEYS": ROOT_KEY, "BLIPMQ_HTTP_ALLOWED_ORIGINS": "*"}
        self.nodes = [BrokerProcess(stack, folder / f"n{i}", ISSUER_CONFIG + NODE_CONFIG, **settings) for i in range(3)]
        form_cluster(stack, self.nodes)
        self.links = [Proxy([node.port], at=("127.0.0.2", node.port)) for node in self.nodes]
        for node, link in zip(self.nodes, self.links):
            # Redirects lead through the proxies too. Only a kill may cause an election, even on a busy machine.
            node.settings.update(BLIPMQ_CLUSTER_ADVERTISE=link.address, BLIPMQ_CLUSTER_ELECTION_TIMEOUT_MS="3000")
            node.launch()
        config = re.sub(r'blip://[^"]+', "blip://" + ",".join(link.address for link in self.links), EDGE_CONFIG)
        self.edges = [BrokerProcess(stack, folder / f"e{i}", config, **settings) for i in range(2)]
        for edge in self.edges:
            edge.launch()
        for broker in self.nodes + self.edges:
            broker.await_ready()

    def read_page(self) -> None:
        *lines, self.page_rest = (self.page_rest + self.page_log.read()).split("\n")
        for line in lines:
            if line == "syncing":
                self.views[0].flags = {}
            elif line.startswith("blipmq: messages "):
                self.views[0].gap()
            else:
                self.views[0].message(*line.split(": ", 1))

    def await_all(self, condition: Callable[[View], object], what: str) -> None:
        def behind() -> list[View]:
            self.crowd.catch_up()
            self.read_page()
            for view in self.views:
                check(not view.fault, view.fault)
            return [view for view in self.views if not condition(view)]

        until(lambda: not behind(), lambda: f"{what} at {len(behind())} subscribers, such as {vars(behind()[0])}")

    def await_news(self) -> None:
        """Waits until every subscriber has a line that is published from now on, and so is connected."""
        count = self.publisher.confirmed + 5
        self.await_all(lambda view: view.next_line >= count, f"{count} lines")

    def cut(self) -> None:
        for link in (*self.links, self.page_link):
            link.cut()
        self.crowd.cut(self.random)
        self.await_news()

    def outage(self, edge: BrokerProcess) -> None:
        """While an edge is stopped and cut off, the cluster purges lines that it lacks, and clears a flag."""
        flag = "run/flags/doomed"
        Topic(flag, self.client).publish(b"on", retain=True)
        self.await_all(lambda view: view.flags.get(flag), flag)
        edge.process.send_signal(signal.SIGSTOP)
        for link in self.links:
            link.cut()
        count = self.publisher.confirmed + 5
        until(lambda: self.publisher.confirmed >= count, lambda: "the publisher")
        for topic in LINE_TOPICS:
            self.client.request("POST", f"/topics/{quote(topic, safe='')}/purge", {})
        self.client.request("DELETE", f"/retained/{quote(flag, safe='')}")
        edge.process.send_signal(signal.SIGCONT)
        self.await_news()
        self.await_all(lambda view: not view.flags.get(flag), f"the removal of {flag}")

    def kill(self, broker: BrokerProcess) -> None:
        broker.stop(kill=True)
        self.await_news()
        if broker in self.edges:
            shutil.rmtree(broker.folder / "wal")
        broker.launch()
        broker.await_ready()
        self.await_news()

    def leader(self) -> BrokerProcess:
        return self.nodes[int(self.client.request("GET", "/cluster")["leader"][1:])]

    def report(self, title: str) -> None:
        gaps = [view.gaps for view in self.views]
        skipped, repeated = sum(view.skipped for view in self.views), sum(view.repeated for view in self.views)
        print(
            f"{time.strftime('%T')} after {title}: {self.publisher.confirmed} lines; {min(gaps)} to {max(gaps)} gaps"
            f" each (the page: {gaps[0]}); in all, {skipped:,} lines skipped and {repeated:,} repeated after a notice",
            flush=True,
        )

    def finish(self) -> None:
        self.publisher.stopping.set()
        self.publisher.join()
        self.await_all(lambda view: view.next_line == self.publisher.confirmed, "the last line")
        flags = with_values(self.publisher.flags)
        self.await_all(lambda view: with_values(view.flags.copy()) == flags, f"the flags {flags}")
        clients = [self.client, *(Client(edge.address, api_key=ROOT_KEY) for edge in self.edges)]
        until(lambda: all(retained(each) == flags for each in clients), lambda: f"{flags} on all brokers")
        print(f"{len(self.views) - 1:,} streams, the page, both edges and the cluster have the same {len(flags)} flags")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in {"subscribers": 2000, "cuts": 10, "rounds": 2, "seed": 1}.items():
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--clients-of", type=Path, default=ROOT, help="the checkout whose manual has the page")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if not arguments.inside:
        os.execvp("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv, "--inside"])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    folder = Path(tempfile.mkdtemp(prefix="blipmq-edges-"))
    print(f"the logs are in {folder}, and stay there after a failure", flush=True)
    with ExitStack() as stack:
        run = Run(stack, folder, arguments.subscribers, arguments.seed, arguments.clients_of.resolve())
        for _ in range(arguments.cuts):
            run.cut()
        run.report(f"{arguments.cuts} cuts")
        check(not any(view.gaps for view in run.views), "a subscriber reported a gap after a mere cut")
        for turn in range(arguments.rounds):
            edge = run.edges[turn % 2]
            run.outage(edge)
            run.report(f"an outage of {edge.folder.name}")
            run.kill(run.leader())
            run.report("a kill of the leader")
            run.kill(edge)
            run.cut()
            run.report(f"a kill of {edge.folder.name} and a cut")
        run.finish()
    shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()

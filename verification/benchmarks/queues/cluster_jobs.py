#!/usr/bin/env python3
"""Measures single jobs a second on three nodes, in turns with other built checkouts and a RabbitMQ quorum queue.

One Python producer awaits each confirmation, and one worker acknowledges each job. Requires micromamba.
"""

from __future__ import annotations

import argparse
import json
import os
import socket
import statistics
import subprocess
import tempfile
import time
from contextlib import ExitStack
from http import HTTPStatus
from pathlib import Path
from urllib.error import HTTPError

from broker import REPOSITORY, Broker, check

PEERS = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "blipmq/celery-peers"
PACKAGES = ["python=3.12", "celery=5.6", "redis-py=6", "rabbitmq-server=4"]


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def await_port(port: int) -> None:
    deadline = time.monotonic() + 120
    while True:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        check(time.monotonic() < deadline, f"nothing listens on port {port}")
        time.sleep(0.2)


def has_formed(node: Broker) -> bool:
    try:
        return node.metric("blipmq_cluster_nodes") == 3 and bool(node.metric("blipmq_cluster_healthy"))
    except HTTPError as error:
        check(error.code == HTTPStatus.SERVICE_UNAVAILABLE, f"the metrics are refused: {error}")
        return False


def start_blipmq(stack: ExitStack, checkout: Path) -> str:
    """Returns the addresses. The first node founds the cluster, and leads it."""
    nodes = Broker.launch_cluster(stack, checkout)
    for node in nodes:
        await_port(node.metrics_port)
    deadline = time.monotonic() + 120
    while not has_formed(nodes[0]):
        check(time.monotonic() < deadline, "the cluster did not form")
        time.sleep(0.2)
    return ",".join(node.address for node in nodes)


def start_rabbitmq(stack: ExitStack) -> str:
    """Returns the address of the first node."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    mapper, *ports = free_ports(7)
    # RabbitMQ would otherwise start a port mapper that listens everywhere and outlives this program.
    common = {**os.environ, "ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(mapper), "HOME": str(folder)}
    common["PATH"] = f"{PEERS}/bin:{common['PATH']}"
    common["ERL_FLAGS"] = "-noinput -kernel inet_dist_use_interface {127,0,0,1}"

    def spawn(program: str, port: int, **variables: str) -> None:
        process = subprocess.Popen([PEERS / program], env=common | variables, cwd=folder, stdout=subprocess.DEVNULL)
        stack.callback(process.wait)
        stack.callback(process.kill)
        await_port(port)

    spawn("bin/epmd", mapper)
    (folder / "plugins").write_text("[].")
    for index in range(3):
        settings = f"listeners.tcp.1 = 127.0.0.1:{ports[index]}\ndistribution.listener.interface = 127.0.0.1\n"
        (folder / f"n{index}.conf").write_text(settings)
        # With RABBITMQ_ALLOW_INPUT, the start script becomes the server instead of forking it.
        spawn(
            "lib/rabbitmq/sbin/rabbitmq-server",
            ports[index],
            RABBITMQ_ALLOW_INPUT="1",
            RABBITMQ_NODENAME=f"n{index}@localhost",
            RABBITMQ_DIST_PORT=str(ports[3 + index]),
            RABBITMQ_CONFIG_FILE=str(folder / f"n{index}.conf"),
            RABBITMQ_ENABLED_PLUGINS_FILE=str(folder / "plugins"),
            RABBITMQ_MNESIA_BASE=str(folder),
            RABBITMQ_LOG_BASE=str(folder),
        )
    for node in ("n1@localhost", "n2@localhost"):
        command = [PEERS / "lib/rabbitmq/sbin/rabbitmqctl", "-n", node, "join_cluster", "n0@localhost"]
        subprocess.run(command, env=common, check=True, stdout=subprocess.DEVNULL)
    return f"127.0.0.1:{ports[0]}"


def rate(kind: str, address: str, checkout: Path, seconds: int) -> int:
    program = REPOSITORY / "verification/benchmarks/jobs/single_job.py"
    command = [PEERS / "bin/python", "-B", program, kind, address, "rate", str(seconds)]
    environment = {**os.environ, "PYTHONPATH": str(checkout / "clients/python/src")}
    return round(json.loads(subprocess.check_output(command, env=environment))["rate"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("others", type=Path, nargs="*", metavar="CHECKOUT")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=5)
    parser.add_argument("--warm-up", type=int, default=45, metavar="SECONDS", help="for each BlipMQ cluster")
    options = parser.parse_args()
    if not (PEERS / "bin/rabbitmq-server").exists():
        subprocess.run(["micromamba", "create", "-qy", "-p", PEERS, "-c", "conda-forge", *PACKAGES], check=True)
    with ExitStack() as stack:
        sides = {"RabbitMQ": ("rabbitmq", start_rabbitmq(stack), REPOSITORY)}
        for checkout in [REPOSITORY, *(other.resolve() for other in options.others)]:
            sides[str(checkout)] = ("blipmq", start_blipmq(stack, checkout), checkout)
            print(f"{checkout}: {rate(*sides[str(checkout)], options.warm_up)} a second while warming up", flush=True)
        rates: dict[str, list[int]] = {name: [] for name in sides}
        for turn in range(options.rounds):
            for name in sides if turn % 2 else reversed(sides):
                rates[name].append(rate(*sides[name], options.seconds))
    for name, own in rates.items():
        ratio = statistics.median(rates[str(REPOSITORY)]) / statistics.median(own)
        print(f"{name}: {statistics.median(own)} a second of {own}; this has {ratio:.2f} times that")


if __name__ == "__main__":
    main()

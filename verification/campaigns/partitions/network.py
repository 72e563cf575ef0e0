"""The machines of docs/cluster.md, in network namespaces. This process runs on the load balancer's."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterable
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import LAUNCHER, ROOT, Process

GUIDE = (ROOT / "docs/cluster.md").read_text().replace("PASTE-", "a-long-random-text-of-the-campaign-")
BALANCER, PORT, KEY = "10.0.0.4", 7878, "a-long-random-text-of-the-campaign-YOUR-KEY"
# JSON lines and FlatBuffers carry no key, so they get a listener and a copy of the load balancer's section.
KEYLESS_PORT = 7879


def run(command: str) -> None:
    subprocess.run(command.split(), check=True)


class Node(Process):
    """A node with the guide's configuration on a machine of its own."""

    def __init__(self, stack: ExitStack, folder: Path, number: int) -> None:
        self.name, self.host = f"n{number}", f"10.0.0.{number}"
        self._inside = f"nsenter --net=/run/netns/{self.name}"
        run(f"ip netns add {self.name}")
        run(f"ip link add name port{number} up master switch type veth peer name eth0 netns {self.name}")
        for step in f"address add {self.host}/24 dev eth0", "link set eth0 up", "link set lo up":
            run(f"ip -n {self.name} {step}")
        config = re.findall(r"```toml\n(.*?)```", GUIDE, re.DOTALL)[0].replace('"n1"', f'"{self.name}"')
        config += f'[[listener]]\nbind_addr = "0.0.0.0:{KEYLESS_PORT}"\nanonymous = true\n'
        # Linux shares processors by session, so a node of its own session does not wait for the clients.
        command = ["setsid", *self._inside.split(), str(LAUNCHER), "start", "--config", "blipmq.toml"]
        settings = {"BLIPMQ_HEAP": "256m", "BLIPMQ_SERVER_ALLOW_PUBLIC_WITHOUT_KEYS": "true"}
        super().__init__(stack, folder / self.name, command, settings)
        self.folder.mkdir()
        (self.folder / "blipmq.toml").write_text(config)

    def passes(self, path: str) -> bool:
        with suppress(OSError, HTTPException), closing(HTTPConnection(self.host, 9090, timeout=1)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status == 200
        return False

    def ignore(self, others: Iterable[Node], percent: int = 100) -> None:
        """Silently drops packets from other nodes."""
        self._drop("input", f"ip saddr {{ {', '.join(other.host for other in others)} }}", percent)

    def unplug(self) -> None:
        for hook in "input", "output":
            self._drop(hook, "", 100)

    def reconnect(self) -> None:
        run(f"{self._inside} nft flush ruleset")

    def _drop(self, hook: str, which: str, percent: int) -> None:
        run(
            f"{self._inside} nft add table faults; add chain faults {hook} {{ type filter hook {hook} priority 0; }};"
            f" add rule faults {hook} {which} numgen random mod 100 <= {percent - 1} drop"
        )


def start_machines(stack: ExitStack, folder: Path) -> list[Node]:
    """Starts three nodes and HAProxy. Requires a network and a mount namespace of its own."""
    run("mount -t tmpfs names /run")
    run("ip link set lo up")
    run("ip link add name switch up address 02:00:00:00:00:04 type bridge")
    run(f"ip address add {BALANCER}/24 dev switch")
    nodes = [Node(stack, folder, number) for number in (1, 2, 3)]
    balancer = Process(stack, folder / "haproxy", ["haproxy", "-db", "-n", "400", "-f", "haproxy.cfg"], {})
    balancer.folder.mkdir()
    section = re.findall(r"    listen blipmq\n(?: +.*\n)+", GUIDE)[0]
    keyless = section.replace("blipmq", "keyless").replace(str(PORT), str(KEYLESS_PORT))
    (balancer.folder / "haproxy.cfg").write_text(section + keyless)
    for process in *nodes, balancer:
        process.launch()
    return nodes

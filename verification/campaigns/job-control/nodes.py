"""Brokers on the loopback whose leader can be killed."""

from __future__ import annotations

import signal
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from blipmq import Client

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import BrokerProcess, form_cluster


class Nodes:
    """One broker or a cluster, which runs until the stack closes."""

    def __init__(self, stack: ExitStack, count: int) -> None:
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="blipmq-job-control-")))
        self.brokers = [
            BrokerProcess(stack, self.folder / f"n{index}", BLIPMQ_METRICS_ENABLED="false") for index in range(count)
        ]
        form_cluster(stack, self.brokers)
        for broker in self.brokers:
            broker.launch()
        self.addresses = [broker.address for broker in self.brokers]
        self.client = Client(self.addresses, timeout=120)
        self.client.request("PUT", "/topics/ready", {})

    def kill_leader(self) -> None:
        """Kills the leader with SIGKILL, and starts it again."""
        leader = self._leader()
        leader.stop(kill=True)
        leader.launch()

    def stall(self, seconds: float) -> None:
        """Stops the followers for a time, so that nothing can be committed."""
        leader = self._leader()
        followers = [broker.process for broker in self.brokers if broker is not leader]
        for follower in followers:
            follower.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        for follower in followers:
            follower.send_signal(signal.SIGCONT)

    def figure(self, topic: str, name: str) -> int:
        return self.client.request("GET", f"/topics/{topic}/subscriptions")["subscriptions"][0][name]

    def _leader(self) -> BrokerProcess:
        return self.brokers[int(self.client.request("GET", "/cluster")["leader"][1:]) if len(self.brokers) > 1 else 0]

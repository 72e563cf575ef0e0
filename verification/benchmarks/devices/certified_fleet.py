#!/usr/bin/env python3
"""A fleet that logs in with certificates publishes through a kill of the broker and a reload of a long revocation list.

    verification/benchmarks/devices/certified_fleet.py [--devices 1000] [--revoked 100000] [--brokers blipmq mosquitto]

Fails if BlipMQ loses a confirmed message or a session, keeps a revoked device, or cuts off another one. It prints the
processor time of the fleet's return and of the reload, and the longest ping of a client on another listener. mosquitto
saves only at intervals, so its losses are reported without failing. Requires Linux, openssl and mosquitto.
"""

from __future__ import annotations

import argparse
import getpass
import multiprocessing
import os
import random
import resource
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from multiprocessing.sharedctypes import Synchronized
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "queues"))
sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import HOST, BrokerProcess, Process, check, reserve_port
from fleet_clients import PINGREQ, Device, Network, State
from fleet_servers import ALGORITHMS, key_exchange
from mqtt_load import connect_packet, packet

ACL = "pattern write fleet/%u/#\npattern read commands/%u\npattern read broadcast\nuser backend\ntopic readwrite #\n"
AUTHORITY = "[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=30\n"
PATIENCE_SECONDS = 600
READING_SECONDS = 2


def openssl(folder: Path, words: str) -> None:
    subprocess.run(["openssl", *words.split()], cwd=folder, check=True, capture_output=True)


def issue(folder: Path, names: list[str]) -> None:
    """A device's serial number is its position, from 1."""
    new = "req -x509 -nodes -newkey " + " ".join(ALGORITHMS["EC"])
    for name in "ca", "localhost":
        openssl(folder, f"{new} -subj /CN={name} -keyout {name}.key -out {name}.pem")
    signed = "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
    for serial, name in enumerate(names, 1):
        openssl(folder, f"{new} {signed} -set_serial {serial} -subj /CN={name} -keyout {name}.key -out {name}.pem")


def write_list(folder: Path, file: str, serials: list[int]) -> None:
    lines = (f"R\t491231000000Z\t200101000000Z\t{serial:032X}\tunknown\t/CN=r{serial}\n" for serial in serials)
    (folder / "index").write_text("".join(lines))
    (folder / "ca.cnf").write_text(AUTHORITY)
    openssl(folder, f"ca -config ca.cnf -cert ca.pem -keyfile ca.key -gencrl -out {file}")


class CertifiedDevice(Device):
    """A device with a certificate of its own, and no password."""

    def __init__(self, network: Network, folder: Path, name: str, *filters: str) -> None:
        super().__init__(network, name, "", *filters)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.set_ecdh_curve(key_exchange())
        self.tls.load_verify_locations(folder / "localhost.pem")
        self.tls.load_cert_chain(folder / f"{name}.pem", folder / f"{name}.key")

    def _establish(self) -> None:
        self.network.tls = self.tls
        super()._establish()


def ping(port: int, longest: Synchronized[float]) -> None:
    """Runs in its own process, so that the fleet's handshakes do not delay it."""
    while True:
        with suppress(OSError), socket.create_connection((HOST, port)) as link:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            link.sendall(connect_packet("bystander"))
            answer = link.recv(4, socket.MSG_WAITALL)
            while answer:
                began = time.monotonic()
                link.sendall(packet(PINGREQ, b""))
                if answer := link.recv(2, socket.MSG_WAITALL):
                    longest.value = max(longest.value, time.monotonic() - began)
                time.sleep(0.01)
        time.sleep(0.01)


def server(stack: ExitStack, kind: str, files: Path, devices: int, plain: int) -> Process:
    folder = files / kind
    if kind == "blipmq":
        return BrokerProcess(
            stack,
            folder,
            f'[auth]\nacl_file = "{files}/acl"\n'
            f'[tls]\ncertificates = ["{files}/localhost.pem"]\nkeys = ["{files}/localhost.key"]\n'
            f'[[listener]]\nbind_addr = "{HOST}:{plain}"\nanonymous = true\n'
            f'[[listener]]\nbind_addr = "{HOST}:{devices}"\ntls = true\nclient_ca = "{files}/ca.pem"\n'
            f'client_crl = "{files}/revoked.crl"\ncertificate_login = "common_name"\n',
        )
    program = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
    check(program, "mosquitto is not installed")
    folder.mkdir()
    (folder / "peer.conf").write_text(
        f"user {getpass.getuser()}\npersistence true\nmax_queued_messages 0\nset_tcp_nodelay true\n"
        f"allow_anonymous true\nacl_file {files}/acl\nlistener {plain} {HOST}\nlistener {devices} {HOST}\n"
        f"certfile {files}/localhost.pem\nkeyfile {files}/localhost.key\ncafile {files}/ca.pem\n"
        f"crlfile {files}/revoked.crl\nrequire_certificate true\nuse_identity_as_username true\n"
    )
    return Process(stack, folder, [str(program), "-c", "peer.conf"], {})


def cpu_seconds(broker: Process) -> float:
    fields = Path(f"/proc/{broker.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Run:
    """One broker with the fleet, a backend that reads everything, and the bystander."""

    def __init__(self, stack: ExitStack, kind: str, files: Path, names: list[str]) -> None:
        self.kind, self.files = kind, files
        port, plain = reserve_port(stack), reserve_port(stack)
        self.broker = server(stack, kind, files, port, plain)
        self.longest = multiprocessing.Value("d", 0.0)
        bystander = multiprocessing.Process(target=ping, args=(plain, self.longest))
        bystander.start()
        stack.callback(bystander.kill)
        self.network = Network([port], None)
        stack.callback(self.network.close)
        self.backend = CertifiedDevice(self.network, files, "backend", "fleet/+/reading")
        self.devices = [CertifiedDevice(self.network, files, name) for name in names]
        self.confirmed: set[bytes] = set()
        self.received: set[bytes] = set()
        self.backend.received = self.received.add
        self.publishing = True

    def start(self) -> None:
        self.broker.start("event=started" if self.kind == "blipmq" else " running")

    def wait(self, done: Callable[[], bool], what: str) -> None:
        check(self.network.run(done, PATIENCE_SECONDS), f"{self.kind}: timed out until {what}")

    def pause(self, seconds: float) -> None:
        self.network.run(lambda: False, seconds)

    def publish(self, device: Device, number: int = 0) -> None:
        payload = f"{device.name} {number}".encode()
        if self.publishing and device.state is State.ONLINE:
            device.publish(f"fleet/{device.name}/reading", payload, lambda: self.confirmed.add(payload))
        self.network.later(READING_SECONDS * random.uniform(0.5, 1.5), lambda: self.publish(device, number + 1))

    def measure(self, what: str, step: Callable[[], None]) -> None:
        began, before, self.longest.value = time.monotonic(), cpu_seconds(self.broker), 0.0
        step()
        print(
            f"{self.kind}: {what} took {time.monotonic() - began:.1f} s and {cpu_seconds(self.broker) - before:.1f}"
            f" processor seconds; longest ping {self.longest.value * 1000:.0f} ms"
        )

    def kill(self) -> None:
        self.broker.stop(kill=True)
        self.wait(lambda: len(self.network.absent) > len(self.devices), "all have noticed the kill")
        self.start()
        print(f"{self.kind}: the start took {cpu_seconds(self.broker):.1f} processor seconds")
        self.measure("the return", lambda: self.wait(lambda: not self.network.absent, "all are back"))

    def reload(self) -> None:
        shutil.copy(self.files / "after.crl", self.files / "next.crl")
        (self.files / "next.crl").replace(self.files / "revoked.crl")
        self.broker.process.send_signal(signal.SIGHUP)
        if self.kind == "blipmq":
            self.wait(lambda: self.devices[0].state is not State.ONLINE, "the revoked device is closed")
        self.pause(READING_SECONDS)

    def run(self) -> None:
        shutil.copy(self.files / "before.crl", self.files / "revoked.crl")
        self.start()
        for client in [self.backend], self.devices:
            for one in client:
                one.join()
            self.wait(lambda: not self.network.absent, "all are connected")
        for device in self.devices:
            self.publish(device)
        self.pause(2 * READING_SECONDS)
        counts = self.network.counts
        counts.clear()
        self.kill()
        lost_sessions, before = counts["new sessions"], counts["cut off"]
        self.measure("the reload", self.reload)
        self.publishing = False
        self.pause(READING_SECONDS)
        self.network.run(lambda: self.confirmed <= self.received, 30 if self.kind == "blipmq" else 2)
        lost, closed = len(self.confirmed - self.received), counts["cut off"] - before
        print(
            f"{self.kind}: lost {lost} of {len(self.confirmed)} confirmed messages and {lost_sessions} sessions;"
            f" the reload revoked 1 device and closed {closed}"
        )
        if self.kind == "blipmq":
            check(not lost and not lost_sessions, "confirmed messages or sessions were lost")
            check(closed == 1 and self.network.absent == {self.devices[0]}, "the wrong devices are connected")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--devices", type=int, default=1_000)
    parser.add_argument("--revoked", type=int, default=100_000)
    parser.add_argument("--brokers", nargs="+", choices=["blipmq", "mosquitto"], default=["blipmq", "mosquitto"])
    options = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    names = [f"d{number}" for number in range(options.devices)]
    with tempfile.TemporaryDirectory(prefix="blipmq-bench-") as folder:
        files = Path(folder)
        issue(files, [*names, "backend"])
        (files / "acl").write_text(ACL)
        serials = [1 << 126 | random.getrandbits(126) for _ in range(options.revoked)]
        write_list(files, "before.crl", serials)
        write_list(files, "after.crl", [1, *serials])
        for kind in options.brokers:
            with ExitStack() as stack:
                Run(stack, kind, files, names).run()


if __name__ == "__main__":
    main()

"""The order of events: a shop on the old release, its upgrade, the bad days, and the recovery."""

from __future__ import annotations

import os
import sys
import threading
import time
import traceback
from argparse import Namespace
from collections.abc import Callable
from pathlib import Path
from random import Random

from audit import Audit
from channels import Channels
from jobs import LIMITS, SETTINGS, Jobs, Work, group
from processes import API_KEY, Brokers, Process, disturbance, eventually
from rules import ACK_SECONDS, MONTH_SECONDS, SICK_CUSTOMER
from shop import ledger
from shop.ledger import expect, record
from troubles import Troubles

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from logged_errors import undeclared_errors

DAY_SECONDS = 250
PYTHON_WORKER = [sys.executable, "-m", "blipmq", "worker", "shop.worker"]


def attempt(action: Callable[..., None], *arguments: object) -> None:
    try:
        action(*arguments)
    except Exception:  # noqa: BLE001 - the audit reports it, and the week goes on
        traceback.print_exc()
        expect("no step raises an error", False, traceback.format_exc())


def spawn(action: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=attempt, args=[action, *arguments], daemon=True)
    thread.start()
    return thread


def say(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


class Story:
    def __init__(self, options: Namespace) -> None:
        self.options = options
        self.brokers = Brokers(options.nodes, options.earlier / "blipmq", options.journal_mib << 20)
        os.environ.update(BLIPMQ_ADDR=self.brokers.address, BLIPMQ_API_KEY=API_KEY)
        self.closed, self.ended = threading.Event(), threading.Event()
        self.jobs = Jobs(self.brokers)
        self.channels = Channels(self.brokers, self.ended)
        self.senders: list[threading.Thread] = []
        queues = " ".join(SETTINGS)
        java = [str(options.jdk / "bin/java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"]
        self.workers = [
            Process("python", PYTHON_WORKER, SHOP_QUEUES=queues),
            Process("node", ["node", "shop/shop-worker.mjs"], SHOP_QUEUES=queues),
            Process("java", [*java, "-cp", "shop:broker/lib/*", "Worker"], SHOP_QUEUES=queues.replace("invoices ", "")),
            Process("celery", ["celery-python", "-m", "celery", "-A", "shop.reports", "worker", "-c", "3"]),
        ]
        self.chords = Process("chords", ["celery-python", "-m", "shop.reports"])
        old_package = str(options.earlier / "clients/python/src")
        self.old_worker = Process("old", PYTHON_WORKER, SHOP_QUEUES=queues, PYTHONPATH=old_package)
        self.days = max(1, options.seconds // DAY_SECONDS)
        self.troubles = Troubles(self.jobs, self.workers, options.seconds / self.days)

    def dice(self, purpose: str) -> Random:
        return Random(f"{self.options.seed} {purpose}")

    def run(self) -> None:
        try:
            for step in (self.old_release, self.upgrade, self.bad_days, self.recovery):
                say(step.__name__.replace("_", " "))
                step()
        finally:
            self.closed.set()
            self.ended.set()
            for process in [self.chords, self.old_worker, *self.workers, *self.brokers.nodes]:
                process.close()

    def old_release(self) -> None:
        """Leaves jobs in every state, MQTT sessions and an unread Redis list."""
        for node in self.brokers.nodes:
            node.start()
        self.brokers.await_ready()
        for queue, settings in SETTINGS.items():
            self.brokers.api("PUT", group(queue), {"preset": "jobs", "ack_deadline_ms": ACK_SECONDS * 1000, **settings})
        for flag in (f"down/{SICK_CUSTOMER}", "down/accounts", "invalid/tax"):
            Path(flag).touch()
        self.old_worker.start()
        self.old_worker.await_ready()
        with disturbance(["redis"]):
            spawn(self.channels.dashboard)
            self.senders += [spawn(self.channels.device, name, self.closed) for name in ("till", "freezer")]
            self.senders.append(spawn(self.channels.push_labels, self.closed))
            add, reach = self.jobs.add, self.troubles.reach
            add(Work("orders", needs=SICK_CUSTOMER, key=SICK_CUSTOMER), 5)
            for delay in (self.options.seconds / 2, MONTH_SECONDS):
                add(Work("reminders", delay=delay), 10)
            reach(add(Work("orders"), 10), "done")
            reach(add(Work("invoices", needs="tax"), 5), "dead")
            reach(add(Work("refunds", needs="accounts"), 5), "retrying")
            self.old_worker.stop(kill=False)

    def upgrade(self) -> None:
        with disturbance():
            self.jobs.add(Work("payments"), 10)
            leader = self.brokers.nodes[self.brokers.leader()]
            for node in sorted(self.brokers.nodes, key=lambda node: node is leader):
                node.stop(kill=False)
                node.command[0] = "broker/bin/blipmq"
                node.start()
                self.brokers.await_ready()
            for worker in self.workers:
                worker.start()
            for worker in self.workers:
                worker.await_ready()
        for queue, limit in LIMITS.items():
            attempt(self.brokers.api, "PUT", group(queue), limit)

    def bad_days(self) -> None:
        began = time.monotonic()
        self.chords.start()
        for reader in (self.channels.print_labels, self.channels.page, self.watch_usage):
            spawn(reader)
        photo_rate = 1.25 * (self.options.journal_mib << 20) / self.options.seconds
        self.senders += [
            spawn(self.jobs.upload_photos, self.dice("photos"), photo_rate, self.closed),
            spawn(self.channels.notify, self.closed),
            spawn(self.jobs.trade, self.dice("trade"), self.closed),
            spawn(self.jobs.inquire, self.dice("inquire"), self.closed),
        ]

        def daily(trouble: Callable[[Random], None]) -> None:
            for day in range(self.days):
                dice = self.dice(f"{trouble.__name__} {day}")
                due = began + (day + dice.uniform(0.05, 0.5)) * self.troubles.day_seconds
                if self.closed.wait(due - time.monotonic()):
                    return
                say(f"day {day + 1}: {trouble.__name__.replace('_', ' ')}")
                attempt(trouble, dice)

        threads = [spawn(daily, trouble) for trouble in self.troubles.all()]
        time.sleep(self.options.seconds)
        self.closed.set()
        Path("closed").touch()
        for thread in threads + self.senders:
            thread.join()

    def usage(self) -> tuple[float, float]:
        """The most memory and journal that any node uses, in bytes."""
        nodes = [self.brokers.metrics(index) for index in range(self.options.nodes)]
        memory = max(metrics.get("blipmq_memory_used_bytes", 0) for metrics in nodes)
        disk = max(metrics.get("blipmq_wal_stored_bytes", 0) for metrics in nodes)
        record("usage", memory=memory, disk=disk)
        return memory, disk

    def watch_usage(self) -> None:
        while not self.closed.wait(5):
            self.usage()

    def recovery(self) -> None:
        Path(f"down/{SICK_CUSTOMER}").unlink()
        deadline = time.monotonic() + 90
        while time.monotonic() < deadline and any(job.owed() for job in Audit(ledger.read()).jobs):
            time.sleep(5)

        def behind() -> list[object]:
            return [
                each
                for each in self.brokers.api("GET", "/groups?sort=lag")["groups"]
                if each["lag"] and each["group"] != "open-chords"
            ]

        expect("every group catches up", eventually(lambda: not behind(), 45), behind())
        for job in self.jobs.confirmed:
            self.jobs.status(job, final=True)
        assert self.chords.child
        expect("every chord ends", self.chords.child.wait(120) == 0, "see the log of chords")
        expect("memory comes back down", eventually(lambda: 0 < self.usage()[0] < 16 << 20, 30), self.usage())
        half = (self.options.journal_mib << 20) / 2
        expect("disk comes back down", eventually(lambda: 0 < self.usage()[1] < half, 30), self.usage())
        for node in self.brokers.nodes:
            logs = "".join(log.read_text() for log in Path("logs").glob(f"{node.role}-*.log"))
            expect("every node has compacted its journal", "event=journal_compacted" in logs, node.role)
        findings = self.brokers.api("GET", "/explain")["findings"]
        left = [each for each in findings if each["code"].startswith(("group", "dead", "journal", "memory", "cluster"))]
        expect("explain names no trouble that is over", not left, left)
        for process in self.workers + self.brokers.nodes:
            expect("no process ends by itself", process.running(), process.name)
        for log in Path("logs").glob("n[0-9]*.log"):
            errors = undeclared_errors(log)
            expect("no broker logs an error", not errors, (log, errors[:1]))

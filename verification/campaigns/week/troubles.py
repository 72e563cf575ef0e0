"""The things that go wrong, and what the operator does about them. Each happens once a day, and they overlap."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from random import Random

from jobs import Jobs, Sent, Work, group
from processes import Process, disturbance, eventually
from rules import MONTH_SECONDS, RATE, SICK_CUSTOMER
from shop.ledger import Entry, expect, record


class Troubles:
    def __init__(self, jobs: Jobs, workers: list[Process], day_seconds: float) -> None:
        self.jobs, self.workers, self.day_seconds = jobs, workers, day_seconds
        self.brokers = jobs.brokers
        self.api = jobs.brokers.api

    def all(self) -> list[Callable[[Random], None]]:
        return [
            self.bank_is_down,
            self.customer_fails,
            self.reminders_pile_up,
            self.photos_pile_up,
            self.wrong_newsletter,
            self.invalid_invoices,
            self.refunds_wait,
            self.exports_are_canceled,
            self.texts_rush,
            self.deployment,
            self.broker_dies,
        ]

    def explained(self, queue: str | None, *codes: str) -> None:
        """Expects one of the codes in a queue's report, or in the broker's."""
        seen: set[str] = set()

        def named() -> bool:
            report = self.api("GET", f"/explain?topic={queue}&group=workers" if queue else "/explain")
            seen.update(finding["code"] for finding in report["findings"])
            return not seen.isdisjoint(codes)

        expect(f"explain names {codes[0]}", eventually(named, 60), (queue, seen))

    def reach(self, jobs: list[Sent], *statuses: str) -> None:
        left = list(jobs)

        def reached() -> bool:
            while left and self.jobs.status(left[-1]) in statuses:
                left.pop()
            return not left

        expect(f"jobs become {statuses[0]}", eventually(reached, 90), left[-3:])

    def listed(self, queue: str, state: str) -> list[Entry]:
        path = f"{group(queue)}/jobs?status={state}&limit=7"
        page = self.api("GET", path)
        rows = list(page["jobs"])
        while "next" in page:
            page = self.api("GET", f"{path}&after={page['next']}")
            rows += page["jobs"]
        return rows

    def cancel(self, job: Sent) -> None:
        since = time.time()
        answer = self.api("POST", f"/topics/{job.queue}/messages/{job.id}/cancel?group=workers")
        record("cancel", job=job.name, since=since, outcome=answer["outcome"])
        self.jobs.status(job)

    @contextlib.contextmanager
    def paused(self, queue: str) -> Iterator[None]:
        with disturbance([queue]):
            self.api("POST", f"{group(queue)}/pause")
            since = time.time()
            yield
            record("paused", queue=queue, since=since)
            self.api("POST", f"{group(queue)}/resume")
            self.reach(self.jobs.add(Work(queue)), "done")

    def bank_is_down(self, dice: Random) -> None:
        Path("down/bank").touch()
        self.jobs.add(Work("payments", needs="bank"), 15)
        self.explained("payments", "group-failing")
        time.sleep(dice.uniform(0, self.day_seconds / 10))
        self.explained(None, "group-failing")
        Path("down/bank").unlink()

    def customer_fails(self, dice: Random) -> None:
        self.jobs.add(Work("orders", needs=SICK_CUSTOMER, key=SICK_CUSTOMER, padding=20_000), dice.randint(20, 60))
        self.explained("orders", "group-waiting-for-keys", "group-retrying")

    def reminders_pile_up(self, dice: Random) -> None:
        pile = self.jobs.add(Work("reminders", delay=MONTH_SECONDS, padding=10_000), 200)
        for job in pile[:10]:
            self.cancel(job)
        rows = [row["id"] for row in self.listed("reminders", "scheduled")]
        wrong = [job for index, job in enumerate(pile) if rows.count(job.id) != (index >= 10)]
        expect("the list has each scheduled job once", not wrong, (wrong[:3], rows[-3:]))
        self.jobs.add(Work("reminders", delay=dice.uniform(5, 30)), 30)

    def photos_pile_up(self, dice: Random) -> None:
        with self.paused("photos"):
            time.sleep(dice.uniform(0.2, 0.4) * self.day_seconds)
            self.explained("photos", "group-paused")

    def wrong_newsletter(self, dice: Random) -> None:
        with self.paused("newsletters"):
            wrong = self.jobs.add(Work("newsletters", padding=50_000), dice.randint(30, 100))
            plan = self.api("POST", "/topics/newsletters/purge?dry_run=true")
            right = self.jobs.add(Work("newsletters"), 5)
            since = time.time()
            self.api("POST", "/topics/newsletters/purge", {"up_to": plan["up_to"]})
            for job in wrong:
                record("purge", job=job.name, since=since)
            time.sleep(dice.uniform(0, self.day_seconds / 5))
        self.reach(right, "done")

    def invalid_invoices(self, dice: Random) -> None:
        Path("invalid/tax").touch()
        invoices = self.jobs.add(Work("invoices", needs="tax"), dice.randint(5, 20))
        for fixed in (False, True):
            self.reach(invoices, "dead")
            time.sleep(dice.uniform(0, self.day_seconds / 6))
            self.explained(None, "dead-letters")
            if fixed:
                Path("invalid/tax").unlink()
            since = time.time()
            self.api("POST", f"{group('invoices')}/dead-letters/resend")
            record("resend", since=since)
        self.reach(invoices, "done")

    def refunds_wait(self, dice: Random) -> None:
        """The backoff is a day, so only the operator can end these jobs, including those of the old release."""
        Path("down/accounts").touch()
        self.reach(self.jobs.add(Work("refunds", needs="accounts"), dice.randint(8, 20)), "retrying")
        time.sleep(dice.uniform(0, self.day_seconds / 4))
        refunds = [job for job in self.jobs.confirmed if job.queue == "refunds" and self.jobs.status(job) == "retrying"]
        rows = self.listed("refunds", "retrying")
        same = sorted(row["id"] for row in rows) == sorted(job.id for job in refunds)
        expect("the list has each retrying job once", same, (len(rows), len(refunds), rows[:2], refunds[:2]))
        Path("down/accounts").unlink()
        for job in refunds:
            if dice.random() < 0.3:
                self.cancel(job)
            else:
                record("retry", job=job.name)
                self.jobs.queues["refunds"].job(job.id).retry_now()
        self.reach(refunds, "done", "dropped")

    def exports_are_canceled(self, dice: Random) -> None:
        exports = self.jobs.add(Work("exports", millis=5000), 30)
        self.explained("exports", "group-running-limit")
        for job in dice.sample(exports, len(exports) // 2):
            time.sleep(dice.uniform(0, 2))
            self.cancel(job)
        self.reach(exports, "done", "dropped")

    def texts_rush(self, dice: Random) -> None:
        texts = self.jobs.add(Work("texts"), RATE * dice.randint(25, 40))
        self.explained("texts", "group-rate-limit")
        self.reach(texts[-3:], "done")

    def occupy_workers(self) -> None:
        """Gives every worker running jobs, for a stop or a crash to interrupt."""
        self.jobs.add(Work("parcels", millis=4000), 9)
        time.sleep(1)

    def deployment(self, dice: Random) -> None:
        for worker in dice.sample(self.workers, len(self.workers)):
            self.occupy_workers()
            with disturbance(["celery"] if worker.role == "celery" else []):
                worker.stop(kill=dice.random() < 0.6)
                worker.start()
                worker.await_ready()
            time.sleep(dice.uniform(0, self.day_seconds / 12))

    def broker_dies(self, dice: Random) -> None:
        """Kills the leader, and on some days stops or kills any node after that."""
        nodes = self.brokers.nodes
        self.restart(nodes[self.brokers.leader()], kill=True)
        if dice.random() < 0.5:
            time.sleep(dice.uniform(0, self.day_seconds / 5))
            self.restart(dice.choice(nodes), kill=dice.random() < 0.5)

    def restart(self, node: Process, kill: bool) -> None:
        alone = len(self.brokers.nodes) == 1
        self.occupy_workers()
        with disturbance():
            node.stop(kill)
            if alone:
                node.start()
            self.brokers.leader()
        if not alone:
            self.explained(None, "cluster-node-silent")
            node.start()
        self.brokers.await_ready()

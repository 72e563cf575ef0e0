"""Checks a finished ledger. To check a kept one again, run this file in its folder."""

from __future__ import annotations

import bisect
import json
import math
import sys
from collections import Counter, defaultdict
from dataclasses import dataclass

from rules import ACK_SECONDS, MAX_RUNNING, MONTH_SECONDS, RATE, SICK_CUSTOMER
from shop import ledger
from shop.ledger import Entry

# How long a healthy job may wait, and an acknowledgement may travel, while nothing disturbs its queue.
PATIENCE_SECONDS = 10
# These queues get more jobs at once than their limits or workers let run.
BUSY_QUEUES = ("exports", "texts", "parcels")


@dataclass
class Run:
    """One call of a handler. If its worker was killed, it ends then, without an outcome."""

    worker: str
    start: float
    end: float
    outcome: str | None = None


class History:
    """The entries about one job."""

    def __init__(self, entries: list[Entry], kills: dict[str, float]) -> None:
        self.entries = entries
        self.sent = self.of("sent")[0]
        self.name, self.queue = self.sent["job"], self.sent["queue"]
        self.delay = self.sent.get("delay") or 0
        self.confirmed = min((entry["at"] for entry in self.of("confirmed")), default=math.inf)
        # A cancellation that an outage made the operator repeat is answered with "ended".
        dropped = any(entry["answer"]["status"] == "dropped" for entry in self.of("status"))
        self.removals = self.of("purge") + [each for each in self.of("cancel") if each["outcome"] != "ended" or dropped]
        self.runs: list[Run] = []
        for entry in entries:
            if entry["event"] == "start":
                self.runs.append(Run(entry["by"], entry["at"], kills.get(entry["by"], math.inf)))
            elif entry["event"] == "end":
                run = next(run for run in self.runs if run.worker == entry["by"] and not run.outcome)
                run.end, run.outcome = entry["at"], entry["outcome"]

    def of(self, event: str) -> list[Entry]:
        return [entry for entry in self.entries if entry["event"] == event]

    def first(self, outcome: str) -> float:
        return min((run.end for run in self.runs if run.outcome == outcome), default=math.inf)

    def owed(self) -> bool:
        due = self.confirmed < math.inf and self.delay < MONTH_SECONDS
        return due and not self.removals and self.first("done") == math.inf


class Audit:
    def __init__(self, entries: list[Entry]) -> None:
        self.events: dict[str, list[Entry]] = defaultdict(list)
        by_job = defaultdict(list)
        for entry in entries:
            self.events[entry["event"]].append(entry)
            if "job" in entry:
                by_job[entry["job"]].append(entry)
        self.kills = {entry["process"]: entry["at"] for entry in self.events["killed"]}
        self.jobs = [History(about, self.kills) for about in by_job.values()]
        self.checks: Counter[str] = Counter()
        self.causes: Counter[str] = Counter()
        self.failures: dict[str, list[object]] = defaultdict(list)
        self.waits: list[float] = []

    def expect(self, check: str, holds: object, *detail: object) -> None:
        self.checks[check] += 1
        if not holds:
            self.failures[check].append(detail)

    def disturbances(self, queue: str | None) -> list[tuple[float, float]]:
        """The outages and a queue's other disturbances, with five seconds for clients to reconnect."""
        entries = self.events["disturbance"]
        return [
            (each["since"], each["at"] + 5) for each in entries if each["queues"] is None or queue in each["queues"]
        ]

    def outage(self, start: float, end: float) -> bool:
        return any(since <= end and start <= until for since, until in self.disturbances(None))

    def calm_seconds(self, queue: str, start: float, end: float) -> float:
        """The undisturbed time between two moments. A delivery that a kill cut off waits for its deadline."""
        deadline = 30 if queue == "celery" else ACK_SECONDS
        spans = self.disturbances(queue) + [(at, at + deadline) for at in self.kills.values()]
        spans += [(since, until + deadline) for since, until in self.disturbances(None)]
        calm = 0.0
        for since, until in sorted(spans):
            calm += max(0, min(since, end) - start)
            start = max(start, until)
        return calm + max(0, end - start)

    def cause(self, job: History, earlier: Run, later: Run) -> str | None:
        """Why a job ran again. An outage is no cause where the group keeps its leases."""
        if earlier.outcome == "failed" and earlier.end <= later.start:
            if job.queue != "refunds":
                return "a failed attempt"
            if any(entry["at"] < later.start for entry in job.of("retry")):
                return "retry now"
        resends = [entry for entry in self.events["resend"] if entry["since"] < later.start]
        if earlier.outcome == "rejected" and any(entry["at"] > earlier.end for entry in resends):
            return "a resend"
        if job.queue == "invoices" and resends and self.outage(resends[-1]["since"], resends[-1]["at"]):
            return "an outage during a resend"
        killed = self.kills.get(earlier.worker, math.inf)
        if killed < later.start + 1 and self.calm_seconds(job.queue, earlier.end, killed) < 2:
            return "a killed worker"
        # Celery's pool forgets a task that it has just given to a process, which still runs it, on any broker.
        stops = [each["since"] for each in self.events["disturbance"] if each["queues"] == ["celery"]]
        if job.queue == "celery" and any(-0.5 < earlier.start - stop < 2 for stop in stops):
            return "a start during Celery's shutdown"
        if job.queue in ("mqtt", "redis") and self.outage(earlier.start, earlier.end + 2):
            return "an outage, over MQTT or Redis"
        return None

    def check_runs(self, job: History) -> None:
        if job.confirmed < math.inf:
            self.expect("nothing confirmed is lost", not job.owed(), job.name)
        for entry in job.of("refused"):
            self.expect("only an outage refuses a job", self.outage(job.sent["at"], entry["at"]), entry)
        for entry in job.of("start"):
            self.expect("a payload keeps its size", entry.get("size") == job.sent.get("size"), entry)
            self.expect("no job runs early", entry["at"] > job.sent["at"] + job.delay - 0.05, entry)
        for earlier, later in zip(job.runs, job.runs[1:]):
            cause = self.cause(job, earlier, later)
            self.causes[cause or "none"] += 1
            self.expect("every repeat has a cause", cause, job.name, earlier, later)
        for entry in job.removals:
            if entry["event"] == "purge" or entry["outcome"] == "not_started":
                self.expect("a job removed before its start never runs", not job.runs, entry, job.runs)
            else:
                late = [run for run in job.runs if run.start > entry["at"] + 2]
                self.expect("a canceled job does not start again", not late, entry, late)
        for entry in job.of("cancel"):
            if entry["outcome"] == "ended" and not self.outage(entry["since"], entry["at"]):
                finished = job.first("done") < entry["at"] and not job.removals
                self.expect("only a finished job is too late to cancel", finished, entry)
        for pause in self.events["paused"]:
            if pause["queue"] == job.queue and job.runs and pause["since"] < job.sent["at"] < pause["at"]:
                self.expect("a paused group delivers nothing", job.runs[0].start > pause["at"], job.name)

    def check_status(self, job: History, entry: Entry) -> None:
        """The answer must have been true at some moment of the request."""
        answer, since, at = entry["answer"], entry["since"], entry["at"]
        status = answer["status"]
        removed = any(each["at"] < since for each in job.removals)
        finished = job.runs[-1].end if job.runs and job.runs[-1].outcome == "done" else math.inf
        ended = any(each["at"] < since and each["answer"]["status"] in ("done", "dropped") for each in job.of("status"))
        stale = self.calm_seconds(job.queue, finished, since) > PATIENCE_SECONDS
        unfinished = not (entry["final"] or ended or stale)
        due = job.sent["at"] + job.delay <= at + 0.05
        overdue = self.calm_seconds(job.queue, job.confirmed + job.delay, since) > PATIENCE_SECONDS
        in_handler = any(run.start < since and at < run.end for run in job.runs)
        idle = unfinished and due and not removed and not in_handler
        possible = {
            "scheduled": job.delay and not (removed or overdue or any(run.start < since for run in job.runs)),
            "waiting": idle,
            "running": unfinished and due,
            "retrying": idle
            and (job.first("failed") < at or any(job.sent["at"] < kill < at for kill in self.kills.values())),
            "done": job.first("done") < at and not removed,
            "dead": idle and job.first("rejected") < at and f"{job.name} is invalid" in json.dumps(answer),
            "dropped": any(each["since"] < at for each in job.removals),
            # An enqueue that was repeated through an outage has an id without a position, which a purge ends.
            "unknown": answer["id"].startswith("d-") and any(each["since"] < at for each in job.of("purge")),
        }
        self.expect(f"the status {status} is true", possible.get(status), entry)
        if status == "done":
            result = answer.get("result", {}).get("payload", "")
            self.expect("a finished job has its own result", result.strip('"') == f"receipt for {job.name}", entry)
        if "cannot reach" in answer.get("last_error", ""):
            self.expect("a failed job has its own error", f"{job.name} cannot" in answer["last_error"], entry)

    def check_waits(self) -> None:
        previous: dict[str, History] = {}
        for job in self.jobs:
            if not job.runs or job.confirmed == math.inf:
                continue
            ready, start, key = job.confirmed + job.delay, job.runs[0].start, job.sent.get("key")
            if key in previous and previous[key].confirmed < job.sent["at"]:
                self.expect("jobs with one key run in order", previous[key].first("done") <= start + 0.002, job.name)
                ready = max(ready, previous[key].runs[-1].end)
            if key:
                previous[key] = job
            if key != SICK_CUSTOMER and job.queue not in BUSY_QUEUES:
                self.waits.append(start - ready)
                waited = self.calm_seconds(job.queue, ready, start)
                self.expect("a healthy job does not wait", waited < PATIENCE_SECONDS, job.name, waited)

    def check_limits(self) -> None:
        exports = [run for job in self.jobs if job.queue == "exports" for run in job.runs]
        for run in exports:
            running = [other for other in exports if other.start <= run.start < other.end - 0.002]
            self.expect("the running limit holds", len(running) <= MAX_RUNNING, running)
        starts = sorted(run.start for job in self.jobs if job.queue == "texts" for run in job.runs)
        for index, start in enumerate(starts):
            # A handler may start up to a second after its delivery.
            count = bisect.bisect_left(starts, start + 5) - index
            self.expect("the rate holds", count <= 6 * RATE, start, count)

    def check(self) -> None:
        for entry in self.events["check"]:
            self.expect(entry["check"], entry["holds"], entry["at"], entry["detail"])
        for job in self.jobs:
            self.check_runs(job)
            for entry in job.of("status"):
                self.check_status(job, entry)
        self.check_waits()
        self.check_limits()


def report() -> int:
    """Prints the audit of the ledger in the working folder, and returns the exit code."""
    audit = Audit(ledger.read())
    audit.check()
    workers = Counter(entry["by"].rpartition("-")[0] or "campaign" for entry in audit.events["start"])
    queues = Counter(job.queue for job in audit.jobs if job.runs)
    for name in ("python", "node", "java", "celery", "mqtt", "redis", "page"):
        audit.expect("every client has worked", workers[name] or queues[name], name)
    for check, count in sorted(audit.checks.items()):
        failures = audit.failures.get(check, [])
        print(f"{f'FAILED {len(failures)} of' if failures else 'passed':>16} {count:6} {check}")
        for failure in failures[:3]:
            print(f"{'':24}{str(failure)[-700:]}")
    print(f"runs: {dict(workers)}\ncauses of repeats: {dict(audit.causes)}\nkilled: {' '.join(audit.kills)}")
    if waits := sorted(audit.waits):
        print(f"median wait of a healthy job: {waits[len(waits) // 2]:.3f} s")
    for name in ("memory", "disk"):
        if samples := [entry[name] / 2**20 for entry in audit.events["usage"]]:
            print(f"{name}: {samples[0]:.0f} MiB at first, {max(samples):.0f} at most, {samples[-1]:.0f} at the end")
    print("week: failed" if audit.failures else "week: passed")
    return 1 if audit.failures else 0


if __name__ == "__main__":
    sys.exit(report())

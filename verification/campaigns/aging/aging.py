#!/usr/bin/env -S python3 -B
"""Checks that what should go away does: a broker with a heap of 64 MiB gets twenty times its journal's size.

The traffic has retentions by messages, bytes and age, TTLs, wrong clocks, an absent reader, bursting sensors, one-time
topics, and Redis streams with MAXLEN. The broker is restarted and killed while it is young, and again when it is old.
The exit code is 0 if no publish is refused, nothing that should stay is missing, nothing stays that should go, and the
journal, the live heap and the processor time for each message level off. A failed run keeps its folder, with the log,
the journal and class histograms. Requires Linux, jcmd and, except with --short, a quiet machine.
"""

from __future__ import annotations

import argparse
import math
import shutil
import signal
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from gauges import journal_bytes, live_heap_bytes, metrics, processor_seconds
from traffic import AbsentReader, AgedLog, Clients, MisdatedLog, Replies, Sensors, SizedLog, Statuses, Stream, Traffic
from wire import PATIENCE_SECONDS, BrokerProcess, api, check

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import LAUNCHER

MIB = 1 << 20
# A fill is as many bytes of payload as the journal holds.
FILLS, ROUNDS_A_FILL, UPLOADS_A_SENSOR = 20, 16, 3
RESTART_AFTER, KILL_AFTER = (1, 19), (2, 18)
# The fills that are compared. One process serves both, and every sensor has uploaded to it before the first.
EARLY, LATE = range(9, 12), range(16, 19)
MAX_HEAP_SHARE = 0.9


@dataclass(frozen=True)
class Form:
    heap_mib: int
    journal_mib: int
    sensors: int
    # The one-time topics of each kind in a round.
    one_time_topics: int
    # The small messages that the retention by bytes keeps.
    long_log: int
    # A fill takes at least this long, which bounds the messages that have not yet expired.
    fill_seconds: float
    # Stands for the week of a retention by age, and of the journal's history.
    age_seconds: int
    # Whether the machine's speed must decide nothing. Publishers then wait while the journal is nearly full. The
    # allowances are wider too, because other programs alone can delay a compaction or double a message's cost.
    patient: bool = False
    java_options: str = ""


FULL = Form(64, 128, sensors=10_000, one_time_topics=80, long_log=150_000, fill_seconds=7, age_seconds=10)
SHORT = Form(
    64,
    32,
    sensors=1_500,
    one_time_topics=20,
    long_log=60_000,
    fill_seconds=1.2,
    age_seconds=2,
    patient=True,
    # Each process ends before the optimizing compiler pays off.
    java_options="-XX:TieredStopAtLevel=1",
)
# The journal grows too, because it must hold twenty checkpoints; see docs/journal.md.
TENFOLD = replace(FULL, heap_mib=640, journal_mib=1280, sensors=100_000, one_time_topics=800, fill_seconds=14)


@dataclass(frozen=True)
class Sample:
    """The figures of one fill."""

    journal_mib: float
    heap_mib: float
    micros_a_message: float


class Run:
    def __init__(self, stack: ExitStack, folder: Path, form: Form, launcher: Path) -> None:
        config = f"""[wal]
            max_bytes = {form.journal_mib * MIB}
            segment_size_bytes = {form.journal_mib * MIB // 32}
            history_age_ms = {form.age_seconds * 1000}"""
        self.form, self.began = form, time.monotonic()
        settings = {"BLIPMQ_HEAP": f"{form.heap_mib}m", "BLIPMQ_JAVA_OPTS": form.java_options}
        self.broker = BrokerProcess(stack, folder, config, launcher, **settings)
        self.clients = Clients(stack, self.broker)
        self.samples: dict[int, Sample] = {}
        self.waited_seconds = 0.0

    def start(self) -> None:
        self.broker.start()
        self.clients.connect()

    def create_traffic(self) -> None:
        form, clients, rounds = self.form, self.clients, FILLS * ROUNDS_A_FILL

        def share(percent: int, size: int) -> tuple[int, int]:
            """Returns the count and size of the messages that make up this share of a round."""
            return math.ceil(form.journal_mib * MIB / ROUNDS_A_FILL * percent / 100 / size), size

        bulk, entries = share(66, 8_000), share(10, 4_000)
        self.sensors = Sensors(clients, form.sensors, math.ceil(form.sensors * UPLOADS_A_SENSOR / rounds))
        self.commands = AgedLog(clients, "commands", 100, 20, form.age_seconds)
        self.busy: list[Traffic] = [
            SizedLog(clients, "messages", *bulk, kept=2 * bulk[0]),
            SizedLog(clients, "bytes", 6 * form.long_log // rounds, 10, kept=form.long_log),
            AgedLog(clients, "log/age", *share(4, 200), form.age_seconds),
            MisdatedLog(clients, "log/misdated", 100, 20, form.age_seconds),
            *(Stream(clients, f"stream-{number}", *entries, kept=3 * entries[0]) for number in range(2)),
            self.sensors,
            Replies(clients, "reply", form.one_time_topics),
            Statuses(clients, "status", form.one_time_topics),
            AbsentReader(clients, *share(10, 1_000)),
        ]
        self.traffic = [self.commands, *self.busy]

    def messages(self) -> int:
        return sum(one.sent for one in self.traffic)

    def age(self) -> None:
        self.start()
        self.create_traffic()
        print("fill  seconds  journal MiB  live heap MiB  counted MiB  topics  processor µs a message")
        for fill in range(1, FILLS + 1):
            self.fill(fill)
            if fill in RESTART_AFTER or fill in KILL_AFTER:
                self.restart(kill=fill in KILL_AFTER)
        for one in self.traffic:
            one.check_kept()
        for one in self.traffic:
            one.check_end()
        self.stop()
        payloads = sum(one.sent * one.size for one in self.traffic) / MIB
        print(f"{self.messages():,} messages with {payloads:,.0f} MiB; waited {self.waited_seconds:.1f} s for space")
        check(payloads >= FILLS * self.form.journal_mib, "the traffic was too small")
        self.check_levels()

    def fill(self, fill: int) -> None:
        messages, seconds, peak_bytes = self.messages(), processor_seconds(self.broker), 0
        for _ in range(ROUNDS_A_FILL):
            due = time.monotonic() + self.form.fill_seconds / ROUNDS_A_FILL
            for one in self.busy:
                one.send_round()
            peak_bytes = max(peak_bytes, journal_bytes(self.broker))
            if self.form.patient:
                self.await_space()
            time.sleep(max(0, due - time.monotonic()))
        micros = (processor_seconds(self.broker) - seconds) * 1e6 / (self.messages() - messages)
        for one in self.traffic:
            one.check_trimmed()
        figures, heap = metrics(self.broker), math.nan
        if fill in EARLY or fill in LATE or not self.form.patient:
            heap = live_heap_bytes(self.broker, self.broker.folder / f"heap-{fill:02}.txt") / MIB
            check(heap < MAX_HEAP_SHARE * self.form.heap_mib, f"{heap:.0f} MiB of the heap are alive")
        self.samples[fill] = Sample(peak_bytes / MIB, heap, micros)
        print(
            f"{fill:4} {time.monotonic() - self.began:8.0f} {peak_bytes / MIB:12.1f}",
            f"{'-':>14}" if math.isnan(heap) else f"{heap:14.1f}",
            f"{figures['memory_used_bytes'] / MIB:12.1f} {figures['topics']:7.0f} {micros:23.1f}",
            flush=True,
        )

    def await_space(self) -> None:
        """Gives the broker time to free space. If it frees none, publishers go on until they are refused."""
        began = time.monotonic()
        while journal_bytes(self.broker) > 0.85 * self.form.journal_mib * MIB:
            if time.monotonic() - began > PATIENCE_SECONDS / 4:
                break
            time.sleep(0.02)
        self.waited_seconds += time.monotonic() - began

    def restart(self, kill: bool) -> None:
        # The topic is quiet otherwise, so no newer message reminds the broker of these.
        self.commands.send_round()
        if kill:
            self.sensors.begin_round()
            self.broker.stop(kill=True)
            self.clients.stack.close()
        else:
            self.stop()
        self.start()
        print("killed" if kill else "restarted", flush=True)
        if kill:
            self.sensors.send_round()
        for one in self.traffic:
            one.check_kept()

    def stop(self) -> None:
        self.clients.stack.close()
        self.broker.process.terminate()
        code = self.broker.process.wait(PATIENCE_SECONDS)
        check(code in (0, 128 + signal.SIGTERM), f"a clean stop ended with the exit code {code}")

    def check_levels(self) -> None:
        """Compares the median of the late fills with the highest of the early ones."""
        allowances = {
            "journal_mib": lambda early: early + self.form.journal_mib / (4 if self.form.patient else 8),
            "heap_mib": lambda early: early + self.form.heap_mib / 32,
            "micros_a_message": lambda early: early * (3 if self.form.patient else 1.5),
        }
        for name, allowed in allowances.items():
            early = max(getattr(self.samples[fill], name) for fill in EARLY)
            late = statistics.median(getattr(self.samples[fill], name) for fill in LATE)
            print(f"{name}: {early:.1f}, then {late:.1f}; {allowed(early):.1f} is allowed")
            check(late <= allowed(early), f"{name} did not level off")

    def describe_failure(self) -> None:
        print(f"The log, the journal and the class histograms are in {self.broker.folder}.")
        print(*[line for line in self.broker.log.read_text().splitlines() if " INFO " not in line][-10:], sep="\n")
        with suppress(OSError, SystemExit):
            for finding in api(self.broker, "GET", "/explain")["findings"]:
                print(f"{finding['code']}: {finding['why']}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    forms = parser.add_mutually_exclusive_group()
    forms.add_argument("--short", dest="form", action="store_const", const=SHORT, help="a smaller journal, as in CI")
    forms.add_argument("--tenfold", dest="form", action="store_const", const=TENFOLD, help="10 × the topics and heap")
    parser.add_argument("--launcher", type=Path, default=LAUNCHER, help="the blipmq command to test")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    folder = Path(tempfile.mkdtemp(prefix="blipmq-aging-"))
    with ExitStack() as stack:
        run = Run(stack, folder, options.form or FULL, options.launcher.resolve())
        try:
            run.age()
        except (Exception, SystemExit):
            run.describe_failure()
            raise
    shutil.rmtree(folder)
    print("everything leveled off")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Fills a queue with delayed jobs, retrying jobs and jobs behind one failing key, a third each.

Prints their cost and the rate of healthy jobs beside them. Then kills the broker, and checks that all jobs run.
"""

import argparse
import statistics
import time
from collections.abc import Iterator

from broker import Broker, Json, check

ROUNDS = 5
HEALTHY_BATCH = 1000


def batches(kind: str, count: int, size: int) -> Iterator[list[Json]]:
    step = max(1, min(1000, 1_000_000 // size))
    for first in range(0, count, step):
        yield [{"payload": f"{kind} {n} ".ljust(size, "x")} for n in range(first, min(first + step, count))]


def millis_until(due: float) -> int:
    check(time.monotonic() < due, "the jobs became due during the measurement; raise --due")
    return int((due - time.monotonic()) * 1000)


def fail(broker: Broker, count: int, due: float) -> None:
    while count > 0:
        jobs = broker.receive("jobs")
        broker.settle("jobs", "nack", jobs, delay_ms=millis_until(due), reason="the database is down")
        count -= len(jobs)


def fill(broker: Broker, third: int, size: int, due: float) -> None:
    for batch in batches("delayed", third, size):
        broker.publish("jobs", [{**job, "delay_ms": millis_until(due)} for job in batch])
    for batch in batches("retrying", third, size):
        broker.publish("jobs", batch)
        fail(broker, len(batch), due)
    for batch in batches("keyed", third, size):
        broker.publish("jobs", [{**job, "key": "failing"} for job in batch])
    # A larger receive would deliver a run of the key, and so change the other jobs' counts.
    broker.settle("jobs", "nack", broker.receive("jobs", 1), delay_ms=millis_until(due))


def healthy_rate(broker: Broker, topic: str, count: int) -> float:
    began = time.monotonic()
    for first in range(0, count, HEALTHY_BATCH):
        left = len(broker.publish(topic, [{"payload": "healthy"}] * min(HEALTHY_BATCH, count - first)))
        while left:
            jobs = broker.receive(topic)
            check(all(job["payload"] == "healthy" for job in jobs), "a waiting job ran early, or --due is too low")
            broker.settle(topic, "ack", jobs)
            left -= len(jobs)
    return count / (time.monotonic() - began)


def memory(broker: Broker) -> tuple[int, int]:
    time.sleep(2)  # Maintenance releases memory once a second.
    return broker.metric("blipmq_memory_used_bytes"), broker.live_heap_bytes()


def restart(broker: Broker, count: int) -> None:
    def sizes() -> dict[str, int]:
        return {file.name: file.stat().st_size for file in (broker.folder / "wal").glob("*.wal")}

    broker.stop(kill=True)
    print(f"start after a kill: {broker.start():.1f} s")
    before = sizes()
    broker.stop(kill=False)
    written = sum(max(0, size - before.get(name, 0)) for name, size in sizes().items())
    print(f"checkpoint at shutdown: {written / count:.1f} bytes a job" if written else "no checkpoint was due")
    print(f"start after a shutdown: {broker.start():.1f} s")


def drain(broker: Broker, third: int, size: int) -> None:
    seen: dict[str, set[int]] = {"delayed": set(), "retrying": set(), "keyed": set()}
    began = time.monotonic()
    while sum(map(len, seen.values())) < 3 * third:
        jobs = broker.receive("jobs")
        for job in jobs:
            check(len(job["payload"]) == size, f"a job is damaged, or has come back: {job['payload'][:40]}")
            kind, text, _ = job["payload"].split(" ", 2)
            number = int(text)
            attempt = 2 if kind == "retrying" or (kind, number) == ("keyed", 0) else 1
            check(number not in seen[kind], f"{kind} job {number} ran twice")
            check(kind != "keyed" or number == len(seen[kind]), f"keyed job {number} ran out of order")
            check(job["attempt"] == attempt, f"{kind} job {number} has attempt {job['attempt']}, not {attempt}")
            seen[kind].add(number)
        broker.settle("jobs", "ack", jobs)
    check(broker.lag("jobs") == 0, "jobs are left over")
    print(f"all ran once, in key order and with their counts, in {time.monotonic() - began:.0f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=1_000_000)
    parser.add_argument("--bytes", type=int, default=2000, help="of each payload; at least 32")
    parser.add_argument("--healthy", type=int, default=20_000, help="healthy jobs in each round")
    parser.add_argument("--due", type=float, help="seconds until the jobs are due; by default, it grows with them")
    parser.add_argument("--heap", default="", help="such as 128m")
    options = parser.parse_args()
    count, third = options.jobs, options.jobs // 3
    with Broker(options.heap) as broker:
        for topic in ("jobs", "empty"):
            broker.create_queue(topic)
            healthy_rate(broker, topic, options.healthy)
        before = memory(broker)
        due = time.monotonic() + (options.due or 20 + count * (options.bytes + 1000) / 15e6)
        fill(broker, third, options.bytes, due)
        rates = [[healthy_rate(broker, topic, options.healthy) for topic in ("jobs", "empty")] for _ in range(ROUNDS)]
        beside, alone = (statistics.median(column) for column in zip(*rates))
        print(f"healthy jobs: {beside:,.0f} a second, {beside / alone:.0%} of an empty queue's rate (goal: 80%)")
        counted, live = ((after - first) / count for first, after in zip(before, memory(broker)))
        print(f"for each of {count:,} waiting jobs: {counted:.0f} bytes counted, {live:.0f} of live heap (goal: 100)")
        millis_until(due)
        restart(broker, count)
        time.sleep(max(0, due - time.monotonic()))
        drain(broker, third, options.bytes)


if __name__ == "__main__":
    main()

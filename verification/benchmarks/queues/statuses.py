#!/usr/bin/env python3
"""Measures the cost of a job's status among few and among many jobs in the same state."""

import argparse
import random
import statistics
import time

from broker import Broker, check

BATCH = 1000
ROUNDS = 7
STATES = ["scheduled", "waiting", "dead", "done"]


def fill(broker: Broker, state: str, count: int) -> list[str]:
    broker.create_queue("jobs")
    ids: list[str] = []
    delay = {"delay_ms": 86_400_000} if state == "scheduled" else {}
    while len(ids) < count:
        ids += broker.publish("jobs", [{"payload": "the same job", **delay}] * BATCH)
        left = BATCH if state in ("dead", "done") else 0
        while left:
            jobs = broker.receive("jobs")
            if state == "dead":
                broker.settle("jobs", "nack", jobs, dead_letter=True)
            else:
                broker.settle("jobs", "ack", jobs)
            left -= len(jobs)
    check(len(set(ids)) == len(ids), "two jobs have the same id")
    return ids


def milliseconds(broker: Broker, state: str, job_id: str) -> float:
    began = time.perf_counter()
    status = broker.request("GET", f"/topics/jobs/messages/{job_id}")
    check(status["status"] == state, f"a job that is {state} reads {status}")
    return (time.perf_counter() - began) * 1000


def compare(state: str, jobs: int, samples: int) -> None:
    with Broker("", "") as few, Broker("", "") as many:
        queues = [(few, fill(few, state, 10_000)), (many, fill(many, state, jobs))]
        first = milliseconds(many, state, queues[1][1][0])
        times: list[list[float]] = [[], []]
        for _ in range(ROUNDS):
            for measured, (broker, ids) in zip(times, queues):
                measured.extend(milliseconds(broker, state, job_id) for job_id in random.choices(ids, k=samples))
        small, large = (statistics.median(measured) for measured in times)
        print(
            f"{state}: {small:.2f} ms among 10,000, {large:.2f} ms among {jobs:,}, ratio {large / small:.2f} (goal: 2);"
            f" the first took {first:.0f} ms; memory {many.metric('blipmq_memory_used_bytes'):,} bytes"
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=1_000_000)
    parser.add_argument("--samples", type=int, default=300, help="lookups in each round")
    parser.add_argument("--states", nargs="+", choices=STATES, default=STATES)
    options = parser.parse_args()
    random.seed(1)
    for state in options.states:
        compare(state, options.jobs, options.samples)


if __name__ == "__main__":
    main()

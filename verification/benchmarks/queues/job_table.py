#!/usr/bin/env python3
"""Measures the requests that open a group's page, among 1,000 and among many retrying jobs."""

import argparse
import statistics
import time

from broker import Broker, check

BATCH = 1000
ERROR = "the mail server is down"
TABLE = "/topics/jobs/groups/workers/jobs?limit=15"
REQUESTS = {"table": TABLE, "findings": "/explain?topic=jobs&group=workers", "figures": "/topics/jobs/subscriptions"}


def fill(broker: Broker, count: int) -> None:
    broker.create_queue("jobs")
    for _ in range(count // BATCH):
        broker.publish("jobs", [{"payload": "x" * 200}] * BATCH)
        left = BATCH
        while left:
            jobs = broker.receive("jobs")
            broker.settle("jobs", "nack", jobs, reason=ERROR, delay_ms=3_600_000)
            left -= len(jobs)
    page = broker.request("GET", TABLE)
    check([job["last_error"] for job in page["jobs"]] == [ERROR] * 15, f"the first page is {page}")
    check(page["errors"] == [{"error": ERROR, "jobs": 100}], f"the errors are {page['errors']}")


def milliseconds(broker: Broker, path: str) -> float:
    began = time.perf_counter()
    broker.request("GET", path)
    return (time.perf_counter() - began) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=100_000)
    parser.add_argument("--samples", type=int, default=300)
    options = parser.parse_args()
    with Broker() as few, Broker() as many:
        fill(few, BATCH)
        fill(many, options.jobs)
        for name, path in REQUESTS.items():
            pairs = [(milliseconds(few, path), milliseconds(many, path)) for _ in range(options.samples)]
            small, large = (statistics.median(times) for times in zip(*pairs))
            ratio = f"ratio {large / small:.2f} (goal: 2)"
            print(f"{name}: {small:.2f} ms among {BATCH:,}, {large:.2f} ms among {options.jobs:,}, {ratio}")


if __name__ == "__main__":
    main()

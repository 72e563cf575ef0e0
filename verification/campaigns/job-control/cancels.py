#!/usr/bin/env python3
"""Cancels jobs while a worker takes them and the leader is killed, and checks each answer against what ran."""

import argparse
import random
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from blipmq import Job, JobHandle, Queue
from nodes import Nodes

sys.path.append(str(Path(__file__).resolve().parents[2] / "scripts"))
from broker_process import check

BATCH = 20


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=10_000)
    parser.add_argument("--kills", type=int, default=10)
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args()
    ran: set[int] = set()
    jobs: list[JobHandle] = []
    answers: list[str] = []

    def handle(job: Job) -> None:
        ran.add(job.data)
        time.sleep(random.random() / 200)

    with ExitStack() as stack:
        nodes = Nodes(stack, options.nodes)
        nodes.client.request("PUT", "/topics/jobs/groups/workers", {"preset": "jobs", "ack_deadline_ms": 5_000})
        queue = Queue("jobs", nodes.client)
        stack.enter_context(queue.work(handle, concurrency=4))
        pool, kills = stack.enter_context(ThreadPoolExecutor(4)), 0
        while len(jobs) < options.jobs:
            batch = queue.enqueue_many(range(len(jobs), len(jobs) + BATCH))
            jobs += batch
            outcomes = pool.map(JobHandle.cancel, batch)
            if kills < min(options.kills, len(jobs) * (options.kills + 1) // options.jobs):
                nodes.kill_leader()
                kills += 1
            answers += outcomes
        deadline = time.monotonic() + 120
        while nodes.figure("jobs", "lag"):
            check(time.monotonic() < deadline, "canceled jobs do not end")
            time.sleep(0.2)
        print(f"{len(jobs)} cancels, {kills} kills, {len(ran)} jobs ran: {dict(Counter(answers))}")
        for number, status in enumerate(pool.map(JobHandle.status, jobs)):
            answer = answers[number]
            check(answer != "not_started" or number not in ran, f"job {number} ran, but the answer was {answer}")
            finished = answer == "ended" and status == "done" and number in ran
            check(status == "dropped" or finished, f"job {number} is {status} after the answer {answer}")
        check({"not_started", "running"} <= set(answers), "the cancels did not race with deliveries")


if __name__ == "__main__":
    main()

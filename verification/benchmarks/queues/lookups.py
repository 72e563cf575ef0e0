#!/usr/bin/env python3
"""Measures the cost of a result among few and among many jobs, and lets many callers wait at once."""

import argparse
import http.client
import json
import random
import resource
import statistics
import time

from broker import KEEP_RESULT, Broker, Json, check

BATCH = 1000
ROUNDS = 5


def enqueue(broker: Broker, topic: str, numbers: range) -> list[str]:
    return broker.publish(topic, [{"payload": str(number), "headers": KEEP_RESULT} for number in numbers])


def result_of(job: Json) -> Json:
    headers = {"correlation-data": job["headers"]["correlation-data"]}
    return {"payload": "result " + job["payload"], "key": job["payload"], "headers": headers}


def finish(broker: Broker, topic: str, count: int) -> None:
    while count:
        jobs = broker.receive(topic)
        broker.publish("results/" + topic, [result_of(job) for job in jobs])
        broker.settle(topic, "ack", jobs)
        count -= len(jobs)


def fill(broker: Broker, topic: str, count: int) -> list[str]:
    broker.create_queue(topic)
    ids: list[str] = []
    for first in range(0, count, BATCH):
        ids += enqueue(broker, topic, range(first, min(first + BATCH, count)))
        finish(broker, topic, len(ids) - first)
    return ids


def look_up(broker: Broker, kind: str, topic: str, ids: list[str], number: int) -> float:
    """Checks one result, and returns how many milliseconds it took."""
    began = time.perf_counter()
    if kind == "job":
        found = broker.request("GET", f"/topics/{topic}/messages/{ids[number]}").get("result", {})
    else:
        item = {"topic": "results/" + topic, "key": str(number)}
        ready = broker.request("POST", "/lookup", {"items": [item]})["ready"]
        found = ready[0]["message"] if ready else {}
    check(found.get("payload") == f"result {number}", f"{kind} {number} of {topic} has the result {found}")
    return (time.perf_counter() - began) * 1000


def compare(broker: Broker, kind: str, queues: dict[str, list[str]], samples: int) -> None:
    first = look_up(broker, kind, "many", queues["many"], 0)
    means: dict[str, list[float]] = {topic: [] for topic in queues}
    for _ in range(ROUNDS):
        for topic, ids in queues.items():
            numbers = random.choices(range(len(ids)), k=samples)
            means[topic].append(statistics.mean(look_up(broker, kind, topic, ids, number) for number in numbers))
    few, many = statistics.median(means["few"]), statistics.median(means["many"])
    print(
        f"by {kind}: {few:.2f} ms among {len(queues['few']):,}, {many:.2f} ms among {len(queues['many']):,},"
        f" ratio {many / few:.2f} (goal: 2); the first lookup of the oldest took {first:.0f} ms"
    )


def wait_on_one_connection(broker: Broker, count: int) -> None:
    ids = enqueue(broker, "few", range(count))
    items = [{"topic": "few", "id": job_id} for job_id in ids]
    early = broker.request("POST", "/lookup", {"watch": "all", "items": items, "wait_ms": 0})["ready"]
    check(not early, "a job ended before it ran")
    began, results = time.monotonic(), {}
    finish(broker, "few", count)
    while len(results) < count:
        ready = broker.request("POST", "/lookup", {"watch": "all", "wait_ms": 20_000})["ready"]
        check(ready, f"only {len(results)} results arrived")
        results.update({one["ref"]: one["job"]["result"]["payload"] for one in ready})
    check(all(result == f"result {ref}" for ref, result in results.items()), "a waiter got another job's result")
    print(f"{count:,} waiters on one connection: run and answered in {time.monotonic() - began:.1f} s")


def wait_on_many_connections(broker: Broker, count: int) -> None:
    connections = []
    for job_id in enqueue(broker, "few", range(count)):
        connections.append(http.client.HTTPConnection(broker.address, timeout=90))
        connections[-1].request("GET", f"/api/v1/topics/few/messages/{job_id}?wait=60s")
    threads, began = broker.metric("jvm_threads_current"), time.monotonic()
    finish(broker, "few", count)
    for number, connection in enumerate(connections):
        status = json.load(connection.getresponse())
        check(status.get("result", {}).get("payload") == f"result {number}", f"waiter {number} got {status}")
        connection.close()
    print(f"{count:,} waiting connections: {threads} threads, run and answered in {time.monotonic() - began:.1f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=1_000_000)
    parser.add_argument("--samples", type=int, default=500, help="lookups in each round")
    parser.add_argument("--waiters", type=int, default=10_000, help="on one connection; at most 10,000")
    parser.add_argument("--connections", type=int, default=10_000, help="with one waiter each; at most 10,000")
    parser.add_argument("--heap", default="", help="such as 128m")
    options = parser.parse_args()
    random.seed(1)
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    with Broker(options.heap, f"[server]\nmax_connections = {options.connections + 10}\n") as broker:
        queues = {"few": fill(broker, "few", 10_000), "many": fill(broker, "many", options.jobs)}
        compare(broker, "job", queues, options.samples)
        broker.stop(kill=True)
        broker.start()
        print("after a kill:")
        compare(broker, "key", queues, options.samples)
        used, limit = broker.metric("blipmq_memory_used_bytes"), broker.metric("blipmq_memory_limit_bytes")
        print(f"memory with the index: {used:,} of {limit:,} bytes")
        check(used <= limit, "the index exceeds the memory limit")
        look_up(broker, "job", "few", queues["few"], 0)
        wait_on_one_connection(broker, options.waiters)
        wait_on_many_connections(broker, options.connections)


if __name__ == "__main__":
    main()

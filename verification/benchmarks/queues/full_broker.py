#!/usr/bin/env python3
"""Fills the memory or the journal with jobs, and lets a Java, Python or Node.js worker drain it.

Checks the refusal, the explanation, that each job runs once, and every result. Run npm ci in clients/node first.
"""

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path

from broker import KEEP_RESULT, REPOSITORY, Broker, Refused, check

HERE = Path(__file__).resolve().parent
LANGUAGES = ["java", "python", "node"]
RESULT_CHARACTERS = 700


def worker_command(broker: Broker, language: str) -> list[object]:
    if language == "java":
        jars = ":".join(map(str, (REPOSITORY / "clients/cli/target/blipmq").rglob("*.jar")))
        return [broker.java(), "-XX:TieredStopAtLevel=1", "-cp", jars, HERE / "Worker.java"]
    if language == "node":
        return ["node", HERE / "full-broker-worker.mjs"]
    return [sys.executable, "-B", HERE / "worker.py"]


def fill(broker: Broker) -> list[str]:
    ids: list[str] = []
    for size in (50_000, 500):
        try:
            while True:
                job = {"payload": f"{len(ids)} ".ljust(size, "x"), "headers": KEEP_RESULT}
                ids += broker.publish("jobs", [job])
        except Refused as refusal:
            check("max_bytes" in str(refusal) or "memory_limit_bytes" in str(refusal), f"unclear refusal: {refusal}")
    return ids


def drain(broker: Broker, language: str) -> list[int]:
    """Returns the numbers of the jobs that ran."""
    output, deadline = broker.folder / "runs", time.monotonic() + 120
    environment = {**os.environ, "PYTHONPATH": str(REPOSITORY / "clients/python/src")}
    command = [*worker_command(broker, language), broker.address, str(RESULT_CHARACTERS)]
    with output.open("w") as out, subprocess.Popen(command, env=environment, stdout=out) as worker:
        try:
            while left := broker.lag("jobs"):
                check(worker.poll() is None and time.monotonic() < deadline, f"{left} jobs are left")
                time.sleep(0.1)
        finally:
            worker.kill()
    return [int(line.split()[1]) for line in output.read_text().splitlines() if line.startswith("ran ")]


def run(resource: str, config: str, language: str) -> None:
    with Broker(config=config) as broker:
        broker.create_queue("jobs")
        ids = fill(broker)
        time.sleep(2)  # Maintenance finds the journal's holders once a second.
        errors = [one for one in broker.request("GET", "/explain")["findings"] if resource in one["code"]]
        check("jobs" in str(errors), f"explain does not name the queue: {errors}")
        runs = drain(broker, language)
        check(sorted(runs) == list(range(len(ids))), f"{len(ids)} jobs ran {len(runs)} times")
        time.sleep(2)  # The results must survive maintenance.
        for number, job_id in enumerate(ids):
            status = broker.request("GET", f"/topics/jobs/messages/{job_id}")
            result = status.get("result", {}).get("payload", "").strip('"')
            check(result == str(number).ljust(RESULT_CHARACTERS), f"job {number} has the status {status}")
        print(f"full {resource}, {language}: {len(ids):,} jobs ran once, and all results are kept")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--journal-mib", type=int, default=256)
    parser.add_argument("--languages", nargs="+", choices=LANGUAGES, default=LANGUAGES)
    options = parser.parse_args()
    if "node" in options.languages:
        subprocess.run(["npm", "run", "--silent", "prepack"], cwd=REPOSITORY / "clients/node", check=True)
    limit = options.journal_mib << 20
    for language in options.languages:
        # This limit holds fewer jobs than the 1,024 results that a broker without a journal keeps.
        run("memory", '[wal]\nenabled = false\n[queues]\nmemory_limit_bytes = "32MiB"\n', language)
        run("journal", f"[wal]\nmax_bytes = {limit}\nsegment_size_bytes = {limit // 16}\n", language)


if __name__ == "__main__":
    main()

"""The Python workers of the contract. `contract-worker.mjs` and `ContractWorker.java` have the same actions.

A job is the text ACTION-NUMBER. Only its first run does the action; a later one just succeeds.
"""

from __future__ import annotations

import asyncio
import ctypes
import os
import signal
import ssl
import sys
import time
from pathlib import Path

from blipmq import Client, Job, Queue, run


class Unprintable(Exception):
    def __str__(self) -> str:
        raise ValueError("no text")


def note(text: str) -> None:
    with open("notes", "a") as notes:
        notes.write(text + "\n")


def perform(job: str) -> object:
    marker = Path(f"{job}.ran")
    action = "ok" if marker.exists() else job.partition("-")[0]
    marker.touch()
    if action == "fork" and os.fork() == 0:
        while True:
            signal.pause()
    note(f"start {job}")
    if action == "fail":
        raise OSError("on purpose")
    if action == "odd":
        raise Unprintable
    if action == "crash":
        os._exit(9)
    if action == "block":
        # A function of PyDLL keeps the GIL.
        ctypes.PyDLL(None).system(f"until [ -e {job}.go ]; do sleep 0.1; done".encode())
    while action in ("hold", "fork") and not os.path.exists(f"{job}.go"):
        time.sleep(0.05)
    note(f"end {job}")
    return {"big": "x" * 2_000_000, "unfit": {1}}.get(action, job)


async def perform_async(job: Job) -> object:
    if not job.data.startswith("hold"):
        return perform(job.data)
    work = asyncio.ensure_future(asyncio.to_thread(perform, job.data))
    try:
        return await asyncio.shield(work)
    except asyncio.CancelledError:
        return await work


def celery_app(address: str, key: str, queue: str, certificate: str, key_file: str) -> object:
    from celery import Celery

    app = Celery(queue, set_as_current=False)
    app.conf.update(
        broker_transport="blipmq.celery:Transport",
        broker_url=";".join(f"blipmq://:{key}@{node}" for node in address.split(",")),
        broker_use_ssl=bool(certificate) and {"ca_certs": certificate, "certfile": certificate, "keyfile": key_file},
        task_default_queue=queue,
        task_acks_late=True,
        task_reject_on_worker_lost=True,
    )
    app.task(perform, name="perform", shared=False, autoretry_for=(Exception,), default_retry_delay=0)
    return app


def main(kind: str) -> None:
    env = os.environ
    certificate, key_file = env["CERTIFICATE"], env["KEY_FILE"]
    if kind.startswith("celery"):
        app = celery_app(env["BLIPMQ_ADDR"], env["BLIPMQ_API_KEY"], env["QUEUE"], certificate, key_file)
        app.worker_main(["worker", "-P", kind.partition("-")[2], "-c", "2", "--without-mingle", "--without-gossip"])
        return
    client = Client()
    if certificate:
        client = Client(tls=ssl.create_default_context(cafile=certificate), cert=(certificate, key_file))
    declare = Queue(env["QUEUE"], client).worker(
        concurrency=int(env["CONCURRENCY"]), timeout=float(env["TIMEOUT"]), on_stuck=env["ON_STUCK"] or None
    )
    declare(perform_async if kind == "async" else lambda job: perform(job.data))
    run()


if __name__ == "__main__":
    main(sys.argv[1])

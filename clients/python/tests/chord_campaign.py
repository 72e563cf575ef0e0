"""Runs 100 Celery chords, one of 1,000 chains, while the broker and the workers are killed.

    PYTHONPATH=$PWD/clients/python/src celery-python clients/python/tests/chord_campaign.py [SEED]

Each callback must be sent once with the right values, and no chord's topic may remain. Nobody
consumes the callbacks' queue during the run, so it holds exactly what was sent.
"""

import json
import os
import random
import sys
import time
from collections import Counter
from contextlib import ExitStack

from blipmq import Client
from blipmq._client import path
from celery import chord
from support import Broker, Program

SETTINGS = {"broker_transport_options": {"namespace": "campaign"}, "task_acks_late": True}
QUEUE = "celery/apps/campaign/queues/celery/+"
MAX_SECONDS = 900


def work_through_kills(broker, client, chance, cleanup):
    """Kills a process after every 50 to 250 tasks, until the queue is empty."""

    def start_worker():
        worker = Program("-m", "celery", "-A", "celery_app", "worker", "--concurrency=2", "--without-mingle")
        cleanup.callback(worker.kill)
        return worker

    def progress():
        groups = client.request("GET", path("groups"))["groups"]
        lag = next(each["lag"] for each in groups if each["pattern"] == QUEUE)
        end = client.request("GET", path("topics", QUEUE.replace("+", "0"), "messages", before="", max=1))["after"]
        return int(end) - lag, lag

    workers, kills, next_kill = [start_worker(), start_worker()], Counter(), 50
    deadline = time.monotonic() + MAX_SECONDS
    while True:
        done, left = progress()
        if not left:
            return kills
        assert time.monotonic() < deadline, f"{left} tasks have not run"
        if done >= next_kill:
            victim = chance.randrange(len(workers) + 1)
            if victim == len(workers):
                broker.kill()
                broker.start()
                kills["broker"] += 1
            else:
                workers[victim].kill()
                workers[victim] = start_worker()
                kills["worker"] += 1
            next_kill = done + chance.randint(50, 250)
        time.sleep(0.05)


def main(seed, cleanup):
    chance, broker = random.Random(seed), Broker()
    cleanup.callback(broker.close)
    client = Client(broker.address)
    os.environ.update(BLIPMQ_ADDR=broker.address, QUEUE="celery", SETTINGS=json.dumps(SETTINGS))
    from celery_app import add, app, total

    expected = []
    for number in range(100):
        size = 1000 if number == 50 else chance.randint(2, 20)
        header = [add.s(n, 0) | add.s(number) if number % 10 == 0 else add.s(n, number) for n in range(size)]
        result = chord(header)(total.s().set(queue="callbacks"))
        expected.append((result.id, [n + number for n in range(size)]))
    kills = work_through_kills(broker, client, chance, cleanup)
    with app.connection() as connection:
        channel = connection.default_channel
        messages = iter(lambda: channel.basic_get("callbacks", no_ack=True), None)
        sent = [(message.headers["id"], message.decode()[0][0]) for message in messages]
    topics = client.request("GET", path("topics", prefix="results/celery/apps/campaign/chords/"))["topics"]
    print(f"seed {seed}: kills {dict(kills)}, {len(sent)} callbacks of {len(dict(sent))} chords, {len(topics)} topics")
    wrong = [task_id for task_id, values in expected if sent.count((task_id, values)) != 1]
    assert sorted(sent) == sorted(expected), f"callbacks are missing, repeated or wrong: {wrong}"
    assert not topics, topics


if __name__ == "__main__":
    with ExitStack() as stack:
        main(int(sys.argv[1]) if sys.argv[1:] else 1, stack)

"""Stores Celery's tasks, results, chords and bindings with a release, and continues them with a later one.

celery_tasks.py store | check
"""

import json
import os
import sys
from contextlib import AbstractContextManager
from datetime import datetime, timezone
from pathlib import Path

from blipmq import Client
from celery import Celery, chord, group
from celery.contrib.testing.worker import start_worker
from kombu import Exchange, Queue

PATIENCE = 60
CENTURY = 100 * 365 * 24 * 3600
EVENTS = Exchange("events", "topic")


def application(namespace: str) -> Celery:
    url = f"blipmq://:{os.environ['BLIPMQ_API_KEY']}@{os.environ['BLIPMQ_ADDR']}"
    app = Celery(broker=url, backend=f"blipmq.celery:Backend+{url}")
    app.conf.update(
        broker_transport="blipmq.celery:Transport",
        broker_transport_options={"namespace": namespace} if namespace else {},
        result_expires=CENTURY,
        worker_prefetch_multiplier=1,
    )

    @app.task(name="add", shared=False)
    def add(a: int, b: int) -> int:
        return a + b

    @app.task(name="total", shared=False)
    def total(numbers: list[int]) -> int:
        return sum(numbers)

    return app


def worker(app: Celery, *queues: str) -> AbstractContextManager[object]:
    return start_worker(app, queues=queues, perform_ping_check=False, shutdown_timeout=PATIENCE)


def store(app: Celery, namespace: str) -> dict[str, str]:
    def add(a: object, b: object, queue: str, **options: object) -> object:
        return app.signature("add", (a, b), queue=queue, **options)

    both = group([add(1, 1, "early"), add(2, 2, "early")], app=app).delay()
    both.save()
    first_part = add(3, 3, "early")
    first_result = first_part.freeze()
    results = {
        "done": add(1, 2, "early").delay(),
        "failed": add(1, "x", "early").delay(),
        "forgotten": add(1, 3, "early").delay(),
        "group": both,
        "waiting": add(2, 3, "late", priority=5).delay(),
        "scheduled": add(4, 5, "late", eta=datetime(2099, 1, 31, tzinfo=timezone.utc)).delay(),
        "chord": chord([first_part, add(4, 4, "late")], app.signature("total", queue="late"), app=app).delay(),
    }
    with worker(app, "early"):
        for result in (first_result, both, results["done"], results["failed"], results["forgotten"]):
            result.get(PATIENCE, propagate=False)
    results["forgotten"].forget()
    if namespace:
        with app.connection() as connection:
            Queue("bound", EVENTS, "orders.*")(connection.default_channel).declare()
    return {name: result.id for name, result in results.items()}


def check(app: Celery, namespace: str, ids: dict[str, str]) -> None:
    results = {name: app.AsyncResult(each) for name, each in ids.items()}
    assert results["done"].get(PATIENCE) == 3
    assert isinstance(results["failed"].get(PATIENCE, propagate=False), TypeError)
    assert app.GroupResult.restore(ids["group"], app=app).get(PATIENCE) == [2, 4]
    for name in ("forgotten", "waiting", "scheduled", "chord"):
        assert results[name].state == "PENDING", name
    delayed = Client().request("GET", "/delayed?limit=100")
    assert ids["scheduled"] in json.dumps(delayed), delayed
    if namespace:
        with app.connection() as connection:
            connection.Producer().publish("hats", exchange=EVENTS, routing_key="orders.new", declare=[EVENTS])
            assert connection.default_channel.basic_get("bound", no_ack=True).payload == "hats"
    with worker(app, "late", "celery"):
        assert results["waiting"].get(PATIENCE) == 5
        assert results["chord"].get(PATIENCE) == 14


if __name__ == "__main__":
    for namespace in ("", "shop"):
        saved = Path(f"celery-{namespace or 'plain'}.json")
        if sys.argv[1] == "store":
            saved.write_text(json.dumps(store(application(namespace), namespace)))
        else:
            check(application(namespace), namespace, json.loads(saved.read_text()))

"""The table of scenarios that checks docs/workers.md. Each leaves its queue empty."""

from __future__ import annotations

import signal
import time
from contextlib import suppress

from blipmq import JobFailed
from relay import response
from stage import PATIENCE, Stage

PACKAGES = ("threads", "async", "node")
KEYED = (*PACKAGES, "java")
ALL = (*KEYED, "celery-solo", "celery-prefork")


def same(found: object, expected: object) -> None:
    assert found == expected, f"found {found}, expected {expected}"


def errors_cost_no_slot(stage: Stage) -> None:
    stage.start()
    jobs = stage.add("fail", "odd", "odd", "ok")
    for job in jobs:
        stage.noted("end", job)
    same(stage.runs(jobs), [2, 2, 2, 1])


def a_key_stays_in_order_on_a_slow_link(stage: Stage) -> None:
    stage.start()
    stage.relay.delay = 0.02
    jobs = stage.add("ok", "fail", "ok", "ok", "fail", "ok", key="k")
    same(stage.runs(jobs), [1, 2, 1, 1, 2, 1])
    same([note[4:] for note in stage.notes() if note[4:] in jobs], jobs)
    stage.relay.delay = 0


def odd_results_hold_up_nothing(stage: Stage) -> None:
    stage.start()
    jobs = stage.add("big", "unfit", "ok")
    same(stage.runs(jobs), [1, 1, 1])
    same([stage.handles[job].status() for job in jobs], ["done"] * 3)
    same(stage.handles[jobs[2]].result(0), jobs[2])


def a_blocked_worker_keeps_its_job(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("block")
    same(stage.rival(1, stage.block), 0)
    stage.finish(jobs[0])
    same(stage.runs(jobs), [1])
    if stage.kind in KEYED:
        same(stage.handles[jobs[0]].result(0), jobs[0])


def a_blocked_worker_returns_its_prefetched_jobs(stage: Stage) -> None:
    stage.start(concurrency=1)
    stage.runs(stage.add(*["ok"] * 50))
    jobs = stage.add("ok", "block", "ok", "ok")
    stage.noted("start", jobs[1])
    same(stage.rival(2, PATIENCE), 2)
    same(stage.rival(1, stage.deadline), 0)
    stage.finish(jobs[1])
    same(stage.runs(jobs), [1, 1, 0, 0])


def an_outcome_outlasts_a_cut(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold")
    stage.relay.answers.extend([b"", b"", b""])
    stage.finish(jobs[0])
    runs = stage.runs(jobs)
    if stage.kind == "java":
        # The job is delivered again, and the late acknowledgement can settle it before it starts.
        assert runs in ([1], [2]), f"found {runs}"
        same(stage.handles[jobs[0]].status(), "done")
    else:
        same(runs, [1])
    stage.until("the cuts", lambda: not stage.relay.answers)


def a_lease_ends_with_its_connection(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold")
    before = stage.count("redelivered")
    stage.relay.answers.append(b"")
    stage.until("the second delivery", lambda: stage.count("redelivered") > before)
    # The second attempt waits behind the first, whose late acknowledgement can settle the job.
    same(stage.notes().count(f"start {jobs[0]}"), 1)
    stage.finish(jobs[0])
    runs = stage.runs(jobs)
    assert runs in ([1], [2]), f"found {runs}"
    same(stage.handles[jobs[0]].status(), "done")


def wrong_answers_end_no_worker(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold")
    wrong = [response(200), response(200, b"<html>"), response(500), response(404), response(502), b"\0\1\r\n"]
    stage.relay.answers.extend(wrong)
    stage.finish(jobs[0])
    stage.until("the wrong answers", lambda: not stage.relay.answers)
    same(stage.runs(stage.add("ok")), [1])


def a_worker_that_is_cut_off_starts_nothing(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold", "ok", "ok", key="k")
    # Lets the worker fetch the successors.
    same(stage.rival(1, 0.2), 0)
    stage.relay.silent = True
    same(stage.rival(3, PATIENCE), 3)
    stage.finish(jobs[0])
    same(stage.rival(1, 0.2), 0)
    stage.relay.silent = False
    same(stage.runs(jobs + stage.add("ok", key="k")), [1, 0, 0, 1])


def a_prefetched_job_expires(stage: Stage, ttl_seconds: float = 2, concurrency: int = 2) -> None:
    stage.start(concurrency)
    stage.runs(stage.add("ok"))
    # On a slow machine, even the first job can expire before it starts.
    for seconds in (ttl_seconds, 8, 32):
        jobs = stage.add("hold", "ok", key="k", ttl_ms=round(1000 * seconds))
        with suppress(TimeoutError, JobFailed):
            stage.handles[jobs[0]].wait(seconds + 0.1)
        if stage.handles[jobs[0]].status() == "running":
            break
    # The worker counts from the jobs' arrival, which is certain only once the first has started.
    stage.noted("start", jobs[0])
    with suppress(TimeoutError):
        stage.handles[jobs[0]].wait(min(seconds, 1) + 0.05)
    stage.finish(jobs[0])
    same(stage.runs(jobs), [1, 0])


def a_prefetched_job_expires_within_a_second(stage: Stage) -> None:
    # With a spare slot, every request has room for both jobs.
    a_prefetched_job_expires(stage, 0.2, concurrency=3)


def stopping_finishes_the_running_job(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold")
    stage.worker.terminate()
    same(stage.rival(1, 1.25 * stage.deadline), 0)
    stage.finish(jobs[0])
    stage.worker.wait(PATIENCE)
    same(stage.runs(jobs), [1])


def a_child_keeps_no_lease_alive(stage: Stage) -> str:
    stage.start()
    stage.begin("fork")
    stage.worker.kill()
    killed = time.monotonic()
    same(stage.rival(1, PATIENCE), 1)
    stage.kill()
    return f"returned after {time.monotonic() - killed:.1f} s"


def a_suspended_worker_loses_its_job(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("hold")
    stage.worker.send_signal(signal.SIGSTOP)
    same(stage.rival(1, PATIENCE + stage.deadline), 1)
    stage.worker.send_signal(signal.SIGCONT)
    stage.finish(jobs[0])
    same(stage.runs(jobs + stage.add("ok")), [1, 1])


def a_crashed_job_runs_again(stage: Stage) -> None:
    stage.start()
    jobs = stage.begin("crash")
    stage.until("the second run", lambda: stage.start() or f"end {jobs[0]}" in stage.notes())
    same(stage.runs(jobs), [2])


def a_block_ends_at_the_timeout(stage: Stage) -> None:
    stage.start(concurrency=1, timeout=1)
    stage.begin("block")
    same(stage.rival(1, PATIENCE), 1)
    stage.kill()


def a_hung_job_is_retried_in_another_slot(stage: Stage) -> None:
    stage.start(timeout=1)
    same(stage.runs(stage.begin("hold")), [2])
    stage.kill()


def a_stuck_slot_is_replaced_for_other_jobs(stage: Stage) -> None:
    stage.start(concurrency=1, timeout=1)
    hung, other = stage.begin("hold", "ok")
    stage.noted("end", other)
    stage.until("the refused retry", lambda: "earlier attempt" in (stage.handles[hung].last_error() or ""))
    assert "its timeout" in stage.log() and "is stuck" in stage.log()
    same(stage.notes().count(f"start {hung}"), 1)
    stage.finish(hung)
    same(stage.runs([hung]), [2])


def a_stuck_worker_exits(stage: Stage) -> None:
    stage.start(concurrency=1, timeout=1, on_stuck="exit")
    stage.begin("hold")
    same(stage.worker.wait(PATIENCE), 1)
    same(stage.rival(1, PATIENCE), 1)


# The scenarios of one list run in order and share a worker. The lists run at the same time.
TABLE = [
    [
        (errors_cost_no_slot, ALL),
        (a_key_stays_in_order_on_a_slow_link, KEYED),
        (odd_results_hold_up_nothing, PACKAGES),
        (a_blocked_worker_keeps_its_job, ALL),
        (an_outcome_outlasts_a_cut, ALL),
        (a_lease_ends_with_its_connection, ("java",)),
        (wrong_answers_end_no_worker, ALL),
        (a_prefetched_job_expires, PACKAGES),
        (a_prefetched_job_expires_within_a_second, PACKAGES),
        (stopping_finishes_the_running_job, ALL),
    ],
    [
        (a_suspended_worker_loses_its_job, ALL),
        (a_crashed_job_runs_again, ALL),
        (a_child_keeps_no_lease_alive, ALL),
        (a_block_ends_at_the_timeout, KEYED),
    ],
    [
        (a_worker_that_is_cut_off_starts_nothing, KEYED),
        (a_blocked_worker_returns_its_prefetched_jobs, PACKAGES),
        (a_hung_job_is_retried_in_another_slot, ("java",)),
        (a_stuck_slot_is_replaced_for_other_jobs, PACKAGES),
        (a_stuck_worker_exits, PACKAGES),
    ],
]

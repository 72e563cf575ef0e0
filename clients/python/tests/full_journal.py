"""Fills a broker's journal."""

import os

from blipmq import Queue, Refused


def fill(client):
    """Adds jobs that nobody takes, until the journal refuses even small ones."""
    queue = Queue("filler", client)
    for size in (100_000, 1_000):
        try:
            while True:
                queue.enqueue(os.urandom(size))
        except Refused as refusal:
            assert refusal.code == 507, refusal

"""Celery on BlipMQ: a Kombu transport and a result backend. Requires the extra `blipmq[celery]`."""

from kombu.transport import TRANSPORT_ALIASES

from .backend import Backend
from .transport import Transport

TRANSPORT_ALIASES.update(dict.fromkeys(("blipmq", "blipmqs"), "blipmq.celery:Transport"))

__all__ = ["Backend", "Transport"]

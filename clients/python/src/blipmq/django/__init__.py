"""A backend for `django.tasks`, and the management command `blipmq_worker`. Requires Django 6."""

from ._backend import Backend

__all__ = ["Backend"]

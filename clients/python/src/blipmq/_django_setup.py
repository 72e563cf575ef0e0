"""Lets `python -m blipmq worker` import modules that use Django's models."""

import importlib
import logging
import os
import sys

from ._django_hooks import keep_logging
from ._errors import BlipError
from ._queue import declared


def import_worker_module(name: str) -> None:
    """Sets Django up only if the import fails without that, because a module may do so in its own way."""
    try:
        importlib.import_module(name)
    except Exception as error:
        errors = sys.modules.get("django.core.exceptions")
        if errors is None or not isinstance(error, (errors.AppRegistryNotReady, errors.ImproperlyConfigured)):
            raise
        if not os.environ.get("DJANGO_SETTINGS_MODULE"):
            raise BlipError(f"{name} uses Django; set DJANGO_SETTINGS_MODULE, as manage.py does ({error})") from error
        # The modules whose import failed will declare their workers again.
        declared[:] = [each for each in declared if getattr(each._handler, "__module__", name) in sys.modules]
        _set_up_django()
        importlib.import_module(name)
    keep_logging()


def _set_up_django() -> None:
    """Keeps the loggers that the failed import has created. Under manage.py, LOGGING could not disable them."""
    loggers = logging.root.manager.loggerDict.items()
    enabled = [
        logger
        for name, logger in loggers
        if isinstance(logger, logging.Logger) and not logger.disabled and name.partition(".")[0] != "django"
    ]
    importlib.import_module("django").setup()
    for logger in enabled:
        logger.disabled = False

"""The settings of test_django_database. As in many projects, LOGGING disables the loggers that exist already."""

import os

SECRET_KEY = "test"
INSTALLED_APPS = ["django.contrib.contenttypes", "blipmq.django"]
TASKS = {"default": {"BACKEND": "blipmq.django.Backend", "QUEUES": [os.environ["QUEUE"]]}}
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "127.0.0.1",
        "PORT": os.environ["DATABASE_PORT"],
        "NAME": "postgres",
        "USER": "shop",
        "CONN_MAX_AGE": int(os.environ.get("CONN_MAX_AGE", "0")),
    }
}
LOGGING = {"version": 1}

"""The settings of test_django."""

SECRET_KEY = "test"
DEBUG = True
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "blipmq.django"]
TASKS = {"default": {"BACKEND": "blipmq.django.Backend", "QUEUES": [], "OPTIONS": {"MAX_ATTEMPTS": 2}}}

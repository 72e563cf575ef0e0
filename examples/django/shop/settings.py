"""The broker's address comes from BLIPMQ_ADDR, or is 127.0.0.1:7878."""

SECRET_KEY = "only-for-this-example"
ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
ROOT_URLCONF = "shop.urls"
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.sqlite3"}}

INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "blipmq.django"]
TASKS = {"default": {"BACKEND": "blipmq.django.Backend", "OPTIONS": {"NAMESPACE": "shop"}}}

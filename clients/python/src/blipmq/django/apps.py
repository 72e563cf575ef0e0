"""Registers the management command."""

from django.apps import AppConfig


class BlipMQConfig(AppConfig):
    name = "blipmq.django"
    label = "blipmq"

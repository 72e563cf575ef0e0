"""Notices a call that names a queue other than the way its workers do, and so would miss their group."""

from __future__ import annotations

from collections.abc import Iterable

from ._api import member, path
from ._background import warn_once
from ._client import Client
from ._errors import Refused, WrongAnswer


def is_pattern(name: str) -> bool:
    return "+" in name or "#" in name


def with_priorities(name: str) -> list[str]:
    """Returns the pattern that the queue has if its workers give it priorities."""
    return [] if is_pattern(name) else [f"{name}/+"]


def related_patterns(name: str) -> list[str]:
    """Also returns the pattern of the queue that has this name as a priority's topic."""
    parent, slash, last = name.rpartition("/")
    return with_priorities(name) + ([f"{parent}/+"] if slash and last != "+" else [])


def check_group(client: Client, name: str, group: str, patterns: Iterable[str]) -> None:
    """Raises ValueError if one of the patterns has the group, or warns if `name` has it too."""
    for pattern in patterns:
        if _has_group(client, pattern, group):
            text = f"the group {group} reads {pattern}, which Queue({name!r}) does not manage; use Queue({pattern!r})"
            if not _has_group(client, name, group):
                raise ValueError(text)
            warn_once(text)


def _has_group(client: Client, pattern: str, group: str) -> bool:
    """Also returns False if the API key may not see the group."""
    try:
        member(client.request("GET", path("topics", pattern, "groups", group)), "group")
    except (Refused, WrongAnswer):
        return False
    return True

"""The fixture that pytest finds through the package's entry point."""

from collections.abc import Iterator

import pytest

from .testing import start_broker


@pytest.fixture(scope="session")
def blipmq_broker() -> Iterator[str]:
    """The address of a real broker. Until the session ends, all clients without an address use it."""
    with start_broker(as_default=True) as address:
        yield address

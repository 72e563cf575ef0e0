"""The fixture that pytest finds through the package's entry point."""

from collections.abc import Iterator

import pytest

from .testing import start_broker


@pytest.fixture(scope="session")
def blipmq_broker() -> Iterator[str]:
    """The address of a real broker, which is also in BLIPMQ_ADDR until the session ends."""
    with start_broker() as address, pytest.MonkeyPatch.context() as patch:
        patch.setenv("BLIPMQ_ADDR", address)
        yield address

# SPDX-License-Identifier: Apache-2.0
"""One browser for all cases of a process."""
import pytest

from console.tab import Tab
from kit.product.browser import Browser


@pytest.fixture(scope="session", name="browser")
def one_browser():
    with Browser() as browser:
        yield browser


@pytest.fixture(name="tab")
def checked_tab(browser):
    """A case fails if the page has thrown an exception or violated its policy."""
    browser.look(1280)
    tab = Tab(browser)
    yield tab
    browser.go("about:blank")
    assert tab.faults() == []

# SPDX-License-Identifier: Apache-2.0
"""The console in a browser, used as an operator does: by what it shows."""
import json
import urllib.parse

from kit.host import KitError, wait_until

PATIENCE = 120
TEXTS = "return [...document.querySelectorAll(arguments[0])].map(each => each.innerText)"
FIND = """return [...document.querySelectorAll(arguments[0])]
    .find(each => each.innerText.startsWith(arguments[1]) && !each.disabled) ?? null"""
# Whatever the class, a colour counts as green if that is its strongest part.
GREEN = """
const isGreen = (colour) => {
    const [r, g, b] = (colour.match(/[\\d.]+/g) ?? []).map(Number);
    return g > r * 1.2 && g > b * 1.2;
};
return [...document.querySelectorAll("body *")].filter(each => [null, "::before"].some(part => {
    const style = getComputedStyle(each, part);
    return [style.color, style.backgroundColor, style.borderTopColor, style.borderLeftColor]
        .some(isGreen);
})).map(each => each.className)"""
CALLS = """return performance.getEntriesByType("resource").map(each => each.name)
    .filter(url => url.includes("/ops/v1/")).map(url => url.split("/ops/v1/")[1].split("?")[0])"""


class Tab:
    """One tab of a kit Browser."""

    def __init__(self, browser):
        self.browser = browser

    def open(self, url, token=None):
        """Loads the console without a session, and signs in if there is a token."""
        self.browser.go(f"{url}icon.svg")
        self.browser.run("sessionStorage.clear()")
        self.browser.go(url)
        if token is not None:
            self.fill(token=token)
            self.press("Sign in")
            self.wait_text(".answers", "Is anything down?")

    def show(self, page, **query):
        """Goes to a page of the console."""
        text = urllib.parse.urlencode(query, quote_via=urllib.parse.quote)
        self.browser.run("location.hash = arguments[0]", f"#/{page}{'?' if text else ''}{text}")

    def texts(self, selector):
        """The visible text of each element."""
        return self.browser.run(TEXTS, selector)

    def wait(self, condition, what):
        """As wait_until(); a failure shows the page."""
        try:
            return wait_until(condition, PATIENCE, what, 0.1)
        except KitError as error:
            raise KitError(f"{error}; the page shows:\n{self.texts('body')[0][:4000]}\n"
                           f"{json.dumps(self.browser.complaints()[-5:], indent=1)}") from None

    def wait_text(self, selector, *words):
        """Waits until one such element shows all these words, and returns its text."""
        return self.wait(lambda: [text for text in self.texts(selector)
                                  if all(word in text for word in words)],
                         f"{words} in {selector}")[0]

    def find(self, selector, label=""):
        """Waits for an enabled element whose text begins so."""
        return self.wait(lambda: self.browser.run(FIND, selector, label), f"{selector} '{label}'")

    def press(self, label, within="body", times=1):
        """Clicks on a button or a link."""
        self.browser.click(self.find(f"{within} :is(button, a)", label), times)

    def fill(self, within="body", **values):
        """Types into inputs, in place of what they have."""
        for key, text in values.items():
            field = self.find(f"{within} [data-field={key}]")
            self.browser.run("arguments[0].focus(); arguments[0].select?.()", field)
            self.browser.type(text or self.browser.BACKSPACE)

    def wait_dialog(self, phase):
        """Waits until the dialog is in that phase, and returns its text."""
        return self.wait_text(f"dialog[open][data-phase={phase}]")

    def answers(self):
        """What the first screen says to its three questions."""
        return self.texts(".answer b")

    def wait_answers(self, *wanted):
        """Waits until the first answers are these."""
        self.wait(lambda: tuple(self.answers()[:len(wanted)]) == wanted, f"the answers {wanted}")

    def green(self):
        """The classes of all that is green."""
        return self.browser.run(GREEN)

    def calls(self):
        """The routes that the page has called since the last time."""
        found = self.browser.run(CALLS)
        self.browser.run("performance.clearResourceTimings()")
        return found

    def faults(self):
        """Exceptions and violations of the content security policy, since the last call."""
        return [line for line in self.browser.complaints()
                if "Failed to load resource" not in line and "[DOM]" not in line]

# SPDX-License-Identifier: Apache-2.0
"""The console in a browser, used as an operator does: by what it shows."""
import json
import urllib.parse

from kit.host import KitError, wait_until

PATIENCE = 120
TEXTS = "return [...document.querySelectorAll(arguments[0])].map(each => each.innerText)"
# The page redraws itself at any time, so an element is used by the same script that has found it.
FIND = """
const found = [...document.querySelectorAll(arguments[0])]
    .find(each => each.innerText.startsWith(arguments[1]) && !each.disabled);
if (found === undefined) {
    return null;
}"""
# The address changes at once, but the old page stays until the event "hashchange".
WATCH_ADDRESS = """
const before = location.hash;
const changed = new Promise(resolve => addEventListener("hashchange", () => resolve()));
const pageShown = async () => location.hash === before || changed;"""
# A redraw can move the element before the mouse gets there. Such a click must have no effect.
AIM = FIND + WATCH_ADDRESS + """
let hasHit = false;
const guard = (event) => {
    hasHit ||= event.detail === 1 && found.contains(event.target);
    if (!hasHit) {
        event.preventDefault();
        event.stopPropagation();
    }
};
addEventListener("click", guard, true);
window.finishClick = async () => {
    removeEventListener("click", guard, true);
    await pageShown();
    await new Promise(requestAnimationFrame); // a dialog sends its event "close" with a frame
    return hasHit;
};
found.scrollIntoView({block: "center"});
const box = found.getBoundingClientRect();
return [box.x + box.width / 2, box.y + box.height / 2]"""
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
CALLS = """
const urls = performance.getEntriesByType("resource").map(each => each.name);
performance.clearResourceTimings();
return urls.filter(url => url.includes("/ops/v1/"))
    .map(url => url.split("/ops/v1/")[1].split("?")[0])"""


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
        self.browser.run(f"{WATCH_ADDRESS} location.hash = arguments[0]; return pageShown()",
                         f"#/{page}{'?' if text else ''}{text}")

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
        self.wait(lambda: self.browser.run(f"{FIND} return true", selector, label),
                  f"{selector} '{label}'")

    def click(self, selector, label="", times=1):
        """Waits as find() does, and clicks on the element."""
        def has_hit():
            point = self.browser.run(AIM, selector, label)
            if point is None:
                return False
            self.browser.click(*point, times)
            return self.browser.run("return finishClick()")

        self.wait(has_hit, f"a click on {selector} '{label}'")

    def press(self, label, within="body", times=1):
        """Clicks on a button or a link."""
        self.click(f"{within} :is(button, a)", label, times)

    def fill(self, within="body", **values):
        """Types into inputs, in place of what they have."""
        for key, text in values.items():
            self._focus(f"{within} [data-field={key}]")
            self.browser.type(text or self.browser.BACKSPACE)

    def _focus(self, selector):
        self.wait(lambda: self.browser.run(f"{FIND} found.focus(); found.select?.(); return true",
                                           selector, ""), selector)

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
        return self.browser.run(CALLS)

    def faults(self):
        """Exceptions and violations of the content security policy, since the last call."""
        return [line for line in self.browser.complaints()
                if "Failed to load resource" not in line and "[DOM]" not in line]

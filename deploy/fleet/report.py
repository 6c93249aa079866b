"""The output of a run, and its two kinds of failures: a check lets the step go on, and a missing prerequisite ends the run."""
import time

BEGAN = time.monotonic()
failed_checks = []


class Abort(Exception):
    """A step cannot go on."""


def say(text, details=()):
    print(f"{time.monotonic() - BEGAN:5.0f} s  {text}", *(f"         | {line[:240]}" for line in details), sep="\n", flush=True)


def check(holds, claim):
    """Prints a claim, which names the measured figures, and records it if it is false."""
    say(("ok: " if holds else "FAILED: ") + claim)
    if not holds:
        failed_checks.append(claim)


def need(found, what):
    if not found:
        raise Abort("expected " + what)
    return found


def until(condition, seconds, pause=0.5):
    """Returns the first true result of a condition, or its last result when the time is over."""
    end = time.monotonic() + seconds
    while not (found := condition()) and time.monotonic() < end:
        time.sleep(pause)
    return found


def mb(count):
    return f"{count / 1e6:,.1f} MB"

"""Reports the progress of the upgrade test, and ends the test when an expectation fails."""
import time

WAIT_SECONDS = 600

began = time.monotonic()


class Failure(Exception):
    """An expectation that was not met."""


def report(text):
    print(f"{time.monotonic() - began:4.0f} s  {text}", flush=True)


def require(condition, problem):
    if not condition:
        raise Failure(problem)


def expect(text, found):
    require(text in found, f"found {found!r}, expected {text!r}")


def eventually(check):
    """Repeats a function until it raises no Failure, and returns its result."""
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        try:
            return check()
        except Failure as failure:
            require(time.monotonic() < deadline, f"after {WAIT_SECONDS} s: {failure}")
        time.sleep(2)

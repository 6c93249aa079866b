"""What the tests of the images, the Compose files and the chart share."""
import contextlib
import itertools
import random
import re
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import boto3
import botocore.config

DEADLINE_SECONDS = 600
KEYS = ("PACKAGETESTKEY", "package-test-secret-1234")
# The servers of a test end before the JVM's second compiler and G1 have paid for themselves.
JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"


class Failure(Exception):
    pass


def require(condition, problem):
    if not condition:
        raise Failure(problem)


def say(text):
    print(time.strftime("%X"), text, flush=True)


def attempt(*command, input="", stderr=subprocess.STDOUT, **options):
    """Runs a command that may fail."""
    return subprocess.run(command, input=input, stdout=subprocess.PIPE, stderr=stderr, text=True, timeout=DEADLINE_SECONDS,
                          check=False, **options)


def run(*command, **options):
    """Returns the standard output of a command that must succeed."""
    done = attempt(*command, stderr=subprocess.PIPE, **options)
    require(done.returncode == 0, f"'{' '.join(map(str, command))}' fails: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def wait_for(condition, problem, pause=1):
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        require(time.monotonic() < deadline, problem)
        time.sleep(pause)


def package(folder, pattern):
    found = list(folder.glob(pattern))
    require(len(found) == 1, f"found {len(found)} files {pattern} in {folder}, expected one; run ./ninebark package")
    return found[0]


def load_images(packages):
    """Loads both images into Podman, and returns their names."""
    names = re.findall(r"[\w./]*ninebark:[\w.-]+", run("podman", "load", "--input", package(packages, "ninebark-*-image.tar")))
    return {"minio" if name.endswith("-minio") else "ordinary": name for name in names}


def answers(url):
    return attempt("curl", "--fail", "--output", "/dev/null", "--max-time", "10", url).returncode == 0


def client(url, service="s3", keys=KEYS, attempts=5):
    """Returns a client of the AWS SDK. Five attempts are its default."""
    config = botocore.config.Config(connect_timeout=5, read_timeout=30, retries={"total_max_attempts": attempts})
    return boto3.Session(*keys, region_name="us-east-1").client(service, endpoint_url=url, config=config)


class Objects:
    """The objects that a store has acknowledged. Their content follows from their numbers."""

    # Objects of these sizes lie in the index, in a shared stripe, and in stripes of their own.
    SIZES = [1_000, 70_000, 300_000] * 6 + [5_000_000]

    def __init__(self, bucket):
        self.bucket, self.stored, self.numbers = bucket, [], itertools.count()

    def content(self, number):
        return random.Random(number).randbytes(self.SIZES[number % len(self.SIZES)])

    def write(self, s3):
        number = next(self.numbers)
        response = s3.put_object(Bucket=self.bucket, Key=str(number), Body=self.content(number))
        self.stored.append(number)
        return response

    def write_each_size(self, s3):
        for _ in self.SIZES:
            self.write(s3)

    def read(self, s3, number):
        response = s3.get_object(Bucket=self.bucket, Key=str(number))
        require(response["Body"].read() == self.content(number), f"object {number}: found other bytes than were stored")
        return response

    def verify(self, s3):
        for number in list(self.stored):
            self.read(s3, number)

    @contextlib.contextmanager
    def load(self, s3, name):
        """Lets three clients write and read while the block runs. No call of the SDK may fail."""
        end, calls = threading.Event(), []

        def work():
            while not end.wait(1):
                for call in (lambda: self.write(s3), lambda: self.read(s3, random.choice(self.stored))):
                    began = time.monotonic()
                    retries = call()["ResponseMetadata"]["RetryAttempts"]
                    calls.append((time.monotonic() - began, retries))

        with ThreadPoolExecutor() as pool:
            clients = [pool.submit(work) for _ in range(3)]
            try:
                yield
            finally:
                end.set()
        for each in clients:
            each.result()
        say(f"{name}: all {len(calls)} calls succeeded, {sum(retries > 0 for _, retries in calls)} of them after a retry;"
            f" the slowest took {max(calls)[0]:.1f} s")

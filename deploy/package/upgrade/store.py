"""A store on one or several machines, and the signed requests to it."""
import base64
import collections
import hashlib
import hmac
import http.client
import itertools
import json
import time
from urllib.parse import quote

from checks import WAIT_SECONDS, Failure, require

Key = collections.namedtuple("Key", "id secret")
# 'was_retried' is true if an earlier attempt has failed, and may nevertheless have had an effect.
Response = collections.namedtuple("Response", "status headers body was_retried")


def signed_request(host, key, service, method, path, query=None, headers=None, body=b""):
    """Sends one request with Signature Version 4, on a new connection."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope = f"{now[:8]}/us-east-1/{service}/aws4_request"
    body_hash = hashlib.sha256(body).hexdigest()
    headers = {**(headers or {}), "host": host, "x-amz-date": now, "x-amz-content-sha256": body_hash}
    if body:
        headers["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
    names = sorted(headers)
    query = "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted((query or {}).items()))
    canonical = "\n".join([method, path, query, *(f"{name}:{headers[name]}" for name in names), "", ";".join(names), body_hash])
    signature = f"AWS4{key.secret}".encode()
    for text in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"]:
        signature = hmac.digest(signature, text.encode(), "sha256")
    headers["authorization"] = (
        f"AWS4-HMAC-SHA256 Credential={key.id}/{scope}, SignedHeaders={';'.join(names)}, Signature={signature.hex()}")
    connection = http.client.HTTPConnection(host, timeout=120)
    try:
        connection.request(method, f"{path}?{query}" if query else path, body, headers)
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read(), was_retried=False)
    finally:
        connection.close()


class Store:
    """The machines are in the order of an upgrade. An operator works on the first gateway."""

    def __init__(self, name, machines):
        self.name = name
        self.machines = machines
        self.gateways = machines
        self.gateway = self.gateways[0]
        self.url = f"http://{self.gateway.address}:9000"
        self.key = Key(f"{name}-root", f"{name}-secret-for-the-upgrade-test")
        self.turns = itertools.cycle(self.gateways)

    def key_variables(self):
        """Returns the environment with which a command on another store's machine may use this store."""
        return [f"AWS_ACCESS_KEY_ID={self.key.id}", f"AWS_SECRET_ACCESS_KEY={self.key.secret}"]

    def request(self, method, path, query=None, headers=None, body=b"", status=200, service="s3", key=None):
        """Sends a request to the gateways in turn, as a load balancer does, and requires a status.

        Only a gateway that is being restarted may be unavailable. The request is then retried.
        """
        deadline = time.monotonic() + WAIT_SECONDS
        was_retried = False
        for gateway in self.turns:
            was_restarting = gateway.is_restarting
            try:
                response = signed_request(f"{gateway.address}:9000", key or self.key, service, method, path, query, headers, body)
                if response.status == status:
                    return response._replace(was_retried=was_retried)
                is_unavailable, found = response.status == 503, f"{response.status} {response.body[:300]}"
                was_retried = True
            except (OSError, http.client.HTTPException) as failure:
                is_unavailable, found = True, repr(failure)
                was_retried |= not isinstance(failure, ConnectionRefusedError)
            require(is_unavailable and (was_restarting or gateway.is_restarting) and time.monotonic() < deadline,
                    f"{method} {path} {query or ''} at {gateway.name}: found {found}, expected {status}")
            time.sleep(0.2)

    def view(self, path, gateway=None):
        """Returns what a command of 'ninebark' prints with --json. Polling with that command would start a JVM each time."""
        gateway = gateway or self.gateway
        try:
            response = signed_request(f"{gateway.address}:9001", self.key, "ninebark", "GET", path)
        except OSError as failure:
            raise Failure(f"{gateway.name}: {path}: {failure}") from failure
        require(response.status == 200, f"{gateway.name}: {path}: found {response.status} {response.body[:300]}")
        return json.loads(response.body)

    def check_status(self, gateway=None):
        """Requires the state in which 'ninebark status' exits with 0."""
        status = self.view("/status", gateway)
        problems = [finding["what"] for finding in status["findings"] if finding["level"] != "ok"]
        require(status["health"] == "ok", f"{self.name}: found the status {status['health']}, expected ok: {problems}")

    def background_leader(self):
        leaders = [gateway for gateway in self.gateways if self.view("/status", gateway)["work"]["onDuty"]]
        require(leaders, f"{self.name}: no gateway does the background work")
        return leaders[0]

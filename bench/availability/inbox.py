"""A webhook for Ninebark's alerts. It lies in the network of the clients, so that a machine that is cut off from the others can still send."""
import http.server
import json

from machines import now, spawn

PORT = 8080
messages = []


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        messages.append({**json.loads(self.rfile.read(int(self.headers["content-length"]))), "at": now()})
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def listen():
    spawn(http.server.ThreadingHTTPServer(("", PORT), Handler).serve_forever)


def url(machine):
    return f"http://10.78.{machine}.1:{PORT}/"


def is_clear():
    return not messages or messages[-1]["type"] == "resolved"


def take():
    return [messages.pop(0) for _ in range(len(messages))]

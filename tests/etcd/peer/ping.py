#!/usr/bin/env python3
"""A dead man's switch service that records the pings it receives.

ping.py FILE [ADDRESS] listens on a free port of ADDRESS or 127.0.0.1, and prints
the port.  It appends the path and the body of each POST to FILE.  The first path
component selects the response:

  unknown  status 200 and "OK (not found)", as healthchecks.io sends
  limited  status 200 and "OK (rate limited)", likewise
  denied   status 403, with the path in the body
  flaky    status 503 for the first request
  silent   no response
"""
import http.server
import sys
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    requests = 0

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        with open(sys.argv[1], "a", encoding="utf-8") as record:
            print(self.path, body.strip(), file=record)
        Handler.requests += 1
        scenario = self.path.split("/")[1]
        if scenario == "silent":
            threading.Event().wait()
        status, text = {
            "unknown": (200, "OK (not found)"),
            "limited": (200, "OK (rate limited)"),
            "denied": (403, self.path * 100),
            "flaky": (503 if Handler.requests == 1 else 200, ""),
        }.get(scenario, (200, "OK"))
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


address = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
server = http.server.ThreadingHTTPServer((address, 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()

#!/usr/bin/env python3
"""A slow and faulty network link in front of any TCP server, with or without TLS.

usage: link.py TARGET_HOST:PORT PLAN_FILE [LISTEN_HOST:PORT]

It prints its port, by default a free one of 127.0.0.1, and then a line for each
fault.  It runs until it is killed.  PLAN_FILE has NAME=VALUE words, and may change
at any time, which restarts the count of requests.  Without it, the link is perfect.
A request is whatever a client sends between two responses.

  latency_ms=N   delay each request
  rate_kb=N      share N kB/s between all connections, in each direction
  cut=N          reset the connection instead of delivering every Nth request
  lose=N         deliver every Nth request, but reset the connection when the
                 server responds
  stall=N        keep the connection open and silent from every Nth request on
  busy=N         respond to every Nth request with HTTP 503 and "Retry-After: 20"
  match=REGEX    count only the requests whose first packet matches
  times=N        stop after N faults
  outage_mb=N    after every N MB, reset all connections that carry data for the
  outage_ms=N    next N ms; PLAN_FILE.bytes then counts the bytes in both directions
"""
import re
import socket
import struct
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path

FAULTS = ('cut', 'lose', 'stall', 'busy')
BUSY = b'HTTP/1.1 503 -\r\nRetry-After: 20\r\nContent-Length: 0\r\nConnection: close\r\n\r\n'


class Plan:
    def __init__(self, path):
        self.path, self.text, self.settings = Path(path), '', {}
        self.requests = self.faults = self.bytes = self.down_until = 0
        self.idle_at = {'up': 0, 'down': 0}
        self.lock = threading.Lock()

    def number(self, name):
        return int(self.settings.get(name, 0))

    def reload(self):
        text = ''
        with suppress(FileNotFoundError):
            text = self.path.read_text()
        if text != self.text:
            self.text, self.requests, self.faults, self.bytes = text, 0, 0, 0
            self.settings = dict(word.split('=', 1) for word in text.split())

    def fault_for(self, request):
        """Count a request, and return the name of its fault or None."""
        with self.lock:
            self.reload()
            if (0 < self.number('times') <= self.faults or
                    not re.search(self.settings.get('match', '').encode(), request)):
                return None
            self.requests += 1
            for fault in FAULTS:
                if self.number(fault) and self.requests % self.number(fault) == 0:
                    self.faults += 1
                    print(fault, self.requests, flush=True)
                    return fault
        return None

    def is_down(self, size):
        """Count the bytes, unless there is an outage."""
        with self.lock:
            if not (every := self.number('outage_mb') * 10**6):
                return False
            if time.monotonic() < self.down_until:
                return True
            self.bytes += size
            Path(f'{self.path}.bytes').write_text(f'{self.bytes}\n')
            if self.bytes % every < size:
                self.down_until = time.monotonic() + self.number('outage_ms') / 1000
                print('outage', self.bytes, flush=True)
            return False

    def throttle(self, direction, size):
        if rate := self.number('rate_kb'):
            with self.lock:
                now = time.monotonic()
                done = max(now, self.idle_at[direction]) + size / rate / 1000
                self.idle_at[direction] = done
            time.sleep(done - now)


class Connection:
    def __init__(self, plan, client, server):
        self.plan, self.client, self.server = plan, client, server
        self.has_response, self.fault = True, None

    def upload(self):
        while data := self.client.recv(65536):
            if self.has_response and not self.fault:
                self.has_response = False
                time.sleep(self.plan.number('latency_ms') / 1000)
                self.fault = self.plan.fault_for(data)
            if self.plan.is_down(len(data)):
                self.fault = 'cut'
            if self.fault == 'cut':
                return
            if self.fault == 'busy':
                self.client.sendall(BUSY)
            elif self.fault != 'stall':
                self.plan.throttle('up', len(data))
                self.server.sendall(data)

    def download(self):
        while (data := self.server.recv(65536)) and self.fault != 'lose':
            if self.plan.is_down(len(data)):
                self.fault = 'cut'
                return
            if not self.fault:
                self.plan.throttle('down', len(data))
                self.has_response = True
                self.client.sendall(data)

    def run(self):
        def upload():
            with suppress(OSError):
                self.upload()
            with suppress(OSError):
                self.server.shutdown(socket.SHUT_RDWR)

        for end in self.client, self.server:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        uploader = threading.Thread(target=upload, daemon=True)
        uploader.start()
        with suppress(OSError):
            self.download()
        if self.fault != 'stall':
            with suppress(OSError):
                self.client.shutdown(socket.SHUT_RD)
        uploader.join()
        if self.fault:          # close() then sends a reset
            self.client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))


def address(text):
    host, port = text.rsplit(':', 1)
    return host, int(port)


def relay(plan, client, target):
    with suppress(OSError), client, socket.create_connection(target) as server:
        Connection(plan, client, server).run()


def main(target, plan_file, listen='127.0.0.1:0'):
    plan = Plan(plan_file)
    plan.reload()
    listener = socket.create_server(address(listen), backlog=512)
    print(listener.getsockname()[1], flush=True)
    while True:
        threading.Thread(target=relay, args=(plan, listener.accept()[0], address(target)),
                         daemon=True).start()


if __name__ == '__main__':
    main(*sys.argv[1:])

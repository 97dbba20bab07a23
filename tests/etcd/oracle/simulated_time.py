"""A clock that skips days, for Lifeboat's processes, their files and MinIO."""
import os
import re
import sys
import threading
import time
from contextlib import suppress
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

from stores import BUCKET

HOUR, DAY = 3600, 86400

# 2021-03-01.  Even a clock that is years fast stays before the real time, so a
# real timestamp is easy to recognise.
EPOCH = 1614556800


class Clock:
    """The true time.  It runs at normal speed, and only new processes see a skip."""

    def __init__(self, libfaketime):
        self.libfaketime = libfaketime
        self.real_start = time.time()
        self.skip_to(EPOCH)

    def now(self):
        return time.time() + self.offset

    def skip_to(self, seconds):
        self.offset = round(seconds - time.time())

    def env(self, error=0):
        """The environment of a process whose clock is `error` seconds fast."""
        return {**os.environ, 'LD_PRELOAD': str(self.libfaketime), 'NO_FAKE_STAT': '1',
                'FAKETIME': f'{self.offset + error:+}', 'FAKETIME_DONT_FAKE_MONOTONIC': '1',
                'FAKETIME_FORCE_MONOTONIC_FIX': '0'}

    def stamp(self, directory, error=0):
        """Convert the modification times that the kernel has set since the last skip."""
        for entry in os.scandir(directory):
            with suppress(FileNotFoundError):   # a running daemon has renamed it
                if (real := entry.stat().st_mtime) > self.real_start - DAY:
                    os.utime(entry, (real + self.offset + error,) * 2)


class TimeProxy(ThreadingHTTPServer):
    """Converts the times in MinIO's responses: libfaketime has no effect on Go programs."""
    request_queue_size = 128    # Lifeboat opens many connections at once

    def __init__(self, minio, clock):
        super().__init__(('127.0.0.1', 0), TimeProxyHandler)
        self.minio, self.clock = minio, clock
        self.modified = {}      # key -> simulated time
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def handle_error(self, *arguments):
        if not isinstance(sys.exc_info()[1], ConnectionError):  # daemons get killed
            super().handle_error(*arguments)

    def time_of(self, key):
        return self.modified.setdefault(unquote(key), self.clock.now())

    def convert_listing(self, xml):
        return re.sub(r'(<Key>([^<]*)</Key><LastModified>)[^<]*', lambda m: m[1] + time.strftime(
            '%Y-%m-%dT%H:%M:%S.000Z', time.gmtime(self.time_of(m[2]))), xml.decode()).encode()


class TimeProxyHandler(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True

    def forward(self):
        proxy = self.server
        key = self.path.partition('?')[0].removeprefix(f'/{BUCKET}').lstrip('/')
        headers = {name.lower(): value for name, value in self.headers.items()}
        headers.pop('expect', None)
        length = int(headers.get('content-length', 0))
        if len(body := self.rfile.read(length)) < length:
            raise ConnectionResetError
        response, body = proxy.minio.request(self.command, self.path, body or None, headers)
        if self.command in ('PUT', 'POST') and response.status == 200:
            proxy.modified[unquote(key)] = proxy.clock.now()
        headers = {name.lower(): value for name, value in response.getheaders()}
        headers.pop('transfer-encoding', None)
        headers['date'] = formatdate(proxy.clock.now(), usegmt=True)
        if 'last-modified' in headers:
            headers['last-modified'] = formatdate(proxy.time_of(key), usegmt=True)
        if not key:
            body = proxy.convert_listing(body)
        if self.command != 'HEAD':
            headers['content-length'] = len(body)
        self.send_response_only(response.status)
        for header in headers.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward

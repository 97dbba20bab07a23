#!/usr/bin/env python3
"""An S3 server with the latency of a distant one.

bucket.py DIRECTORY LOG serves each subdirectory as a bucket, on a free port of
127.0.0.1, which it prints.  It checks which headers are signed, but not the signature.

Each request adds a line to LOG: its depth, LIST or the method, the key, the bytes
sent, and how many of them were sent before.  The depth is the length of the longest
sequence of requests, up to this one, in which each began after the response to the
one before.  Removing LOG resets the depth and the repeated bytes.

If the program in the variable BEFORE_GET exists, it runs before each GET of an
object, with the object's path as its argument.  Objects whose keys match the
pattern in ARCHIVED are in an archive storage class.  Files named *.db have no
checksum in their metadata, as if another program had uploaded them.

It is read-only unless the file LOG.rules exists, which may change at any time.  It has
no multipart uploads.  Each line of that file is a rule:

  latency=S      replace the latency of 0.03 s
  archived=REGEX like ARCHIVED
  hold=REGEX     log each matching "METHOD TARGET" as HELD, and respond only once the
                 rule is gone
  locked=1       refuse to overwrite or delete an object
  no_skipping=1  ignore start-after
  quota=BYTES    refuse to store more
"""
import asyncio
import bisect
import contextlib
import functools
import hashlib
import os
import re
import subprocess
import sys
import time
from email.utils import formatdate
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote

ROOT, LOG = Path(sys.argv[1]), Path(sys.argv[2])
LATENCY_S, PAGE = 0.03, 1000
RULES, NAMES = Path(f'{LOG}.rules'), {}


def rule(name, default=''):
    lines = RULES.read_text().splitlines() if RULES.exists() else []
    return dict(line.split('=', 1) for line in lines).get(name, default)


def etag(stat):
    return f'"{stat.st_mtime_ns}-{stat.st_size}"'


@functools.cache
def sha256(path, _etag):
    with open(path, 'rb') as file:
        return hashlib.file_digest(file, 'sha256').hexdigest()


def names_in(directory):
    """Return the sorted entries, each subdirectory with a slash."""
    if not directory.is_dir():
        return []
    changed = directory.stat().st_mtime_ns
    known = NAMES.get(directory)
    if not known or known[0] != changed or len(known[1]) < PAGE:
        NAMES[directory] = changed, sorted(f.name + '/' * f.is_dir() for f in os.scandir(directory))
    return NAMES[directory][1]


def listing(bucket, query):
    parent = query['prefix'][:query['prefix'].rfind('/') + 1]
    start, names = query['prefix'][len(parent):], names_in(bucket / parent)
    after = '' if rule('no_skipping') else query.get('start-after', '')[len(parent):]
    first = max(bisect.bisect_left(names, start),
                bisect.bisect_right(names, query.get('continuation-token', after)))
    count = int(query.get('max-keys', PAGE))
    page = [name for name in names[first:first + count + 1] if name.startswith(start)]
    xml = f'<EncodingType>url</EncodingType><Name>{bucket.name}</Name>'
    if len(page) > count:
        xml += ('<IsTruncated>true</IsTruncated><NextContinuationToken>'
                f'{page[count - 1]}</NextContinuationToken>')
    for key in (parent + name for name in page[:count]):
        if key.endswith('/'):
            xml += f'<CommonPrefixes><Prefix>{quote(key)}</Prefix></CommonPrefixes>'
            continue
        stat = os.stat(f'{bucket}/{key}')
        xml += (f'<Contents><Key>{quote(key)}</Key><Size>{stat.st_size}</Size>'
                f'<ETag>{etag(stat)}</ETag><LastModified>'
                f'{time.strftime("%FT%TZ", time.gmtime(stat.st_mtime))}</LastModified></Contents>')
    return f'<ListBucketResult>{xml}</ListBucketResult>'.encode()


def change(method, path, body):
    """Write or delete an object, or return an error code."""
    if rule('locked') and path.exists():
        return 'ObjectLockedByBucketPolicy'
    if method == 'DELETE':
        return path.unlink(missing_ok=True)
    if rule('quota') and int(rule('quota')) < len(body) + sum(
            f.stat().st_size for f in ROOT.rglob('*') if f.is_file()):
        return 'QuotaExceeded'
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(body)
    NAMES.pop(path.parent, None)
    return None


def response_head(status, length, *headers):
    return '\r\n'.join([f'HTTP/1.1 {status} -', f'Content-Length: {length}', *headers,
                        '', '']).encode()


class Server:
    def __init__(self):
        self.depth, self.sent = 0, {}

    def record(self, depth, method, key, start=0, end=0):
        earlier = self.sent.setdefault(key, [])
        repeated = sum(max(0, min(end, b) - max(start, a)) for a, b in earlier)
        earlier.append((start, end))
        self.depth = max(self.depth, depth)
        with LOG.open('a') as log:
            print(depth, method, key, end - start, repeated, file=log)

    async def send_object(self, depth, method, key, wanted, writer):
        path = ROOT / key
        if method == 'GET' and os.path.exists(hook := os.environ.get('BEFORE_GET', '')):
            subprocess.run([hook, path], check=True)
        if not path.is_file():
            self.record(depth, method, key)
            return writer.write(response_head(404, 0))
        if method == 'GET' and re.search(rule('archived', os.environ.get('ARCHIVED', '^$')), key):
            self.record(depth, method, key)
            body = b'<Error><Code>InvalidObjectState</Code></Error>'
            return writer.write(response_head(403, len(body)) + body)
        stat = path.stat()
        start, end = 0, stat.st_size
        headers = [f'ETag: {etag(stat)}',
                   f'Last-Modified: {formatdate(stat.st_mtime, usegmt=True)}']
        if path.suffix != '.db':
            headers.append(f'x-amz-meta-sha256: {sha256(path, etag(stat))}')
        if wanted:
            start, last = map(int, wanted.removeprefix('bytes=').split('-'))
            end = min(end, last + 1)
            headers.append(f'Content-Range: bytes {start}-{end - 1}/{stat.st_size}')
        self.record(depth, method, key, start, end if method == 'GET' else start)
        writer.write(response_head(206 if wanted else 200, end - start, *headers))
        if method == 'GET' and end > start:
            with path.open('rb') as file:
                if end - start < 1 << 20:
                    return writer.write(os.pread(file.fileno(), end - start, start))
                await asyncio.get_running_loop().sendfile(writer.transport, file, start,
                                                          end - start)

    async def respond(self, request, reader, writer):
        first, *lines = request.strip().split('\r\n')
        method, target, _ = first.split()
        key, _, query = target[1:].partition('?')
        headers = dict(line.lower().replace(' ', '').split(':', 1) for line in lines)
        if not LOG.exists():
            self.depth, self.sent = 0, {}
        depth = self.depth + 1
        body = await reader.readexactly(int(headers.get('content-length', 0)))
        await asyncio.sleep(float(rule('latency', LATENCY_S)))
        if re.search(rule('hold', '^$'), f'{method} {target}'):
            self.record(depth, 'HELD', key)
        while re.search(rule('hold', '^$'), f'{method} {target}'):
            await asyncio.sleep(0.05)
        writes = RULES.exists() and method in ('PUT', 'DELETE')
        unsigned = [name for name in headers if name.startswith(('content-type', 'x-amz-'))
                    and name not in headers['authorization']]
        if unsigned or not (writes or method in ('GET', 'HEAD')) or '..' in unquote(target):
            writer.write(response_head(403, 0, 'Connection: close'))
        elif writes:
            code = change(method, ROOT / unquote(key), body)
            self.record(depth, 'REFUSED' if code else method, key)
            body = f'<Error><Code>{code}</Code></Error>'.encode() if code else b''
            writer.write(response_head(403 if code else 200, len(body)) + body)
        elif query:
            query = dict(parse_qsl(query, True))
            body = listing(ROOT / key, query)
            self.record(depth, 'LIST', f'{key}/{query["prefix"]}')
            writer.write(response_head(200, len(body)) + body)
        else:
            await self.send_object(depth, method, unquote(key), headers.get('range'), writer)

    async def serve(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(EOFError, ConnectionError):
            while True:
                await self.respond((await reader.readuntil(b'\r\n\r\n')).decode(), reader, writer)


async def main():
    server = await asyncio.start_server(Server().serve, '127.0.0.1', 0, backlog=256)
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())

"""The destination of a deployment, read and changed without Lifeboat.

Directory and Prefix have the same methods.  `settings` is their entry under
`destinations` in snapshotd.yml.
"""
import hashlib
import hmac
import http.client
import os
import sys
import threading
import time
from contextlib import closing, suppress
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlencode
from xml.etree import ElementTree

from servers import DEADLINE_S, Failure, Process, fetch, wait_for

USER, PASSWORD, BUCKET = 'known', 'secretsecret', 'backups'


class Directory:
    def __init__(self, path):
        self.path = path
        self.settings = {'url': str(path)}
        path.mkdir(parents=True, exist_ok=True)

    def list(self):
        """Return the size of each object, by name."""
        sizes = {}
        for entry in os.scandir(self.path):
            with suppress(FileNotFoundError):   # a daemon has just removed it
                sizes[entry.name] = entry.stat().st_size
        return sizes

    def read(self, name):
        return (self.path / name).read_bytes()

    def write(self, name, data):
        (self.path / name).write_bytes(data)

    def delete(self, name):
        (self.path / name).unlink()


def sign(method, target, headers):
    """Return the lower-case `headers` with an AWS Signature Version 4."""
    now = time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())
    scope = f'{now[:8]}/us-east-1/s3/aws4_request'
    headers = {'x-amz-content-sha256': 'UNSIGNED-PAYLOAD', **headers, 'x-amz-date': now}
    names = sorted(name for name in headers if name.startswith(('host', 'x-amz-')))
    path, _, query = target.partition('?')
    request = '\n'.join([
        method, path, urlencode(sorted(parse_qsl(query, True)), quote_via=quote),
        *(f'{name}:{headers[name]}' for name in names), '', ';'.join(names),
        headers['x-amz-content-sha256']])
    text = f'AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}'
    key = f'AWS4{PASSWORD}'.encode()
    for part in *scope.split('/'), text:
        key = hmac.digest(key, part.encode(), 'sha256')
    return {**headers, 'authorization': f'AWS4-HMAC-SHA256 Credential={USER}/{scope}, '
            f'SignedHeaders={";".join(names)}, Signature={key.hex()}'}


class Minio(Process):
    """A MinIO server with one bucket."""

    def __init__(self, program, directory, port):
        self.port = port
        self.lock = threading.RLock()
        (directory / 'data' / BUCKET).mkdir(parents=True)
        self.credentials = directory / 'credentials'
        self.credentials.touch(0o600)
        self.credentials.write_text(f'[default]\naws_access_key_id = {USER}\n'
                                    f'aws_secret_access_key = {PASSWORD}\n')
        super().__init__(directory / 'log', [
            program, 'server', '--config-dir', directory / 'config',
            '--address', f'127.0.0.1:{port}', directory / 'data'])

    def start(self):
        super().start(env={**os.environ, 'MINIO_ROOT_USER': USER, 'MINIO_BROWSER': 'off',
                           'MINIO_ROOT_PASSWORD': PASSWORD, 'MINIO_UPDATE': 'off',
                           'GOMAXPROCS': '1'})
        wait_for('MinIO', lambda: self.running and
                 fetch(self.port, '/minio/health/cluster')[0] == 200)

    def request(self, method, target, body=None, headers=None):
        """Return the response and its body.  Requests are sent one at a time."""
        host = f'127.0.0.1:{self.port}'
        with self.lock, closing(http.client.HTTPConnection(host, timeout=DEADLINE_S)) as server:
            server.request(method, target, body,
                           sign(method, target, {**(headers or {}), 'host': host}))
            response = server.getresponse()
            return response, response.read()


class CachedMinio(Minio):
    """Repeats its response to a read of an unchanged object, which saves most requests.

    All clients must use `request`.
    """

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.cache = {}         # path -> request -> response

    def request(self, method, target, body=None, headers=None):
        with self.lock:
            if method == 'POST':        # it can change several objects
                self.cache.clear()
            elif method in ('PUT', 'DELETE'):
                self.cache.pop(target, None)
            if method not in ('GET', 'HEAD') or '?' in target:
                return super().request(method, target, body, headers)
            known = self.cache.setdefault(target, {})
            read = method, *(h for h in (headers or {}).items() if h[0].startswith(('range', 'if-')))
            if read not in known or known[read][0].status >= 300:
                known[read] = super().request(method, target, body, headers)
            return known[read]


class Link(Process):
    """A link to a local port that cuts connections and loses responses."""

    def __init__(self, directory, port):
        (directory / 'link.plan').write_text('cut=61 lose=43')
        super().__init__(directory / 'link.log', [
            sys.executable, Path(__file__).parents[2] / 'aged/link.py', f'127.0.0.1:{port}',
            directory / 'link.plan'])

    def lines(self):
        return self.log.read_text().split('\n')[:-1]

    @property
    def port(self):
        return int(wait_for('the link', self.lines)[0])

    @property
    def faults(self):
        return len(self.lines()) - 1


class Prefix:
    """A prefix of MinIO's bucket.  Lifeboat connects to `port`, if it is given."""

    def __init__(self, minio, prefix, port=None):
        self.minio, self.prefix = minio, f'{prefix}/'
        self.settings = {'url': f's3://{BUCKET}/{prefix}',
                         'endpoint': f'http://127.0.0.1:{port or minio.port}',
                         'credentials_file': str(minio.credentials)}

    def request(self, method, target, body=None):
        response, data = self.minio.request(method, f'/{BUCKET}/{target}', body)
        if response.status >= 300:
            raise Failure(f'MinIO: {method} {target}: {response.status} {data[:300]}')
        return data

    def list(self):
        sizes, query = {}, {'list-type': 2, 'prefix': self.prefix}
        while True:
            page = ElementTree.fromstring(self.request('GET', '?' + urlencode(query)))
            for item in page.findall('{*}Contents'):
                name = item.findtext('{*}Key').removeprefix(self.prefix)
                sizes[name] = int(item.findtext('{*}Size'))
            if not (token := page.findtext('{*}NextContinuationToken')):
                return sizes
            query['continuation-token'] = token

    def read(self, name):
        return self.request('GET', quote(self.prefix + name))

    def write(self, name, data):
        self.request('PUT', quote(self.prefix + name), data)

    def delete(self, name):
        self.request('DELETE', quote(self.prefix + name))

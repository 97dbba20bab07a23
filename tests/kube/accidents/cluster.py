"""The servers of accidents.bats, and the clock of Lifeboat's processes."""
import base64
import http.client
import json
import ssl
import subprocess
import time
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

DEADLINE_S = 180


class Failure(Exception):
    pass


def wait_for(what, condition):
    end = time.monotonic() + DEADLINE_S
    while not (result := condition()):
        if time.monotonic() > end:
            raise Failure(f'timed out waiting for {what}')
        time.sleep(0.2)
    return result


def run(*command):
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=2 * DEADLINE_S, check=False)


class Ref(NamedTuple):
    """An object.  No two objects of a test have the same name."""
    version: str
    kind: str
    name: str
    namespace: str = ''

    @property
    def collection(self):
        return (('/apis/' if '/' in self.version else '/api/') + self.version +
                (self.namespace and f'/namespaces/{self.namespace}') + f'/{self.kind.lower()}s')

    @property
    def path(self):
        return f'{self.collection}/{self.name}'

    def body(self, metadata=None, **fields):
        return {'apiVersion': self.version, 'kind': self.kind, **fields,
                'metadata': {'name': self.name, **(metadata or {})}}


class Cluster:
    def __init__(self, options):
        self.options = options
        self.api = http.client.HTTPSConnection(
            urlsplit(options.api).netloc, timeout=DEADLINE_S,
            context=ssl.create_default_context(cafile=options.ca))
        self.etcd = http.client.HTTPConnection(urlsplit(options.etcd).netloc, timeout=DEADLINE_S)
        self.names = set()      # of all objects that the test has created
        self.offset_s = 0

    def new_name(self, prefix):
        self.names.add(name := f'{prefix}{len(self.names)}')
        return name

    # ---- Kubernetes

    def call(self, method, path, body=None):
        """Return the response, or None if the object or its kind is not available."""
        kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        self.api.request(method, path, body and json.dumps(body),
                         {'Content-Type': kind, 'Authorization': 'Bearer test-token'})
        response = self.api.getresponse()
        text = response.read()
        if response.status >= 300 and response.status != 404:
            raise Failure(f'{method} {path}: {text}')
        return json.loads(text) if response.status < 300 else None

    def get(self, ref):
        return self.call('GET', ref.path)

    def create(self, ref, metadata=None, **fields):
        """Return the metadata for an object that the new one owns."""
        created = wait_for(ref, lambda: self.call('POST', ref.collection,
                                                  ref.body(metadata, **fields)))
        return {'ownerReferences': [{'apiVersion': ref.version, 'kind': ref.kind, 'name': ref.name,
                                     'uid': created['metadata']['uid'], 'controller': True}]}

    def delete(self, ref, policy='Background'):
        self.call('DELETE', ref.path, {'propagationPolicy': policy})

    def helm(self, *arguments):
        if (result := run(self.options.helm, *arguments)).returncode:
            raise Failure(f'helm {arguments}: {result.stderr}')

    # ---- etcd

    def etcd_call(self, method, key, **request):
        self.etcd.request('POST', f'/v3/kv/{method}',
                          json.dumps({'key': base64.b64encode(key.encode()).decode(), **request}))
        return json.load(self.etcd.getresponse())

    def revision(self):
        return int(self.etcd_call('range', '/none')['header']['revision'])

    def created_after(self, revision):
        """Return the names of the test's objects that exist, and are newer than the revision."""
        reply = self.etcd_call('range', '/registry/', range_end='AA==', keys_only=True,
                               min_create_revision=revision + 1)
        keys = (base64.b64decode(kv['key']).decode() for kv in reply.get('kvs', []))
        return {key.rpartition('/')[2] for key in keys} & self.names

    # ---- Lifeboat

    def lifeboat(self, *arguments):
        return run('./lifeboat', *arguments, '--destination', self.options.destination)

    def wait_until_recorded(self):
        mark = self.new_name('/mark')
        self.etcd_call('put', mark, value='eA==')
        time.sleep(1)
        wait_for('the change log', lambda: self.lifeboat(
            'get', 'latest', mark, '-o', 'raw', '-i', 'key').returncode == 0)

    def advance(self, seconds):
        self.wait_until_recorded()
        self.offset_s += seconds
        Path('clock.new').write_text(f'+{self.offset_s}\n')
        Path('clock.new').rename('clock')
        # The daemon cannot tell whether its next changes came before or after the jump.
        self.wait_until_recorded()

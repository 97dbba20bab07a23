#!/usr/bin/env python3
"""Other teams' work in a Kubernetes cluster, with a record of their writes.

usage: noise.py run KUBECONFIG LEDGER
       noise.py audit KUBECONFIG LEDGER [REVISION]

KUBECONFIG is the output of `kubectl config view --flatten --minify -o json`.  The
cluster needs the objects of objects.py.

`run` renews Leases, creates ConfigMaps and deletes some again, revokes
RoleBindings, and creates and deletes CI namespaces.  It continues through outages,
for at most four hours.  Each write of a ConfigMap is appended to LEDGER before it
is sent, and again when it is acknowledged.

`audit` fails unless the cluster has every acknowledged write in LEDGER.  After a
recovery to REVISION, it excuses and counts the later writes of the old cluster.
Empty LEDGER to start a new record.
"""
import base64
import http.client
import json
import ssl
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

from objects import GROUP, TEAMS, new

STEP_S, STEPS = 0.5, 28800
CONFIG_MAPS = f'/api/v1/namespaces/{TEAMS[0]}/configmaps'
LEASES = f'/apis/coordination.k8s.io/v1/namespaces/{TEAMS[1]}/leases'
BINDINGS = f'/apis/rbac.authorization.k8s.io/v1/namespaces/{TEAMS[2]}/rolebindings'
# A restore raises the revision by more than this.
RESTORE_GAP = 1000000


class Api:
    def __init__(self, kubeconfig):
        config = json.loads(Path(kubeconfig).read_text())
        cluster, user = config['clusters'][0]['cluster'], config['users'][0]['user']
        tls = ssl.create_default_context(
            cadata=base64.b64decode(cluster['certificate-authority-data']).decode())
        with tempfile.NamedTemporaryFile(buffering=0) as pair:
            for part in 'client-certificate-data', 'client-key-data':
                pair.write(base64.b64decode(user[part]))
            tls.load_cert_chain(pair.name)
        self.connection = http.client.HTTPSConnection(
            urlsplit(cluster['server']).netloc, context=tls, timeout=10)

    def call(self, method, path, body=None):
        """Return the response, or raise OSError."""
        kind = 'application/apply-patch+yaml' if method == 'PATCH' else 'application/json'
        try:
            self.connection.request(method, path, body and json.dumps(body), {'Content-Type': kind})
            response = self.connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise OSError(error) from error
        if response.status >= 300:
            raise OSError(f'{method} {path}: {text}')
        return json.loads(text)


def revision_of(response):
    return int(response['metadata']['resourceVersion'])


def recorded_writes(api, n, record):
    name = f'order-{n}'
    record(name, 'sent', 0)
    created = api.call('POST', CONFIG_MAPS, new('v1', 'ConfigMap', name, data={'id': name}))
    record(name, 'present', revision_of(created))
    if n % 5 == 4:
        name = f'order-{n - 3}'
        record(name, 'sent', 0)
        api.call('DELETE', f'{CONFIG_MAPS}/{name}')
        # The response has no revision, so record an upper bound.
        record(name, 'absent', revision_of(api.call('GET', f'{CONFIG_MAPS}?limit=1')))


def routine_writes(api, n):
    name, phase = f'ci-{n // 60}', n % 60
    api.call('PATCH', f'{LEASES}/worker-{n % 7}?fieldManager=worker',
             new('coordination.k8s.io/v1', 'Lease', f'worker-{n % 7}', spec={'leaseTransitions': n}))
    if phase == 5:
        api.call('POST', '/api/v1/namespaces', new('v1', 'Namespace', name))
        api.call('POST', f'/api/v1/namespaces/{name}/secrets',
                 new('v1', 'Secret', 'runner', stringData={'token': name}))
        api.call('POST', f'/apis/{GROUP}/v1/namespaces/{name}/pipelines',
                 new(f'{GROUP}/v1', 'Pipeline', 'build'))
        api.call('POST', BINDINGS, new('rbac.authorization.k8s.io/v1', 'RoleBinding', name,
                                       roleRef={'kind': 'ClusterRole', 'name': 'admin'},
                                       subjects=[{'kind': 'User', 'name': 'contractor'}]))
    elif phase == 25:
        api.call('DELETE', f'/api/v1/namespaces/{name}')
    elif phase == 45:
        api.call('DELETE', f'{BINDINGS}/{name}')


def run(api, ledger):
    with open(ledger, 'a', buffering=1) as out:
        for n in range(STEPS):
            with suppress(OSError):
                recorded_writes(api, n, lambda *words: print(*words, file=out))
            try:
                routine_writes(api, n)
            except OSError as error:
                print(error, flush=True)
            time.sleep(STEP_S)


def last_writes(ledger):
    rows = map(str.split, Path(ledger).read_text().split('\n')[:-1])
    return {name: (state, int(revision)) for name, state, revision in rows}


def audit(api, ledger, recovered=None):
    before = last_writes(ledger)
    live = {item['metadata']['name']: item.get('data')
            for item in api.call('GET', CONFIG_MAPS)['items']}
    kept, excused, wrong = 0, 0, []
    for name, (state, revision) in last_writes(ledger).items() & before.items():
        if state == 'sent':
            continue
        if live.get(name) == ({'id': name} if state == 'present' else None):
            kept += 1
        elif recovered and 0 < revision - int(recovered) < RESTORE_GAP:
            excused += 1
        else:
            wrong.append(f'{name} should be {state} since revision {revision}')
    print(f'acknowledged writes: {kept} kept, {excused} after the recovery point, {len(wrong)} lost')
    if wrong or not kept:
        sys.exit('\n'.join(wrong) or 'the ledger has no acknowledged write')


if __name__ == '__main__':
    {'run': run, 'audit': audit}[sys.argv[1]](Api(sys.argv[2]), *sys.argv[3:])

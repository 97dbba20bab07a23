"""The requests that the rescue tests send to etcd."""
import base64
import json
import pathlib

from servers import Failure, Unavailable, encode, must_run

KEYS = [f'/k/{n:02}' for n in range(30)]


def live_hash(cluster):
    cluster.call('kv/range', {'key': encode('none')})
    reply = json.loads(must_run(cluster.etcd_bin / 'etcdctl', '--endpoints', cluster.leader.url,
                                'endpoint', 'hashkv', '-w', 'json').stdout)[0]['HashKV']
    return int(reply['header']['revision']), int(reply['hash'])


def save(member, path):
    """Taking a snapshot also makes the member commit its database."""
    etcdctl = pathlib.Path(member.command[0]).with_name('etcdctl')
    must_run(etcdctl, '--endpoints', member.url, 'snapshot', 'save', path)
    return path


# ---- random requests, many of which etcd rejects

def random_op(rng, key, depth):
    kind = rng.random()
    if kind < 0.6:
        put = {'key': encode(key)}
        put.update({'ignore_value': True} if rng.random() < 0.1 else
                   {'value': encode(rng.randbytes(rng.choice([0, 1, 20, 5000])))})
        put.update(rng.choice([{}, {}, {'ignore_lease': True}, {'lease': rng.randint(1, 6)}]))
        return {'request_put': put}
    if kind < 0.8 or depth > 1:
        end = rng.choice(['', '', key[:-1] + '9', '\0' if key > KEYS[24] else ''])
        return {'request_delete_range': {'key': encode(key), 'range_end': encode(end)}}
    if kind < 0.9 or depth < 0:
        return {'request_range': {'key': encode(key)}}
    return {'request_txn': random_txn(rng, [key], depth + 1)}


def without_crash(ops):
    """etcd panics if a put keeps a part of a key that an unbounded range has deleted."""
    deleted_from = b'\xff'
    def visit(op):
        nonlocal deleted_from
        (kind, request), = op.items()
        if kind == 'request_txn':
            for inner in request['success'] + request['failure']:
                visit(inner)
        elif request.get('range_end') == encode('\0'):
            deleted_from = min(deleted_from, base64.b64decode(request['key']))
        elif base64.b64decode(request['key']) >= deleted_from:
            request.pop('ignore_value', None)
            request.pop('ignore_lease', None)
    for op in ops:
        visit(op)
    return ops


def random_txn(rng, keys, depth):
    def compare():
        target, operand = rng.choice([
            ('VERSION', {'version': rng.randint(0, 3)}), ('VALUE', {'value': encode('\x40')}),
            ('CREATE', {'create_revision': rng.randint(0, 99)}),
            ('MOD', {'mod_revision': rng.randint(0, 200)}),
            ('LEASE', {'lease': rng.randint(0, 3)})])
        return {'key': encode(rng.choice(KEYS)), 'target': target, **operand,
                'range_end': encode(rng.choice(['', '', '', '/k/2'])),
                'result': rng.choice(['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'])}
    return {'compare': [compare() for _ in range(rng.randint(0, 2))],
            'success': without_crash([random_op(rng, key, depth) for key in keys]),
            'failure': without_crash([random_op(rng, key, depth)
                                      for key in keys[:rng.randint(0, 2)]])}


def write_randomly(rng, member, count, alarm=None):
    def send(path, request):
        try:
            member.call(path, request, accept='etcdserver:')
        except Unavailable as e:
            raise Failure(str(e)) from e
    if alarm:
        send('maintenance/alarm', {'action': 'ACTIVATE', 'memberID': 7, 'alarm': alarm})
    for _ in range(count):
        kind = rng.random()
        if kind < 0.8:
            # Releases disagree about nested puts during an alarm.
            send('kv/txn', random_txn(rng, rng.sample(KEYS, rng.randint(1, 3)), -1 if alarm else 0))
        elif kind < 0.85:
            send('kv/put', {'key': encode(rng.choice(KEYS)), 'value': encode(rng.randbytes(9))})
        elif kind < 0.94:
            send('lease/grant', {'ID': rng.randint(1, 6), 'TTL': 90000})
        elif kind < 0.98:
            send('lease/revoke', {'ID': rng.randint(1, 6)})
        else:
            send('kv/compaction', {'revision': rng.randint(1, 150), 'physical': True})
    if alarm:
        send('maintenance/alarm', {'action': 'DEACTIVATE', 'memberID': 7, 'alarm': alarm})


# ---- guarded transactions, as the API server sends them

def write_like_kubernetes(rng, cluster, count, snapshot):
    """With 7,800 requests, the database has about 8 MB and 1,800 keys."""
    revisions, period = {}, count // 8
    for n in range(1, count + 1):
        key = encode(f'/registry/{rng.randrange(count * 27 // 100)}')
        value = encode(rng.randbytes(rng.choice([300, 300, 500, 500, 900, 900, 1500, 6000])))
        delete = key in revisions and rng.random() < 0.15
        # test_lost_compaction() needs requests that succeed around the last compaction.
        conflict = key in revisions and rng.random() < 0.02 and abs(n / period - 7) > 0.4
        reply = cluster.call('kv/txn', {
            'compare': [{'key': key, 'target': 'MOD',
                         'mod_revision': revisions.get(key, 0) - conflict}],
            'success': [{'request_delete_range': {'key': key}} if delete else
                        {'request_put': {'key': key, 'value': value}}]})
        revision = int(reply['header']['revision'])
        if not conflict:
            revisions[key] = revision
            if delete:
                del revisions[key]
        if n % period == 0 and n > period:
            cluster.call('kv/compaction', {'revision': revision - period, 'physical': True},
                         accept='has been compacted')
        if n == count * 7 // 10:
            save(cluster.leader, snapshot)


class MixedWorkload:
    """Kubernetes objects, plain keys and random transactions.

    These keys sort before KEYS, because the random transactions delete open ranges."""

    def __init__(self, rng, cluster):
        self.rng, self.cluster = rng, cluster
        self.seen = {}          # the mod_revision of each object, which may be out of date

    def value(self):
        return encode(self.rng.randbytes(self.rng.choice([40, 40, 300, 300, 700, 1500, 5000])))

    def send(self, path, request):
        return self.cluster.call(path, request, accept='etcdserver:')

    def update_object(self):
        rng = self.rng
        is_event = rng.random() < 0.2
        key = encode(f'/api/{"events" if is_event else "pods"}/{rng.randrange(60)}')
        expected = self.seen.get(key, 0)
        operation = {'request_put': {'key': key, 'value': self.value(),
                                     'lease': rng.randint(1, 6) if is_event else 0}}
        if expected and rng.random() < 0.25:
            operation = {'request_delete_range': {'key': key}}
        conflict = expected > 0 and rng.random() < 0.1
        reply = self.send('kv/txn', {
            'compare': [{'key': key, 'target': 'MOD', 'mod_revision': expected - conflict}],
            'success': [operation], 'failure': [{'request_range': {'key': key}}]})
        if reply.get('succeeded'):
            self.seen[key] = int(reply['header']['revision']) if 'request_put' in operation else 0
        elif 'responses' in reply:
            found = reply['responses'][0]['response_range'].get('kvs')
            self.seen[key] = int(found[0]['mod_revision']) if found else 0

    def write_one(self, with_random_txns):
        rng, kind = self.rng, self.rng.random()
        key = f'/data/{rng.randrange(40):02}'
        if kind < 0.5:
            self.update_object()
        elif kind < 0.6:                # never changed again
            self.send('kv/put', {'key': encode(f'/fixed/{rng.getrandbits(32):08x}'),
                                 'value': self.value()})
        elif kind < 0.73:
            self.send('kv/put', {'key': encode(key), 'value': self.value()})
        elif kind < 0.76:
            self.send('kv/deleterange', {'key': encode(key), 'range_end': encode(key[:-1] + ':')})
        elif kind < 0.82:
            self.send('lease/grant', {'ID': rng.randint(1, 6), 'TTL': 90000})
        elif kind < 0.86:
            self.send('lease/revoke', {'ID': rng.randint(1, 6)})
        elif with_random_txns:
            self.send('kv/txn', random_txn(rng, rng.sample(KEYS, rng.randint(1, 3)), 0))
        else:
            self.update_object()

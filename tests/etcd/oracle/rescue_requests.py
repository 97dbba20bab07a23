"""Rescue a real etcd member after unusual requests.

    rescue_requests.py LIFEBOAT ETCD_BIN DIR PORT...
"""
import contextlib
import os
import pathlib
import random
import shutil
import sys

from bolt_file import LEAF, leaf_rows, read_state, tree_pages, write_leaf
from rescue_runner import EXACT, Runner, edited, require_doubt, require_hash
from rescue_workload import live_hash, save
from servers import Cluster, Failure, Unavailable, encode, must_run, wait_for
from wal_file import cut_wal, drop_last_commit

LIFEBOAT, ETCD_BIN, WORK = map(pathlib.Path, sys.argv[1:4])
rescue, rng = Runner(LIFEBOAT, WORK).rescue, random.Random(1)


def start():
    cluster = Cluster(ETCD_BIN, WORK, 'm', [int(port) for port in sys.argv[4:6]])
    cluster.start()
    return cluster


def test_fatal_request():
    """A transaction that crashed etcd is in the WAL, but has never been applied."""
    def delete_from(key):
        return {'request_delete_range': {'key': encode(key), 'range_end': encode('\0')}}
    for flag in 'ignore_value', 'ignore_lease':
        cluster = start()
        member, keep = cluster.members[0], {'request_put': {'key': encode('b'), flag: True}}
        def fill():
            for key in 'abc':
                cluster.call('kv/put', {'key': encode(key), 'value': encode(key)})
        try:
            # etcd rejects the first of these, and applies the others.
            for ops in ([delete_from('a'), keep], [keep, delete_from('a')],
                        [delete_from('c'), keep]):
                cluster.call('kv/txn', {'success': ops}, accept='key not found')
                fill()
            truth = cluster.read_all()
            with contextlib.suppress(Unavailable):
                member.call('kv/txn', {'success': [
                    delete_from('c'), {'request_txn': {'success': [delete_from('b')]}},
                    delete_from('d'), keep]})
            wait_for('the crash', lambda: 'panic: ' in member.log.read_text())
            member.kill()
            member.log.unlink()
            report = rescue(member.data_dir / 'member/wal')
            require_doubt(flag, report, 'crashes etcd')
            cluster.destroy()
            must_run(LIFEBOAT, 'restore', 'data-dir', WORK / 'out.db', *member.identity)
            cluster.start()
            if cluster.read_all() != truth:
                raise Failure(f'{flag}: not the state before the crash: {report}')
            fill()
        finally:
            cluster.destroy()


def discard_last_entry(cluster):
    """Make --force-new-cluster discard an entry that the database has applied."""
    member = cluster.members[0]
    save(member, WORK / 'unused.db')
    member.kill()
    drop_last_commit(member.data_dir / 'member/wal')
    member.start('--force-new-cluster')
    cluster.catch_up(member)


def test_state_beyond_index():
    """etcd 3.4 stores a lease, and clears an alarm, without advancing its index."""
    def put(**options):
        return 'kv/put', {'key': encode('k'), 'value': encode(rng.randbytes(9)), **options}
    grant, revoke = ('lease/grant', {'ID': 5, 'TTL': 90000}), ('lease/revoke', {'ID': 5})
    arm, disarm = [('maintenance/alarm', {'action': action, 'memberID': 7, 'alarm': 'NOSPACE'})
                   for action in ('ACTIVATE', 'DEACTIVATE')]
    delete = 'kv/deleterange', {'key': encode('k')}
    # The requests before and after the snapshot.
    histories = {
        'a later grant': ([grant, revoke, put(), put(lease=5), grant], []),
        'a rejected grant': ([grant, revoke, arm, grant, disarm, put(), put(lease=5), grant], []),
        'an earlier rejected grant': ([arm, grant, disarm, *(put() for _ in range(6)),
                                       put(lease=5), grant, put()], []),
        'a repeated grant': ([grant, put()], [put(lease=5), grant]),
        'a cleared alarm': ([arm, delete, put(), disarm], []),
        'a later alarm': ([grant, revoke, put(), grant, arm], [disarm, put(lease=5)]),
        'a discarded disarm': ([arm, delete, disarm, 'discard', *(put() for _ in range(8))], []),
        'a discarded grant': ([grant, revoke, put(), grant, 'discard', put()], [put(lease=5)]),
        'an unused grant': ([grant, revoke, put(), grant, 'discard', put()],
                            [put(), grant, put(lease=5)]),
    }
    # These databases look as if they had applied the last request early.
    ambiguous = {
        'a second disarm': (histories['a discarded disarm'][0], [put(), arm, disarm]),
        'a second grant': (histories['a discarded grant'][0], [put(lease=5), grant]),
    }
    for name, (before, after) in (histories | ambiguous).items():
        cluster = start()
        member = cluster.members[0]
        try:
            for _ in range(30):
                cluster.call(*put())
            for request in before:
                if request == 'discard':
                    discard_last_entry(cluster)
                else:
                    member.call(*request, accept='etcdserver:')
            snapshot = save(member, WORK / 'ahead.db')
            for request in *after, put():
                member.call(*request, accept='lease already exists')
            truth = live_hash(cluster)
            member.kill()
            cut_wal(member.data_dir / 'member/wal', 0.7)
            report = rescue(snapshot, member.data_dir / 'member/wal')
            if name in ambiguous and report['verdict'] not in EXACT:
                require_doubt(name, report, 'a discarded WAL entry')
                if report['revision'] != truth[0]:
                    raise Failure(f'{name}: an acknowledged put is missing: {report}')
            else:
                require_hash(name, report, truth)
        finally:
            cluster.destroy()


def test_compacted_deletions():
    """An intact database can end before its compaction.  A damaged one must not replace it."""
    cluster = start()
    member, copy = cluster.members[0], WORK / 'copy'
    def create(key):
        return cluster.call('kv/txn', {
            'compare': [{'key': encode(key), 'target': 'MOD', 'mod_revision': 0}],
            'success': [{'request_put': {'key': encode(key), 'value': encode(rng.randbytes(99))}}]})
    def compact(reply):
        cluster.call('kv/compaction', {'revision': reply['header']['revision'], 'physical': True},
                     accept='has been compacted')
        save(member, WORK / 'unused.db')
        return bytearray((member.data_dir / 'member/snap/db').read_bytes())
    try:
        db = compact([create(f'/k/{n:02}') for n in range(60)][-5])
        create('/k/01')
        compact(cluster.call('kv/deleterange', {'key': encode('/k/59')}))
        truth = cluster.read_all()
        member.kill()
        cut_wal(member.data_dir / 'member/wal', 0.5)
        shutil.copytree(member.data_dir, copy, copy_function=os.link, ignore=lambda *_: ['db'])
        first = tree_pages(db, LEAF)[0]
        write_leaf(db, first, [row for row in leaf_rows(db, first) if b'/k/01' not in row[1]])
        (copy / 'member/snap/db').write_bytes(db)
        report = rescue(member.data_dir, copy)
        if report['verdict'] in EXACT and \
           (report['revision'], read_state((WORK / 'out.db').read_bytes())) != truth:
            raise Failure(f'a rejected put was applied: {report}')
    finally:
        cluster.destroy()


def test_kept_values():
    """A put that keeps a value neither hides damage to its key, nor looks like damage."""
    cluster = start()
    member = cluster.members[0]
    def put(key, value=None):
        option = {'value': encode(value * 600)} if value else {'ignore_value': True}
        cluster.call('kv/put', {'key': encode(key), **option})
        for _ in range(8):
            reply = cluster.call('kv/put', {'key': encode(rng.randbytes(4).hex()),
                                            'value': encode('padding')})
        return reply['header']['revision']
    try:
        for request in (('old', 'O'), ('replaced', 'P'), ('other', 'X'), ('other', 'Y'),
                        ('new', 'N'), ('old',), ('replaced',), ('new',), ('replaced', 'R')):
            revision = put(*request)
        cluster.call('kv/compaction', {'revision': revision, 'physical': True},
                     accept='has been compacted')
        put('other', 'Z')
        save(member, WORK / 'unused.db')
        truth, path = live_hash(cluster), member.data_dir / 'member/snap/db'
        member.kill()
        cut_wal(member.data_dir / 'member/wal', 0.75)
        require_hash('kept values', rescue(member.data_dir), truth)
        for byte in b'N', b'R':
            path.write_bytes(edited(path, byte * 600, byte * 599 + b'B'))
            require_hash(f'a damaged value {byte}', rescue(member.data_dir), truth)
    finally:
        cluster.destroy()


try:
    test_fatal_request()
    test_state_beyond_index()
    test_compacted_deletions()
    test_kept_values()
except Failure as failure:
    sys.exit(str(failure))

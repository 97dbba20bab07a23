"""Damage the files of a real etcd, and compare the diagnosis with what etcd does.

    doctor.py sample|all SEED LIFEBOAT ETCD_BIN DIR PORT PORT
"""
import hashlib
import json
import os
import pathlib
import random
import re
import shutil
import struct
import sys

from servers import Cluster, Failure, Unavailable, encode, fetch, must_run, run_tool, wait_for

PAGE = 4096
MODE, SEED, LIFEBOAT, ETCD_BIN, WORK, *PORTS = sys.argv[1:]
WORK, rng = pathlib.Path(WORK), random.Random(int(SEED))
cluster = Cluster(pathlib.Path(ETCD_BIN), WORK, 'm', [int(p) for p in PORTS])
member, = cluster.members
member.command += ['--snapshot-count', '100', '--heartbeat-interval', '10',
                   '--election-timeout', '100']
DB, WAL = member.data_dir / 'member/snap/db', member.data_dir / 'member/wal'


# ---- damage

def edit(path, change):
    data = bytearray(path.read_bytes())
    change(data)
    path.write_bytes(data)


def newest_meta(db):
    return max(0, PAGE, key=lambda at: struct.unpack_from('<Q', db, at + 64))


def root_page(db):
    return struct.unpack_from('<Q', db, newest_meta(db) + 32)[0]


def walk(db, page):
    """Yield (page, flags, overflow pages) for a tree."""
    _, flags, count, overflow = struct.unpack_from('<QHHI', db, page * PAGE)
    yield page, flags, overflow
    for i in range(count if flags == 1 else 0):
        yield from walk(db, struct.unpack_from('<Q', db, page * PAGE + 24 + 16 * i)[0])


def row_pages(db, flags):
    at = db.index(b'key', db.index(b'cluster', root_page(db) * PAGE))
    return [page for page, kind, _ in walk(db, struct.unpack_from('<Q', db, at + 3)[0])
            if kind == flags]


def in_db(change):
    return lambda: edit(DB, change)


def fill(choose, content=bytes):
    """Overwrite the pages that `choose` returns."""
    def change(db):
        for page in choose(db):
            db[page * PAGE:(page + 1) * PAGE] = content(PAGE)
    return in_db(change)


def value_pages(db):
    return [p for p in range(len(db) // PAGE) if db[p * PAGE:(p + 1) * PAGE] == b'L' * PAGE]


def make_stale(db):
    page, other = sorted(rng.sample(row_pages(db, 2), 2), key=row_pages(db, 2).index)
    db[page * PAGE + 8:(page + 1) * PAGE] = db[other * PAGE + 8:(other + 1) * PAGE]


def drop_last_row(db):
    """Turn a leaf into its earlier version, which has the same first key."""
    at = rng.choice([p for p in row_pages(db, 2)[2:-1] if db[p * PAGE + 10] > 1]) * PAGE
    count = db[at + 10]
    page = db[at:at + PAGE * (1 + db[at + 12])]
    del page[16 * count:16 * count + 16]
    page[10] -= 1
    for element in range(16, 16 * count, 16):
        struct.pack_into('<I', page, element + 4,
                         struct.unpack_from('<I', page, element + 4)[0] - 16)
    db[at:at + len(page)] = page


def flip(data, at):
    data[at] ^= 1


def cut_used_pages(db):
    del db[sorted(row_pages(db, 2))[-5] * PAGE:]


def cut_free_pages(db):
    """Add free pages by raising the page count in the newest meta page."""
    at, checksum = newest_meta(db) + 16, 0xcbf29ce484222325
    struct.pack_into('<Q', db, at + 40, len(db) // PAGE + 2)
    for byte in db[at:at + 56]:
        checksum = (checksum ^ byte) * 0x100000001b3 % 2**64
    struct.pack_into('<Q', db, at + 56, checksum)


def in_wal(change):
    """`change` receives the last segment, the frames of its entries, and its end."""
    def with_frames(wal):
        entries, at = [], 0
        while length := int.from_bytes(wal[at:at + 7], 'little'):
            if wal[at + 9] == 2:
                entries.append((at, at + 8 + length))
            at += 8 + length + -length % 8
        del wal[at + 2 * PAGE:]
        change(wal, entries, at)
    return lambda: edit(max(WAL.glob('*.wal')), with_frames)


def tear(wal, _, end):
    size = -end % 512 + 512
    wal[end:end + size] = (struct.pack('<Q', PAGE) + b'\x08\x02\x10\x01\x1a\xf9\x1f' +
                           b'x' * size)[:size]


def zero_block(wal, _, end):
    at = rng.randrange(PAGE, end - 8 * PAGE, PAGE)
    wal[at:at + PAGE] = bytes(PAGE)


def lose_tail(wal, entries, end):
    wal[entries[-20][0]:end] = bytes(end - entries[-20][0])


def cut_in_record(wal, entries, _):
    del wal[entries[-20][1] - 3:]


def each_snap(change):
    return lambda: [change(path) for path in DB.parent.glob('*.snap')]


def zero_all(data):
    data[:] = bytes(len(data))


# Columns: the files to start from, the damage, the finding, and what etcd may do.
KINDS = {
    'no damage': ('usual', lambda: None, None, 'works'),
    'a zeroed leaf': ('usual', fill(lambda db: [rng.choice(row_pages(db, 2))]),
                      'database-damaged', 'exits'),
    'a zeroed branch': ('usual', fill(lambda db: [rng.choice(row_pages(db, 1))]),
                        'database-damaged', 'exits'),
    'a zeroed root': ('usual', fill(lambda db: [root_page(db)]), 'database-damaged', 'exits'),
    'several zeroed pages': ('usual', fill(lambda db: rng.sample(row_pages(db, 2), 5)),
                             'database-damaged', 'exits'),
    'a page of garbage': ('usual', fill(lambda db: [rng.choice(row_pages(db, 2))], rng.randbytes),
                          'database-damaged', 'exits'),
    'a stale page': ('usual', in_db(make_stale), 'database-damaged', 'exits wrong'),
    'a lost write': ('usual', in_db(drop_last_row), 'database-stale-page', 'wrong'),
    'zeros in a value': ('usual', fill(value_pages), 'database-zeroed-value', 'wrong'),
    'a flipped bit': ('usual', in_db(lambda db: [flip(db, found.start()) for found in
                                                 re.finditer(b'precious', bytes(db))]),
                      'diverged', 'wrong'),
    'pages in use cut off': ('usual', in_db(cut_used_pages), 'database-truncated', 'exits'),
    'free pages cut off': ('usual', in_db(cut_free_pages), 'database-free-pages-cut', 'works'),
    'one bad meta page': ('usual', in_db(lambda db: flip(db, newest_meta(db) + 72)),
                          'database-meta-page', 'works'),
    'two bad meta pages': ('usual', fill(lambda db: [0, 1]), 'database-invalid', 'exits'),
    'a database of zeros': ('usual', in_db(zero_all), 'database-invalid', 'exits'),
    'an empty database': ('usual', in_db(bytearray.clear), 'database-behind', 'exits'),
    'no database': ('usual', DB.unlink, 'database-behind', 'exits'),
    'an old database': ('usual', lambda: shutil.copy(WORK / 'young/member/snap/db', DB),
                        'database-behind', 'exits'),
    'no database and no Raft snapshot': ('young', DB.unlink, 'database-rebuilt', 'works'),
    'a torn record': ('usual', in_wal(tear), 'wal-torn', 'works'),
    'a bad checksum': ('usual', in_wal(lambda wal, entries, _: flip(
        wal, rng.choice(entries[5:-10])[1] - 2)), 'wal-checksum', 'exits'),
    'a zeroed WAL block': ('usual', in_wal(zero_block), 'wal-gap', 'stalls exits'),
    'a lost WAL tail': ('usual', in_wal(lose_tail), 'wal-behind', 'stalls'),
    'a truncated WAL': ('usual', in_wal(cut_in_record), 'wal-gap', 'stalls exits'),
    'an empty segment': ('usual', in_wal(lambda wal, *_: wal.clear()), 'wal-behind', 'exits'),
    'no WAL': ('usual', lambda: shutil.rmtree(WAL), 'wal-behind', 'stalls'),
    'no files': ('usual', lambda: shutil.rmtree(WAL.parent), 'data-missing', 'wrong'),
    'damaged .snap files': ('usual', each_snap(lambda path: edit(path, zero_all)),
                            'raft-snapshot-unneeded', 'works'),
    'no .snap files': ('usual', each_snap(os.remove), 'raft-snapshot-unneeded', 'works'),
    'a missing segment': ('long', lambda: sorted(WAL.glob('*.wal'))[-2].unlink(),
                          'wal-segment-missing', 'exits'),
    'a purged WAL': ('long', lambda: min(WAL.glob('*.wal')).unlink(), None, 'works'),
    'a purged WAL and no .snap files': ('long', lambda: (min(WAL.glob('*.wal')).unlink(),
                                                         each_snap(os.remove)()),
                                        'raft-snapshot-lost', 'exits'),
}
SAMPLE = ['a zeroed leaf', 'a flipped bit', 'no database', 'a torn record', 'a bad checksum']


# ---- etcd

def put(key, value):
    cluster.call('kv/put', {'key': encode(key), 'value': encode(value)})


def hash_kv():
    reply = json.loads(must_run(f'{ETCD_BIN}/etcdctl', '--endpoints', member.url,
                                'endpoint', 'hashkv', '-w', 'json').stdout)[0]['HashKV']
    return int(reply['header']['revision']), int(reply['hash'])


def keep(name):
    """Stop etcd cleanly, copy its files, and return its revision and hash."""
    truth = hash_kv()
    member.child.terminate()
    member.child.wait()
    member.child = None
    for spare in WAL.glob('*.tmp'):
        spare.unlink()
    must_run('cp', '-r', '--sparse=always', member.data_dir, WORK / name)
    return truth


def create_files():
    cluster.start()
    put('small', 'precious')
    put('large', b'L' * 3 * PAGE)
    truths = {'young': keep('young')}
    cluster.start()
    for n in range(250):
        put(f'/k/{n}', rng.randbytes(700))
    truths['usual'] = keep('usual')
    if MODE == 'all':
        cluster.start()
        for n in range(270):
            # A failed comparison fills the WAL, but not the database.
            cluster.call('kv/txn', {
                'compare': [{'key': encode('none'), 'target': 'VERSION', 'version': 1}],
                'success': [{'request_put': {'key': encode('none'),
                                             'value': encode(b'x' * 500000)}}]})
        put('last', 'x')
        truths['long'] = keep('long')
    return truths


def start_etcd(truth, may_stall):
    """Return what etcd does with the files."""
    member.log.write_text('')
    member.start()
    try:
        wait_for('etcd', lambda: member.child.poll() is not None or
                 member.call('kv/range', {'key': encode('none')}))
        if member.child.poll() is not None:
            member.child = None
            return 'exits'
        found = hash_kv()
        try:
            status, _ = fetch(member.port, '/v3/kv/put', json.dumps({'key': encode('new')}),
                              timeout_s=2 if may_stall else 60)
        except Unavailable:
            status = None
        if status != 200:
            return 'stalls'
        return 'works' if found == truth else 'wrong'
    finally:
        member.kill()


# ---- the comparison

def fingerprint():
    return {path: hashlib.md5(path.read_bytes()[:4 << 20]).digest()
            for path in member.data_dir.rglob('*') if path.is_file()}


def follow_advice(report, truth):
    """The rescue must give what the diagnosis has promised."""
    step = report['next'][-1]
    if step['action'] != ('rescue' if 'rescue' in report else 'restore-backup'):
        raise Failure('wrong advice')
    if 'rescue' not in report:
        return
    # If the member list is lost, the advice asks for other directories first.
    accept = ' --accept-loss' if 'the other members' in step['text'] else ''
    result = run_tool('env', '-C', WORK, f'PATH={os.path.dirname(LIFEBOAT)}', '/bin/sh', '-c',
                      step['command'] + accept + ' --json')
    rescued = json.loads(result.stdout)
    (WORK / rescued['file']).unlink()
    promised = 'uncertain' if 'doubtful' in step['command'] else report['rescue']['verdict']
    if rescued['verdict'] != promised or \
       not rescued['lostData'] and (rescued['revision'], rescued['hashKv']) != truth:
        raise Failure(f'expected revision and hash {truth}: {rescued}')


def compare(report, exit_code, truth, code, outcomes):
    finding = next((f for f in report['findings'] if f['code'] == code), None)
    damage = [f for f in report['findings'] if f['severity'] == 'damage']
    if damage != ([] if outcomes == 'works' else [finding]) or \
       (not finding if code else report['findings']) or exit_code != (3 if damage else 0):
        raise Failure(f'expected only {code}; exit code {exit_code}')
    if damage:
        follow_advice(report, truth)
    elif [step['action'] for step in report['next']] != ['start-etcd']:
        raise Failure('wrong advice')
    outcome = start_etcd(truth, 'stalls' in outcomes)
    log = member.log.read_text()
    quoted = re.search('"(.*)"', finding['effect']) if finding else None
    if outcome not in outcomes.split() or quoted and quoted[1] not in log:
        raise Failure(f'etcd {outcome}:\n{log[-1500:]}')
    return outcome


def test(name, truths):
    source, damage, code, outcomes = KINDS[name]
    cluster.destroy()
    must_run('cp', '-r', '--sparse=always', WORK / source, member.data_dir)
    damage()
    before = fingerprint()
    result = run_tool(LIFEBOAT, 'doctor', '--json', member.data_dir)
    try:
        if fingerprint() != before or not result.stdout:
            raise Failure('the files were changed, or there is no report')
        outcome = compare(json.loads(result.stdout), result.returncode, truths[source], code,
                          outcomes)
    except Failure as failure:
        print(f'FAILED {name}: {failure}\n{result.stdout.decode()}{result.stderr}', flush=True)
        return False
    print(f'{name}: {code}; etcd {outcome}', flush=True)
    return True


try:
    all_truths = create_files()
    if not all([test(name, all_truths) for name in (KINDS if MODE == 'all' else SAMPLE)]):
        sys.exit(f'seed {SEED}: a diagnosis is wrong')
except Failure as failure:
    sys.exit(f'seed {SEED}: {failure}')
finally:
    cluster.destroy()

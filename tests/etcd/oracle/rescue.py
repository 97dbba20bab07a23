"""Rescue data directories of real etcd members, and check each claim.

    rescue.py MODE TRIALS SEED LIFEBOAT ETCD_BIN DIR PORT...

MODE is replay, damage, conflicts, sources, learners or wal-dir.
"""
import collections
import hashlib
import itertools
import json
import math
import pathlib
import random
import shlex
import shutil
import statistics
import struct
import sys
import tempfile

from bolt_file import (BRANCH, LEAF, PAGE, compaction_of, is_page, readable_rows, root_page,
                       row_paths, walk_rows, with_large_pages, zero)
from rescue_runner import EXACT, Runner, edited, require_doubt, require_hash
from rescue_workload import KEYS, live_hash, save, write_like_kubernetes, write_randomly
from servers import (Cluster, Daemon, Failure, Member, Unavailable, encode, fetch,
                     must_run, run_tool, wait_for)
from wal_file import (ENTRY_RECORD, TYPE, append_request, cut_wal, drop_last_commit, pack,
                      read_records, write_records)

MODE, TRIALS, SEED, LIFEBOAT, ETCD_BIN, WORK, *PORTS = sys.argv[1:]
WORK, rng = pathlib.Path(WORK), random.Random(int(SEED))
runner = Runner(LIFEBOAT, WORK)
rescue, refused, check_lossy = runner.rescue, runner.refused, runner.check_lossy


def start(count):
    cluster = Cluster(pathlib.Path(ETCD_BIN), WORK, 'm', [int(p) for p in PORTS[:2 * count]])
    cluster.start()
    return cluster


# ---- replay

def test_replay():
    cluster = start(1)
    member, old = cluster.members[0], WORK / 'old.db'
    try:
        cluster.call('kv/put', {'key': encode('first')})
        write_randomly(rng, member, 100)
        # These writes show that the WAL continues the snapshot.
        for key in KEYS[:5]:
            cluster.call('kv/put', {'key': encode(key + '/a'), 'value': encode(key)})
        save(member, old)
        for alarm in None, 'NOSPACE', None, 'CORRUPT', None:
            write_randomly(rng, member, 25 if alarm else 80, alarm)
        truth = live_hash(cluster)
        cluster.call('lease/grant', {'ID': 99, 'TTL': 90000})
        member.kill()
        files = member.data_dir / 'member'
        require_hash('the data directory', rescue(member.data_dir, name='out.tar.zst'), truth)
        if b'unproven' not in must_run(LIFEBOAT, 'snapshot', 'verify', WORK / 'out.tar.zst').stdout:
            raise Failure('a rescued snapshot is not shown as unproven')
        require_hash('the WAL alone', rescue(files / 'wal'), truth)
        cut_wal(files / 'wal', 0.9)
        require_hash('an older snapshot', rescue(old, files / 'wal'), truth)
        require_hash('the database', rescue(member.data_dir), truth)
        shutil.rmtree(member.data_dir)
        must_run(LIFEBOAT, 'restore', 'data-dir', WORK / 'out.tar.zst', *member.identity)
        cluster.start()
        if live_hash(cluster) != truth:
            raise Failure('etcd has another hash after the restore')
    finally:
        cluster.destroy()


def test_change_log(encrypted):
    """A change log connects a snapshot to a WAL that does not reach back to it."""
    cluster = start(1)
    daemon = Daemon(pathlib.Path(LIFEBOAT).with_name('lifeboat-snapshotd'), WORK, cluster,
                    int(PORTS[2]))
    options = []
    if encrypted:
        options = ['--identity', WORK / 'key']
        must_run('age-keygen', '-o', WORK / 'key')
        daemon.command += ['--recipients',
                           must_run('age-keygen', '-y', WORK / 'key').stdout.decode().strip()]
    def put(count):
        for _ in range(count):
            reply = cluster.call('kv/put', {'key': encode(rng.choice(KEYS)),
                                            'value': encode(rng.randbytes(9))})
        return int(reply['header']['revision'])
    try:
        put(5)
        daemon.start()
        wait_for('a snapshot', lambda: daemon.verified_snapshots() and daemon.revision())
        revision = put(60)
        wait_for('the change log', lambda: daemon.revision() >= revision)
        daemon.child.terminate()
        daemon.child.wait()
        daemon.child = None
        put(10)
        truth, wal = live_hash(cluster), cluster.members[0].data_dir / 'member/wal'
        cluster.members[0].kill()
        cut_wal(wal, 0.4)
        snapshots = list(daemon.snapshots.glob('*.tar.zst' + '.age' * encrypted))
        logs = list(daemon.snapshots.glob('*.changes'))
        if rescue(wal, *snapshots, *options)['verdict'] != 'uncertain':
            raise Failure('the gap before the WAL is not reported')
        require_hash('a change log', rescue(wal, *snapshots, *logs, *options), truth)
        if encrypted:
            refused(4, 'encrypted', wal, *snapshots)
            refused(4, 'encrypted', wal, *logs)
            return
        log = max(logs, key=lambda path: path.stat().st_size)
        data, at = bytearray(log.read_bytes()), 64
        while not struct.unpack_from('<I', data, at + 4)[0]:        # a heartbeat
            at += 48
        data[at + 48] ^= 1
        log.write_bytes(data)
        require_doubt('a damaged change log', rescue(*snapshots, log), 'is damaged after')
    finally:
        daemon.kill()
        cluster.destroy()
        shutil.rmtree(daemon.snapshots)


# ---- damage

def make_stale(db, used):
    page, other = rng.sample([p for p in used if is_page(db, p, LEAF)], 2)
    db[page * PAGE + 8:(page + 1) * PAGE] = db[other * PAGE + 8:(other + 1) * PAGE]


def flip_bit(db, used):
    db[rng.choice(used) * PAGE + rng.randrange(PAGE // 2)] ^= 1 << rng.randrange(8)


def next_branch(db, used, turn=itertools.count()):
    """Take those below the root in turn, because there are only a few."""
    branches = [p for p in used[1:] if is_page(db, p, BRANCH)]
    zero(db, [branches[next(turn) % len(branches)]])


def zero_root(db, used):
    zero(db, used[:1])


def one_percent(db, used):
    zero(db, rng.sample(range(max(used) + 1), max(used) // 100))


# Columns: members, the damage to each, and the most uncertain results that are
# expected in 100 trials.  None: no verdict is required, only true data.
DAMAGE = {
    'one page': (1, lambda db, used: zero(db, [rng.choice(used)]), 0),
    '1% of pages': (1, one_percent, 4),
    'a branch page': (1, next_branch, 4),
    'the root page': (1, zero_root, None),
    'a stale page': (1, make_stale, 0),
    'truncation': (1, lambda db, used: db.__delitem__(
        slice(int(max(used) * PAGE * rng.uniform(0.5, 0.99)), None)), 93),
    '2 members, 1% each': (2, one_percent, 0),
    '2 members, the same pages': (2, lambda db, used: zero(
        db, used[rng.randrange(5, 9):200:7]), None),
    '3 members, 1% each': (3, one_percent, 0),
    '3 members, one bit each': (3, flip_bit, 0),
}


class Score:
    """Compares the results with what the same damaged files still contain.

    A fixed percentage would depend on the layout of the database, and on how
    often the trials hit a branch page."""

    def __init__(self, state, revisions, compacted):
        self.state, self.compacted = state, compacted
        self.old_rows = {revision for revision in revisions if revision <= compacted}
        self.verdicts, self.right, self.possible = collections.Counter(), [], []
        self.needless_losses = 0

    def add(self, verdict, right, readable):
        """Every readable key must be right.  So must every key that the WAL wrote
        after the compaction, unless the verdict is "uncertain"."""
        in_tree = {key for key, record in self.state.items() if record.mod in readable}
        in_wal = {key for key, record in self.state.items() if record.mod > self.compacted}
        lost = (in_tree | in_wal if verdict == 'keys missing' else in_tree) - right
        if lost:
            raise Failure(f'{verdict}: {len(lost)} recoverable keys are lost, such as {min(lost)}')
        self.verdicts[verdict] += 1
        self.right.append(100 * len(right) / len(self.state))
        self.possible.append(100 * len(in_tree | in_wal) / len(self.state))
        self.needless_losses += verdict == 'keys missing' and self.old_rows <= readable

    def check_verdicts(self, name, most_uncertain):
        """The limit is a sample too, so allow for three standard errors of the difference.

        Two damaged neighbours can hide whether a row was between them."""
        margin = 3 * math.sqrt(2 * max(most_uncertain * (1 - most_uncertain / 100), 1))
        if self.verdicts['uncertain'] + self.verdicts['nothing'] > most_uncertain + margin or \
           self.needless_losses > 2:
            raise Failure(f'{name}: too few results are certain or exact')

    def __str__(self):
        return (f'{statistics.mean(self.right):.2f}% right, {statistics.mean(self.possible):.2f}% '
                f'in the trees and the WAL, {self.needless_losses} needless losses, '
                f'{dict(self.verdicts)}')


def test_bad_input(dirs):
    """Each fails with its own message, and leaves no file."""
    path, wal = dirs[0] / 'member/snap/db', max((dirs[0] / 'member/wal').iterdir())
    db, log, copy = path.read_bytes(), wal.read_bytes(), WORK / 'copy'
    refused(1, 'bad.db', dirs[0], limit=200)
    refused(6, 'neither an etcd data directory', WORK)
    copy.write_bytes(bytes(1 << 16))
    refused(3, 'only zeros', copy)
    copy.write_bytes(db.replace(b'clusterVersion3.', b'clusterVersion4.'))
    refused(4, 'written by a newer etcd', copy)
    copy.write_bytes(db[:len(db) // 8])
    refused(3, '--accept-loss' if rescue(copy) else 'nothing can be', copy)
    wal.write_bytes(log[:-600] + bytes([log[-600] ^ 1]) + log[-599:-200] + b'x' * 200)
    refused(3, 'the end of a WAL is damaged', dirs[0])
    wal.write_bytes(log)
    append_request(wal, {1300: pack({1: b'4.0.0'})})            # sets the cluster version
    refused(4, "wal' was written by a newer etcd", dirs[0])
    wal.write_bytes(log)
    put = pack({2: pack({1: b'key'})})                          # an operation of a transaction
    nospace, corrupt = ({10: pack({1: 1, 2: 7, 3: alarm})} for alarm in (1, 2))
    for message, requests in {
        'an unknown request, probably from a newer etcd': [{1999: pack({1: b'key'})}],
        'reads at an invalid revision': [
            {6: pack({2: put}) + pack({2: pack({1: pack({1: b'key', 4: 1 << 40})})})}],
        'a put in a nested transaction': [nospace, {6: pack({2: pack({4: pack({2: put})})})}],
        'overlapping NOSPACE and CORRUPT': [nospace, corrupt, {4: pack({1: b'key'})}],
    }.items():
        for request in requests:
            append_request(wal, request)
        refused(3, message, dirs[0])
        wal.write_bytes(log)
    other = Cluster(pathlib.Path(ETCD_BIN), WORK, 'other', [int(p) for p in PORTS[:2]])
    try:
        other.start()
        member = other.members[0]
        other.call('kv/put', {'key': encode('a')})
        refused(5, 'running etcd', member.data_dir)
        other.call('auth/role/add', {'name': 'late'}, accept='already exists')
        member.kill()
        refused(4, 'different cluster IDs', dirs[0], member.data_dir)
        refused(3, 'a change to users or roles', member.data_dir / 'member/wal')
    finally:
        other.destroy()


def test_wal_gaps(dirs, snapshot, truth):
    """Each WAL lacks other entries that the snapshot needs."""
    wals = [shutil.copytree(d / 'member/wal', WORK / f'wal{n}') for n, d in enumerate(dirs)]
    paths = [max(wal.iterdir()) for wal in wals]
    logs = [path.read_bytes() for path in paths]
    for _ in range(int(TRIALS)):
        for path, log, part in zip(paths, map(bytearray, logs), rng.sample([0.4, 0.6, 0.8], 3)):
            zero(log, [int(len(log) * rng.uniform(part, part + 0.1)) // PAGE])
            path.write_bytes(log)
        require_doubt('a gap in the WAL', rescue(snapshot, wals[0]), 'could not be replayed')
        require_hash('gaps in all WALs', rescue(snapshot, *wals), truth)
    # Only the copy that a repair leaves has the newest entries.
    broken = paths[0].rename(f'{paths[0]}.broken')
    paths[0].write_bytes(logs[0])
    write_records(paths[0], read_records(paths[0])[:100])
    paths[1].write_bytes(logs[1])
    write_records(paths[1], read_records(paths[1])[:-20])
    require_hash('a .broken file', rescue(snapshot, *wals[:2]), truth)
    broken.unlink()
    if rescue(snapshot, *wals[:2])['revision'] >= truth[0]:
        raise Failure('the .broken file was not needed')


def test_lost_compaction(directory, db, state):
    """The WAL rebuilds the part of a lost range that is after the compaction."""
    compacted, items = compaction_of(db), walk_rows(db)
    first = next(i for i, (key, value) in enumerate(items)
                 if value and int.from_bytes(key[:8], 'big') > compacted)
    before = [page for page, value in items[:first] if value is None and is_page(db, page, LEAF)]
    key, value = items[first]
    db = bytearray(db.replace(key + value, key + bytes(len(value))))        # also in free pages
    zero(db, before[-2:])
    (directory / 'member/snap/db').write_bytes(db)
    report = rescue(directory)
    check_lossy(report, state)
    if report['verdict'] != 'keys missing':
        raise Failure(f'a range across the compaction: {report}')


def test_other_compactions(dirs, db, snapshot, truth):
    """A source with an earlier or unfinished compaction does not dispute old rows."""
    path, compacted = dirs[-1] / 'member/snap/db', compaction_of(db)
    path.write_bytes(db)
    alone = rescue(path)
    require_hash('a database and a much older snapshot', rescue(path, snapshot),
                 (alone['revision'], alone['hashKv']))
    items = walk_rows(db)
    first = next(i for i, (key, value) in enumerate(items)
                 if value and int.from_bytes(key[:8], 'big') > compacted)
    leaves = [page for page, value in items[:first] if value is None and is_page(db, page, LEAF)]
    name, damaged = b'finishedCompactRev', bytearray(db)
    zero(damaged, [leaves[-3]])
    path.write_bytes(damaged.replace(name + compacted.to_bytes(8, 'big'),
                                     name + (2).to_bytes(8, 'big')))
    require_hash('an unfinished compaction', rescue(dirs[0], dirs[-1]), truth)
    # The other meta page is from before the end of the compaction.
    zero(damaged, [struct.unpack_from('<Q', db, PAGE + 32)[0] == root_page(db)])
    path.write_bytes(damaged)
    report = rescue(dirs[-1])
    if report['verdict'] != 'keys missing':
        raise Failure(f'the newer meta page is lost: {report}')


def test_manifest(directory, db, state):
    """An archive records the lost revisions, and the lost key that the WAL names."""
    compacted = compaction_of(db)
    key, record = max(((key, record) for key, record in state.items() if record.mod < compacted),
                      key=lambda item: item[1].mod)
    row, = [revision + value for revision, value in walk_rows(db)
            if value and revision[:8] == record.mod.to_bytes(8, 'big')]
    (directory / 'member/snap/db').write_bytes(db.replace(row, row[:17] + bytes(len(row) - 17)))
    report = rescue(directory, name='out.tar.zst')
    stored = json.loads(must_run('tar', '--zstd', '-xOf', WORK / 'out.tar.zst',
                                 '--wildcards', '*manifest.json').stdout)['rescue']
    lost, = stored['lostRevisions']
    if stored != {name: report[name] for name in report.keys() - {'file', 'hashKv'}} or \
       not stored['lostData'] or stored['lostKeys'] != [key] or \
       not lost['first'] <= record.mod <= lost['last'] <= compacted:
        raise Failure(f'expected {key} and revision {record.mod} in the manifest: {stored}')


def fingerprint(dirs):
    return {path: hashlib.sha256(path.read_bytes()).digest()
            for directory in dirs for path in directory.rglob('*') if path.is_file()}


def keep_trial(dirs, intact):
    """A seed does not repeat the page layout, which depends on the timing of etcd's commits."""
    kept = pathlib.Path(tempfile.mkdtemp(prefix='lifeboat-rescue-'))
    for directory in dirs:
        shutil.copytree(directory, kept / directory.name)
    (kept / 'intact.db').write_bytes(intact)
    return kept


def test_damage():
    cluster, old, has_targets = start(3), WORK / 'old.db', int(TRIALS) == 100
    try:
        write_like_kubernetes(rng, cluster, 7800 if has_targets else 900, old)
        truth, (_, state) = live_hash(cluster), cluster.read_all()
        for member in cluster.members:
            cluster.catch_up(member)
            save(member, WORK / 'unused.db')
    finally:
        for member in cluster.members:
            member.kill()
    dirs, intact = [member.data_dir for member in cluster.members], {}
    for directory in dirs:
        cut_wal(directory / 'member/wal', 0.4)
        db = (directory / 'member/snap/db').read_bytes()
        intact[directory] = db, [page for page, value in walk_rows(db) if value is None]
    print(f'{len(db)} bytes, {len(state)} keys', flush=True)
    before = fingerprint(dirs)
    require_hash('intact members', rescue(*dirs), truth)
    if fingerprint(dirs) != before:
        raise Failure('the sources were modified')
    test_bad_input(dirs)
    test_wal_gaps(dirs, old, truth)
    for name, image, message in (
            ('large pages', with_large_pages(db), '64 KiB pages'),
            ('both meta pages', bytes(2 * PAGE) + db[2 * PAGE:], 'meta or root page damaged')):
        (dirs[-1] / 'member/snap/db').write_bytes(image)
        report = rescue(dirs[-1])
        require_hash(name, report, truth)
        if message not in report['sources'][0]:
            raise Failure(f'{name}: expected "{message}": {report}')
    test_lost_compaction(dirs[-1], db, state)
    test_manifest(dirs[-1], db, state)
    test_other_compactions(dirs, db, old, truth)
    paths = {directory: row_paths(intact[directory][0]) for directory in dirs}
    for name, (count, damage, most_uncertain) in DAMAGE.items():
        score = Score(state, paths[dirs[0]], compaction_of(intact[dirs[0]][0]))
        for trial in range(1 if damage is zero_root else int(TRIALS)):
            copies = collections.Counter()
            for directory in dirs[:count]:
                db = bytearray(intact[directory][0])
                damage(db, intact[directory][1])
                (directory / 'member/snap/db').write_bytes(db)
                copies.update(readable_rows(paths[directory], intact[directory][0], db))
            # A row with a flipped bit looks intact, so it must be outvoted.
            readable = {row for row, n in copies.items() if n > (damage is flip_bit)}
            try:
                report = rescue(*dirs[:count])
                verdict = report['verdict'] if report else 'nothing'
                is_exact = verdict in EXACT and not report['unconfirmedKeys']
                if is_exact:
                    require_hash('an exact verdict', report, truth)
                score.add(verdict, state.keys() if is_exact else
                          check_lossy(report, state) if report else set(), readable)
            except Failure as failure:
                kept = keep_trial(dirs[:count], intact[dirs[0]][0])
                raise Failure(f'{name}, trial {trial} (kept in {kept}): {failure}') from failure
        print(f'{name}: {score}', flush=True)
        if has_targets and most_uncertain is not None:
            score.check_verdicts(name, most_uncertain)


# ---- sources that contradict each other

def with_digest(db):
    (WORK / 'edited.db').write_bytes(db + hashlib.sha256(db).digest())
    return WORK / 'edited.db'


def unparsable(size):
    """Return bytes that make a value count as lost if they replace its start."""
    return b'k8s:enc:'.ljust(size, b'\0')


def test_last_byte():
    """The only row ends with the first byte of a disk block, and that byte is zero."""
    cluster, value = start(1), b'v' * (PAGE - 61)
    try:
        cluster.call('kv/put', {'key': encode('/k'), 'value': encode(value)})
        db = save(cluster.leader, WORK / 'one-row.db').read_bytes()[:-32]
    finally:
        cluster.destroy()
    if (db.index(value) + len(value)) % PAGE != 1:
        raise Failure('the value does not end at the start of a block')
    def ending_in_zero(prefix):
        return rescue(with_digest(db.replace(value, prefix + value[len(prefix):-1] + b'\0')))
    require_doubt('a lost last byte', ending_in_zero(b'{"kind":"'), 'no intact copy')
    envelope = pack({1: pack({1: b'v1', 2: b'Pod'}), 2: value[:-22], 3: b'', 4: b''})
    for prefix in b'k8s\0' + envelope[:-1], bytes(len(value) - 1):
        if ending_in_zero(prefix)['verdict'] != 'complete':
            raise Failure(f'a value that begins with {prefix[:4]} must end with a zero')


def test_damaged_sources(dirs, snapshot, truth):
    path, out = dirs[0] / 'member/snap/db', WORK / 'out.db'
    intact, copy = path.read_bytes(), WORK / 'copy.db'

    path.write_bytes(edited(path, b'precious', b'prebious'))
    flipped = with_digest(edited(snapshot, b'precious', b'prebious')[:-32])
    require_hash('a member and its snapshot against two', rescue(*dirs, flipped), truth)
    if rescue(dirs[0], flipped)['verdict'] != 'complete':
        raise Failure('a snapshot confirms its own member')
    require_doubt('a member and its snapshot against one', rescue(*dirs[:2], flipped),
                  'no intact copy')
    path.write_bytes(intact)

    db = bytearray(snapshot.read_bytes()[:-32])
    zero(db, [p for p in range(len(db) // PAGE) if db[p * PAGE:(p + 1) * PAGE] == b'L' * PAGE])
    if 'block of zeros' not in str(rescue(with_digest(db))['warnings']):
        raise Failure('a valid digest hides a zeroed block')
    require_hash('a zeroed block against a member', rescue(with_digest(db), dirs[0]), truth)

    copy.write_bytes(edited(snapshot, b'precious', b'prebious'))
    require_doubt('a wrong digest', rescue(copy), 'failed its integrity check')
    copy.write_bytes(snapshot.read_bytes()[:-32] + bytes(range(32)))
    require_hash('a wrong digest and a member', rescue(copy, dirs[0]), truth)

    path.write_bytes(edited(path, b'scheduledCompactRev' + bytes(6),
                            b'scheduledCompactRev' + bytes(5) + b'\1'))
    require_hash('a flipped compaction revision', rescue(*dirs), truth)

    db = bytearray(intact)
    db[walk_rows(db)[0][0] * PAGE + 10] -= 1
    copy.write_bytes(db)
    require_doubt('a branch with a lower count', rescue(copy), 'last pages')

    for old, new in (b'auditor', b'auditos'), (b'authEnabled\0', b'authEnabled\1'):
        path.write_bytes(intact)
        path.write_bytes(edited(path, old, new))
        require_hash(f'{new} against two', rescue(*dirs), truth)
        if new in out.read_bytes():
            raise Failure(f'{new} was not outvoted')
        require_doubt(f'{new} against one', rescue(*dirs[:2]), 'lost or disputed')
    path.write_bytes(intact)


def test_other_histories(snapshot):
    """Both a new and a restored cluster have a lower Raft index than the snapshot."""
    cluster = Cluster(pathlib.Path(ETCD_BIN), WORK, 'other', [int(p) for p in PORTS[:2]])
    member, tool = cluster.members[0], pathlib.Path(ETCD_BIN) / 'etcdutl'
    for restored in False, True:
        try:
            if restored:
                must_run(tool if tool.exists() else tool.with_name('etcdctl'),
                         'snapshot', 'restore', snapshot, *member.identity)
            cluster.start()
            cluster.call('kv/put', {'key': encode('new'), 'value': encode('new')})
            truth = live_hash(cluster)
            save(member, WORK / 'unused.db')
            member.kill()
            if restored:
                require_hash('the origin of a restore', rescue(member.data_dir, snapshot), truth)
                (member.data_dir / 'member/snap/db').write_bytes(snapshot.read_bytes()[:-32])
                report = rescue(member.data_dir)
                require_doubt('a database from before the restore', report, 'restored from it')
                if report['revision'] != truth[0]:
                    raise Failure(f'the WAL was not replayed: {report}')
            else:
                refused(4, '2 different histories', member.data_dir, snapshot)
        finally:
            cluster.destroy()


def test_wiped_member(cluster, survivor):
    """With an empty data directory, a member gets its old IDs but has no entries."""
    member = cluster.members[1]
    try:
        member.start()
        wait_for('the new WAL', lambda: any(
            record[TYPE] == ENTRY_RECORD for path in member.data_dir.glob('member/wal/*.wal')
            for record in read_records(path)))
        member.kill()
        if rescue(survivor, member.data_dir)['quorumOfLogs']:
            raise Failure('a wiped member counts towards the quorum')
    finally:
        cluster.destroy()


def test_unnamed_wal(directory):
    """A copy whose WAL has lost its member ID is not a second member."""
    copy = WORK / 'unnamed'
    must_run('cp', '-r', '--sparse=always', directory, copy)
    with open(max(copy.glob('member/wal/*.wal')), 'r+b') as file:
        file.write(bytes(PAGE))
    if rescue(directory, copy)['end'] != 'unknown':
        raise Failure('one member counts twice towards the quorum')


def test_repaired_wal():
    """etcd takes a zeroed sector for a torn write, and discards all later entries."""
    cluster = start(1)
    member = cluster.members[0]
    try:
        for n in range(20):
            cluster.call('kv/put', {'key': encode(f'/k/{n}'), 'value': encode(bytes([n]) * 2000)})
        member.kill()
        (member.data_dir / 'member/snap/db').unlink()
        path, = member.data_dir.glob('member/wal/*.wal')
        with open(path, 'r+b') as file:
            file.seek((file.read(1 << 20).index(bytes([5]) * 2000) // 512 + 1) * 512)
            file.write(bytes(512))
        member.start()
        cluster.call('kv/put', {'key': encode('later'), 'value': encode('y')})
        member.kill()
        report = rescue(member.data_dir)
        if report['verdict'] != 'uncertain' or '.broken' not in str(report['sources']):
            raise Failure(f'the entries that etcd discarded are not reported: {report}')
    finally:
        cluster.destroy()


def test_discarded_entry():
    """--force-new-cluster discards an entry that the database has already applied."""
    cluster = start(1)
    member = cluster.members[0]
    def put(first):
        for n in range(first, first + 5):
            cluster.call('kv/put', {'key': encode(f'/k/{n}'), 'value': encode(f'value {n}')})
        save(member, WORK / 'unused.db')
    try:
        put(0)
        member.kill()
        drop_last_commit(member.data_dir / 'member/wal')
        member.command.append('--force-new-cluster')
        member.start()
        put(5)
        truth = live_hash(cluster)
        member.kill()
        require_hash('a discarded entry', rescue(member.data_dir), truth)
    finally:
        cluster.destroy()


def test_rejected_before_compaction():
    """A replay that starts too early lets a rejected request take a lost revision."""
    cluster = start(1)
    member, key = cluster.members[0], encode('/contested')
    def put(name):
        reply = cluster.call('kv/put', {'key': encode(name), 'value': encode(name)})
        return int(reply['header']['revision'])
    def guarded(mod_revision, op):
        cluster.call('kv/txn', {'success': [op], 'compare': [
            {'key': key, 'target': 'MOD', 'mod_revision': mod_revision}]})
    def create(value):
        guarded(0, {'request_put': {'key': key, 'value': encode(value)}})
    try:
        created = put('/contested')
        for n in range(20):
            anchor = put(f'/before/{n}')
        guarded(1, {'request_delete_range': {'key': key}})
        create(b'rejected')
        guarded(created, {'request_delete_range': {'key': key}})
        create(b'L' * 3 * PAGE)
        for n in range(5):
            put(f'/after/{n}')
        cluster.call('kv/compaction', {'revision': anchor + 1, 'physical': True},
                     accept='has been compacted')
        save(member, WORK / 'unused.db')
        member.kill()
        cut_wal(member.data_dir / 'member/wal', 0.6)
        path = member.data_dir / 'member/snap/db'
        path.write_bytes(edited(path, b'L' * (2 * PAGE + 1), unparsable(2 * PAGE + 1)))
        report = rescue(member.data_dir)
        require_doubt('a rejected request before the compaction', report, 'no intact copy')
        if b'rejected' in (WORK / 'out.db').read_bytes():
            raise Failure(f'a rejected request was applied: {report}')
    finally:
        cluster.destroy()


def test_guesses():
    """The number of revisions must not confirm a wrong guess about a lost key."""
    cluster = start(1)
    member = cluster.members[0]
    def put(key, value):
        return {'request_put': {'key': encode(key), 'value': encode(value)}}
    def send(key, mod_revision, success, *failure):
        reply = cluster.call('kv/txn', {'success': [success], 'failure': failure, 'compare': [
            {'key': encode(key), 'target': 'MOD', 'mod_revision': mod_revision}]})
        return int(reply['header']['revision'])
    def pad(turn=itertools.count()):
        for key in [f'/pad/{next(turn)}' for _ in range(8)]:
            revision = send(key, 0, put(key, key))
        return revision
    def large(key):
        return put(key, key.encode() * 3 * PAGE)
    try:
        pad()
        # The rejected requests expect `stale`, which is lost too.
        stale = send('L', 0, large('L'))
        mod = {key: send(key, 0, put(key, b'L' * 3 * PAGE)) for key in 'ABCDEF'}
        cluster.call('kv/compaction', {'revision': pad(), 'physical': True},
                     accept='has been compacted')
        pad()
        # A: the rejected request and the real one change places.
        send('A', stale, put('A', 'rejected'))
        send('A', mod['A'], large('A'))
        pad()
        # B: both branches take one revision.
        send('B', stale, put('B', 'rejected'), large('B'))
        pad()
        # C: the rejected deletion reproduces the known row of the real one.
        for expected, op in (stale, put('C', 'rejected')), (mod['C'], large('C')):
            send('C', expected, {'request_delete_range': {'key': encode('C')}})
            send('C', 0, op)
        pad()
        # D: the guess is right, and the other request fails regardless of it.
        send('D', mod['D'], large('D'))
        send('/pad/0', 0, put('/pad/0', 'rejected'))
        for n in range(1, 6):
            cluster.call('kv/deleterange', {'key': encode(f'/pad/{n}')})
        pad()
        # F: the wrong guess is shortly before the lost row, which needs no guess.
        send('F', stale, put('F', 'rejected'))
        for key, value in ('/pad/6', 'anchor'), ('/pad/7', b'F' * 3 * PAGE):
            cluster.call('kv/put', {'key': encode(key), 'value': encode(value)})
        pad()
        db, (_, state) = save(member, WORK / 'guess.db').read_bytes()[:-32], cluster.read_all()
        member.kill()
        wal = shutil.copytree(member.data_dir / 'member/wal', WORK / 'guess-wal')
        # E: no row follows the rejected request.
        member.start()
        send('E', stale, put('E', 'rejected'))
        member.kill()
        for directory in wal, member.data_dir / 'member/wal':
            cut_wal(directory, 0.9)
        failures = []
        for case in 'ABCDEF':
            damaged = db
            for fill in b'L', case.encode():
                damaged = damaged.replace(fill * (2 * PAGE + 1), unparsable(2 * PAGE + 1))
            (member.data_dir / 'member/snap/db').write_bytes(damaged)
            report = rescue(member.data_dir / 'member/snap/db',
                            member.data_dir / 'member/wal' if case == 'E' else wal)
            try:
                check_lossy(report, state)
                if report['verdict'] != ('keys missing' if case in 'DF' else 'uncertain'):
                    raise Failure(f'wrong verdict: {report}')
            except Failure as failure:
                failures.append(f'guess {case}: {failure}')
        if failures:
            raise Failure('\n'.join(failures))
    finally:
        cluster.destroy()


def test_deposed_leader(cluster):
    """Its uncommitted entries must not replace those of the next leader."""
    cluster.call('kv/range', {'key': encode('none')})
    old = cluster.leader
    others = [member for member in cluster.members if member is not old]
    for member in others:
        member.kill()
    for n in range(2):
        try:
            fetch(old.port, '/v3/kv/put', json.dumps(
                {'key': encode(f'never{n}'), 'value': encode('x')}), timeout_s=0.1)
        except Unavailable:
            pass                                    # there is no quorum
    old.kill()
    for member in others:
        member.start()
    cluster.call('kv/put', {'key': encode('later'), 'value': encode('y')})
    truth, new = live_hash(cluster), cluster.leader
    save(new, WORK / 'unused.db')
    for member in others:
        member.kill()
    db = new.data_dir / 'member/snap/db'
    report = rescue(old.data_dir, db)
    if 'no Raft term' not in str(report['losses']):
        require_hash('a deposed leader', report, truth)


def test_conflicts():
    cluster = start(3)
    def put(key, value):
        cluster.call('kv/put', {'key': encode(key), 'value': encode(value)})
    try:
        cluster.call('auth/role/add', {'name': 'root'}, accept='already exists')
        cluster.call('auth/role/add', {'name': 'auditor'}, accept='already exists')
        cluster.call('auth/user/add', {'name': 'root', 'password': 'x'}, accept='already exists')
        cluster.call('auth/user/grant', {'user': 'root', 'role': 'root'})
        cluster.call('auth/enable', {}, accept='user name is empty')
        must_run(f'{ETCD_BIN}/etcdctl', '--endpoints', cluster.leader.url, '--user', 'root:x',
                 '--dial-timeout', '40s', '--command-timeout', '40s', 'auth', 'disable')
        for n in range(80):
            put(f'/k/{n}', {12: b'precious', 13: b'L' * 3 * PAGE}.get(n, rng.randbytes(300)))
        cluster.call('kv/compaction', {'revision': 10, 'physical': True},
                     accept='has been compacted')
        for member in cluster.members:
            cluster.catch_up(member)
        snapshot = save(cluster.members[0], WORK / 'snapshot.db')
        for n in range(3):
            put(f'/late/{n}', 'x')
        truth, dirs = live_hash(cluster), [WORK / f'copy{n}' for n in range(3)]
        for member in cluster.members:
            cluster.catch_up(member)
            save(member, WORK / 'unused.db')
        for member in cluster.members:
            member.pause()
        for member, directory in zip(cluster.members, dirs):
            must_run('cp', '-r', '--sparse=always', member.data_dir, directory)
            cut_wal(directory / 'member/wal', 0.3)
        must_run('cp', '-r', '--sparse=always', cluster.members[0].data_dir, WORK / 'whole')
        for member in cluster.members:
            member.resume()
        test_deposed_leader(cluster)
    finally:
        cluster.destroy()
    test_wiped_member(cluster, dirs[0])
    test_unnamed_wal(WORK / 'whole')
    test_damaged_sources(dirs, snapshot, truth)
    test_last_byte()
    test_repaired_wal()
    test_discarded_entry()
    test_rejected_before_compaction()
    test_guesses()
    test_other_histories(snapshot)


# ---- additional sources

def check_combinations(damaged, extras, truth, state):
    """Require a true verdict with any of the `extras`, and the same one in any order."""
    for count in range(len(extras) + 1):
        for added in itertools.combinations(extras, count):
            orders = list(itertools.permutations([damaged, *added]))
            verdicts = set()
            for sources in orders[0], orders[-1], *rng.choices(orders, k=int(TRIALS) - 1):
                report = rescue(*sources)
                if report['verdict'] in EXACT:
                    require_hash([path.name for path in sources], report, truth)
                else:
                    check_lossy(report, state)
                verdicts.add(report['verdict'])
            if len(verdicts) > 1:
                raise Failure(f'the order of {orders[0]} decides between {verdicts}')


def test_added_sources():
    """Older sources have a lost row, but only some show that it is still current."""
    cluster = start(1)
    member = cluster.members[0]
    def write(prefix):
        for n in range(20):
            cluster.call('kv/put', {'key': encode(f'/{prefix}/{n}'),
                                    'value': encode(f'{prefix}{n:02}' * 50)})
        cluster.call('kv/deleterange', {'key': encode(f'/a/{ord(prefix) % 16}')})
        return save(member, WORK / f'{prefix}.db')
    def copy(name):
        must_run('cp', '-r', '--sparse=always', member.data_dir, WORK / name)
        path, = (WORK / name).glob('member/wal/*.wal')
        write_records(path, read_records(path))         # without the preallocated zeros
        return WORK / name
    try:
        extras = [write('a')]
        write('b')
        extras.append(copy('earlier'))
        # No replay gets past this entry.
        cluster.call('auth/role/add', {'name': 'reader'}, accept='already exists')
        write('c')
        extras.append(write('d'))
        write('e')
        cluster.call('kv/compaction', {'revision': live_hash(cluster)[0], 'physical': True},
                     accept='has been compacted')
        write('f')
        truth, (_, state) = live_hash(cluster), cluster.read_all()
        member.kill()
        whole, purged, torn = map(copy, ['whole', 'purged', 'torn'])
    finally:
        cluster.destroy()
    cut_wal(purged / 'member/wal', 0.45)
    for directory in purged, whole:
        path = directory / 'member/snap/db'
        db = bytearray(path.read_bytes())
        zero(db, [at // PAGE for at in range(0, len(db), PAGE) if b'a10a10' in db[at:at + PAGE]])
        path.write_bytes(db)
        check_combinations(directory, extras, truth, state)
        require_hash('a snapshot that the WAL continues', rescue(directory, *extras), truth)
    (torn / 'member/snap/db').unlink()
    path, = torn.glob('member/wal/*.wal')
    log = path.read_bytes()
    path.write_bytes(log[:log.index(b'f10f10')].ljust(len(log), b'x'))
    check_combinations(torn, extras, truth, state)


# ---- the voters and their WALs

def doctor(*arguments):
    """Return the sorted codes of the findings, and the steps."""
    result = run_tool(LIFEBOAT, 'doctor', '--json', *arguments)
    if not result.stdout:
        raise Failure(f'exit code {result.returncode}: {result.stderr}')
    report = json.loads(result.stdout)
    return sorted(finding['code'] for finding in report['findings']), report['next']


def require_diagnosis(codes, actions, *arguments):
    """Return the command of the last step."""
    found, steps = doctor(*arguments)
    if found != codes.split() or [step['action'] for step in steps] != actions.split():
        raise Failure(f'doctor {arguments}: expected "{codes}" and "{actions}": {found} {steps}')
    return steps[-1]['command']


def require_logs(text, *sources):
    result = run_tool(LIFEBOAT, 'rescue', '--dry-run', *sources)
    if f'intact WALs  {text}' not in result.stdout.decode():
        raise Failure(f'expected the intact WALs "{text}": {result}')


def write_and_commit(cluster, count):
    for n in range(count):
        cluster.call('kv/put', {'key': encode(f'/k/{n}'), 'value': encode(rng.randbytes(9))})
    for member in cluster.members:
        cluster.catch_up(member)
        save(member, WORK / 'unused.db')


def test_learners():
    """Some releases do not record promotions and client URLs in the bucket `members`."""
    cluster = Cluster(pathlib.Path(ETCD_BIN), WORK, 'm', [int(p) for p in PORTS[:2]])
    first, peers = cluster.members[0], f'm1=http://127.0.0.1:{PORTS[1]}'
    options = ['--strict-reconfig-check=false', '--snapshot-count', '40']
    first.command += options
    try:
        cluster.start()
        for name, ports in ('m2', PORTS[2:4]), ('m3', PORTS[4:6]):
            url = f'http://127.0.0.1:{ports[1]}'
            peers += f',{name}={url}'
            added = cluster.call('cluster/member/add', {'peerURLs': [url], 'isLearner': True})
            member = Member(cluster.etcd_bin, WORK, name, [int(p) for p in ports], peers)
            member.command += ['--initial-cluster-state', 'existing', *options]
            member.start()
            cluster.members.append(member)
            cluster.call('cluster/member/promote', {'ID': added['member']['ID']},
                         accept='can only promote a learner member"')
        # This one stays a learner.  It is never started.
        cluster.call('cluster/member/add', {'peerURLs': ['http://127.0.0.1:1'], 'isLearner': True})
        write_and_commit(cluster, 100)
        first.kill()
        cluster.call('kv/range', {'key': encode('none')})
        # The addresses of the others are in the WAL, and in the Raft snapshots.
        wal, snap = first.data_dir / 'member/wal', first.data_dir / 'member/snap'
        local = first.data_dir, '--endpoints', first.url
        require_diagnosis('member-down', 'start-etcd replace-member', *local)
        wal.rename(WORK / 'wal')
        require_diagnosis('member-down wal-behind', 'replace-member', *local)
        (WORK / 'wal').rename(wal)
        for member in cluster.members:
            member.kill()
        require_diagnosis('member-down member-down member-down member-not-checked',
                          'start-etcd rescue', *local)
        dirs = [member.data_dir for member in cluster.members]
        require_logs('2 of 3, which is a quorum', *dirs[1:])
        (dirs[1] / 'member/snap/db').write_bytes(bytes(4 * PAGE))
        require_diagnosis('database-invalid', 'start-etcd replace-member', *dirs)
        files = {path: path.read_bytes() for path in snap.glob('*.snap')}
        for path in files:
            path.unlink()
        require_logs('1 of 3, which is not a quorum', dirs[0])
        # Neither the WAL nor a Raft snapshot shows the promotions.
        cut_wal(wal, 0.6)
        require_logs('1, which may not be a quorum', dirs[0])
        for path, data in files.items():
            path.write_bytes(data)
        require_logs('1 of 3, which is not a quorum', dirs[0])
    finally:
        cluster.destroy()


def test_wal_dirs():
    """Members with --wal-dir give the same results as those without it."""
    cluster = Cluster(pathlib.Path(ETCD_BIN), WORK, 'm', [int(p) for p in PORTS[:6]])
    dirs = [member.data_dir for member in cluster.members]
    wals = [WORK / f'{member.name}-wal' for member in cluster.members]
    pairs = [path for pair in zip(dirs, wals) for path in pair]
    for member, wal in zip(cluster.members, wals):
        member.command += ['--wal-dir', str(wal)]
    try:
        cluster.start()
        write_and_commit(cluster, 60)
        truth = live_hash(cluster)
    finally:
        for member in cluster.members:
            member.kill()
    # With its start, a WAL alone would confirm every row.
    cut = [wal.with_suffix('.cut') for wal in wals]
    for wal, copy in zip(wals, cut):
        must_run('cp', '-r', '--sparse=always', wal, copy)
        cut_wal(copy, 0.5)
    report = rescue(*(path for pair in zip(dirs, cut) for path in pair))
    require_hash('separate WALs', report, truth)
    if report['verdict'] != 'confirmed' or not report['quorumOfLogs'] or \
       report['warnings'] or 'missing' in str(report['sources']):
        raise Failure(f'separate WALs: {report}')
    report = rescue(*dirs, *wals)
    if not report['quorumOfLogs'] or 'directly after its data' not in str(report['warnings']):
        raise Failure(f'WALs that cannot be matched: {report}')

    # A WAL that ends before its database has lost writes.
    last = max(wals[1].glob('*.wal'))
    write_records(last, read_records(last)[:-20])
    require_logs('1 of 3, which is not a quorum', *pairs[:4])
    require_logs('1 of 3, which is not a quorum', *dirs[:2], *wals[:2])
    require_diagnosis('wal-behind', 'start-etcd replace-member', *pairs)

    # One member has lost its WAL disk, and another its data disk.
    for path in wals[1], dirs[2]:
        shutil.rmtree(path)
        path.mkdir()
    command = require_diagnosis('wal-behind', 'check-members rescue',
                                dirs[1], '--wal-dir', wals[1])
    require_hash('an empty WAL directory', rescue(*shlex.split(command)[2:-2]), truth)
    command = require_diagnosis('database-rebuilt wal-behind', 'check-members rescue',
                                *pairs[4:], dirs[1])
    require_hash('an empty data directory', rescue(*shlex.split(command)[2:-2]), truth)


try:
    if MODE == 'learners':
        test_learners()
    elif MODE == 'wal-dir':
        test_wal_dirs()
    elif MODE == 'damage':
        test_damage()
    elif MODE == 'sources':
        test_added_sources()
    elif MODE == 'conflicts':
        test_conflicts()
    else:
        for _ in range(int(TRIALS)):
            test_replay()
        test_change_log(encrypted=False)
        test_change_log(encrypted=True)
except Failure as failure:
    sys.exit(f'seed {SEED}: {failure}')

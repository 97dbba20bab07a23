"""Run a real etcd through writes, restores and failures, and record what it served.

The record has the data at every revision of every timeline, and copies of members,
snapshots and change logs.  The data comes from a watch, never from etcd's files.
"""
import base64
import dataclasses
import http.client
import json
import os
import shutil
import struct

from bolt_file import consistent_index, last_revision
from model import Record, Timeline, difference
from rescue_workload import save
from servers import DEADLINE_S, Cluster, Daemon, Failure, encode, must_run, run_tool, wait_for
from wal_file import commit_index, entry_index, later_segment, read_frames

MEMBER, SNAPSHOT, CHANGES = 'member', 'snapshot', 'changes'
DEFAULT_TOKEN = 'etcd-cluster'
FIRST_SEGMENT, SEGMENT_BYTES = f'{0:016x}-{0:016x}.wal', 64000000
UNUSED_LEASE = 999


class Branch(Timeline):
    """A timeline that began with a restore of `snapshot`, or else with --force-new-cluster."""

    def __init__(self, number, parent=None, point=1, bump=0, snapshot=None):
        super().__init__(parent, point, bump)
        self.number, self.bump, self.snapshot = number, bump, snapshot
        self.kept_index = 0     # --force-new-cluster discarded the later entries

    @property
    def origin(self):
        """The timeline that began with the last restore, or else the first one."""
        return self.parent.origin if self.parent and not self.snapshot else self

    def revisions(self):
        inherited = self.parent.revisions() if self.parent else []
        return [revision for revision in inherited if revision <= self.restore_point] + \
            list(self.states)

    def contains(self, source):
        """Whether a source is from this history beyond doubt."""
        if source.timeline is self:
            return True
        if self.snapshot:
            return source.name == self.snapshot.name and source.name.endswith('.db')
        return bool(self.parent) and source.revision <= self.restore_point and \
            (source.timeline is not self.parent or source.applied_index <= self.kept_index) and \
            self.parent.contains(source)


@dataclasses.dataclass(frozen=True, eq=False)
class Source:
    """The content of an argument of `lifeboat rescue`, and what the test knows about it."""
    kind: str
    name: str
    timeline: Branch
    revision: int               # the last one, before any damage
    data: bytes                 # the database, or the file; None if it is missing
    data_revision: int = 0      # the last revision in the undamaged database
    log_start: int = 0          # the WAL or change log has the writes after this revision
    compacted: int = 0

    # Only for members:
    member: str = ''
    voters: int = 0
    cluster_id: str = ''
    applied_index: int = 0      # the last entry that the files show as committed
    wal_name: str = ''
    frames: tuple = ()          # of the WAL
    wal_size: int = 0           # with the preallocated zeros, if it has any
    raft_snapshots: tuple = ()  # (name, content)
    purge_points: tuple = ()    # (Raft index, revision)
    old_databases: tuple = ()   # from just before each compaction
    data_damage: str = ''
    wal_damage: str = ''

    @property
    def is_damaged(self):
        return bool(self.data_damage or self.wal_damage)

    @property
    def state(self):
        return self.timeline.state_at(self.revision)

    def but(self, **changes):
        return dataclasses.replace(self, **changes)

    def purged(self, point):
        """Return the member after etcd has purged its WAL up to one of `purge_points`."""
        name, frames = later_segment(self.frames, point[0])
        return self.but(wal_name=name, frames=tuple(frames), log_start=point[1], purge_points=())

    def write(self, path):
        if self.kind != MEMBER:
            path.write_bytes(self.data)
            return
        snap, wal = path / 'member/snap', path / 'member/wal'
        snap.mkdir(parents=True)
        for name, content in (*self.raft_snapshots, ('db', self.data)):
            if content is not None:
                (snap / name).write_bytes(content)
        if self.frames:
            wal.mkdir()
            size = (wal / self.wal_name).write_bytes(b''.join(self.frames))
            os.truncate(wal / self.wal_name, max(size, self.wal_size))

    def __str__(self):
        facts = [f'{self.kind} of timeline {self.timeline.number} at revision {self.revision}']
        if self.kind != SNAPSHOT:
            facts.append(f'log after revision {self.log_start}')
        if self.kind == MEMBER:
            facts.append(f'compacted at {self.compacted}, voters: {self.voters}')
        return ', '.join(filter(None, [*facts, self.data_damage, self.wal_damage]))


def change_log_range(data):
    """Return the revision after which a change log starts, and its last revision."""
    start, = struct.unpack_from('<Q', data, 24)
    last, at = start, 64
    while at + 48 <= len(data):
        length, last = struct.unpack_from('<I24xQ', data, at + 4)
        at += 48 + length
    return start, last


class Recorder:
    """Use it in a `with` statement, which stops all servers at its end."""

    def __init__(self, lifeboat, etcd_bin, directory, ports, count):
        directory.mkdir()
        self.lifeboat, self.directory, self.daemon_port = lifeboat, directory, ports[6]
        self.cluster = Cluster(etcd_bin, directory, 'm', ports[:2 * count])
        self.members = list(self.cluster.members)       # also those that are not running
        for member in self.members:
            # Frequent commits leave old versions of pages in the file.
            member.command += ['--snapshot-count', '40', '--backend-batch-limit', '8']
        self.tool = etcd_bin / ('etcdutl' if (etcd_bin / 'etcdutl').exists() else 'etcdctl')
        self.timeline = Branch(1)
        self.timelines, self.sources, self.events = [self.timeline], [], []
        self.voters, self.log_start, self.compacted, self.positions = count, 1, 0, []
        self.old_databases = {}
        self.watch = self.changes = self.daemon = self.backups = None

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        if self.daemon:
            self.daemon.kill()
        self.kill()
        shutil.rmtree(self.directory)

    def note(self, event):
        self.events.append(f'timeline {self.timeline.number}, revision {self.timeline.head}: '
                           f'{event}')

    # ---- the oracle

    def start(self, members=None, *options):
        self.cluster.members = list(members or self.members)
        for member in self.cluster.members:
            member.start(*options)
        self.check_state()
        self.watch = http.client.HTTPConnection('127.0.0.1', self.cluster.leader.port,
                                                timeout=DEADLINE_S)
        self.watch.request('POST', '/v3/watch', json.dumps({'create_request': {
            'key': encode('\0'), 'range_end': encode('\0'),
            'start_revision': self.timeline.head + 1}}))
        self.changes = self.watch.getresponse()

    def check_state(self):
        revision, state = self.cluster.read_all()
        if (revision, state) != (self.timeline.head, self.timeline.state):
            raise Failure(f'etcd is at revision {revision}, and the record at '
                          f'{self.timeline.head}; {difference(state, self.timeline.state)}')

    def sync(self):
        """Record all writes so far, and return etcd's status."""
        self.cluster.call('kv/range', {'key': encode('none')})
        status, timeline = self.cluster.call('maintenance/status', {}), self.timeline
        while timeline.head < int(status['header']['revision']):
            for event in json.loads(self.changes.readline())['result'].get('events', []):
                kv = event['kv']
                key, revision = base64.b64decode(kv['key']).decode(), int(kv['mod_revision'])
                if revision > timeline.head:
                    timeline.states[revision], timeline.head = dict(timeline.state), revision
                if event.get('type') == 'DELETE':
                    del timeline.state[key]
                else:
                    timeline.state[key] = Record(
                        base64.b64decode(kv.get('value', '')), int(kv['create_revision']),
                        revision, int(kv['version']), int(kv.get('lease', 0)))
        self.positions.append((int(status['raftIndex']), timeline.head))
        return status

    # ---- sources

    def add(self, kind, name, data, revision=None, **facts):
        source = Source(kind, name, self.timeline, revision or self.timeline.head, data,
                        compacted=self.compacted, **facts)
        self.sources.append(source)
        return source

    def snapshot(self):
        self.sync()
        path = save(self.cluster.leader, self.directory / f'snapshot{len(self.sources)}.db')
        return self.add(SNAPSHOT, path.name, path.read_bytes(), data_revision=self.timeline.head)

    def export(self, revision):
        """Replay the change log of the stopped daemon onto its snapshot."""
        path = self.directory / f'export{len(self.sources)}.db'
        must_run(self.lifeboat, 'snapshot', 'export', 'latest', path, '--dir', self.backups,
                 '--revision', revision)
        return self.add(SNAPSHOT, path.name, path.read_bytes(), revision, data_revision=revision)

    def commit(self):
        """Make every member write its database."""
        for member in self.cluster.members:
            self.cluster.catch_up(member)
            save(member, self.directory / 'unused.db')

    def read_member(self, member, status):
        snap, (wal,) = member.data_dir / 'member/snap', member.data_dir.glob('member/wal/*.wal')
        db, snapshots = (snap / 'db').read_bytes(), sorted(snap.glob('*.snap'))[-2:]
        frames = tuple(read_frames(wal))
        # etcd purges no entry after its last Raft snapshot.
        limit = int(snapshots[-1].stem[17:], 16) if snapshots else 0
        return self.add(
            MEMBER, f'{member.name}-{len(self.sources)}', db, data_revision=last_revision(db),
            log_start=self.log_start, member=member.name, voters=self.voters,
            cluster_id=status['header']['cluster_id'], wal_name=wal.name,
            frames=frames, applied_index=max(commit_index(frames), consistent_index(db)),
            raft_snapshots=tuple((path.name, path.read_bytes()) for path in snapshots),
            purge_points=tuple(point for point in self.positions if 10 < point[0] <= limit),
            old_databases=self.old_databases.get(member.name, ()))

    def wait_until_logged(self, member, index):
        def is_logged():
            wal, = member.data_dir.glob('member/wal/*.wal')
            try:
                return any(entry_index(frame) >= index for frame in read_frames(wal)[-20:])
            except (ValueError, KeyError):      # etcd is writing the last record
                return False
        wait_for(f'the WAL of {member.name}', is_logged)

    def copy_members(self):
        """Return the files that a power failure would leave.

        The databases may lack the last writes, unless commit() was called.
        """
        status, copies = self.sync(), []
        self.check_state()
        for member in self.cluster.members:
            self.wait_until_logged(member, int(status['raftIndex']))
            member.pause()
            os.waitpid(member.child.pid, os.WUNTRACED)
            copies.append(self.read_member(member, status))
            member.resume()
        return copies

    def start_daemon(self):
        """Continue in the snapshot directory of the previous daemon, if there was one."""
        home = self.directory / f'daemon{len(self.sources)}'
        home.mkdir()
        self.daemon = Daemon(self.lifeboat.with_name('lifeboat-snapshotd'), home, self.cluster,
                             self.daemon_port)
        if self.backups:
            self.backups.replace(self.daemon.snapshots)
        self.backups = self.daemon.snapshots
        self.sync()
        self.daemon.start()
        wait_for('the change log', lambda: self.daemon.revision() == self.timeline.head)

    def stop_daemon(self):
        """Return its new snapshots and change logs."""
        self.sync()
        wait_for('the change log', lambda: self.daemon.revision() == self.timeline.head)
        self.daemon.child.terminate()
        self.daemon.child.wait()
        self.daemon, known, first = None, {s.name for s in self.sources}, len(self.sources)
        listed = must_run(self.lifeboat, 'snapshot', 'list', '--dir', self.backups, '--json')
        for item in json.loads(listed.stdout):
            path = self.backups / item['file']
            if path.name not in known:
                self.add(SNAPSHOT, path.name, path.read_bytes(), item['revision'],
                         data_revision=item['revision'])
        for path in sorted(self.backups.glob('*.changes')):
            start, last = change_log_range(path.read_bytes())
            if path.name not in known and last > start:
                self.add(CHANGES, path.name, path.read_bytes(), last, log_start=start)
        return self.sources[first:]

    # ---- events

    def compact(self, revision=None):
        self.sync()
        revision = revision or self.timeline.head
        if revision <= self.compacted:
            return
        for member in self.cluster.members:
            db = (member.data_dir / 'member/snap/db').read_bytes()
            self.old_databases[member.name] = (*self.old_databases.get(member.name, ()), db)
        self.cluster.call('kv/compaction', {'revision': revision, 'physical': True},
                          accept='has been compacted')
        self.compacted = revision
        self.note(f'compaction at {revision}')

    def kill(self):
        if self.watch:
            self.watch.close()
        self.cluster.leader = None
        for member in self.members:
            member.kill()

    def stop(self):
        """Kill the members, and return their copies.

        --force-new-cluster discards the entries after the recorded commit index, so the last
        entries change no data."""
        for _ in range(3):
            self.cluster.call('lease/revoke', {'ID': UNUSED_LEASE}, accept='lease not found')
            status = self.sync()
            for member in self.cluster.members:
                self.wait_until_logged(member, int(status['raftIndex']))
        self.check_state()
        self.kill()
        return [self.read_member(member, status) for member in self.cluster.members]

    def branch(self, *arguments):
        self.timeline = Branch(len(self.timelines) + 1, *arguments)
        self.timelines.append(self.timeline)

    def restore(self, snapshot, with_etcdutl=True, bump=0, token=DEFAULT_TOKEN, missed_by=None):
        """Restore and start the stopped members."""
        options = ['--initial-cluster-token', token]
        if bump:
            options += ['--bump-revision', bump, '--mark-compacted']
        command = [self.tool, 'snapshot', 'restore']
        if not with_etcdutl or not snapshot.name.endswith('.db') or \
           (bump and b'--bump-revision' not in run_tool(*command, '--help').stdout):
            command = [self.lifeboat, 'restore', 'data-dir']
        path = self.directory / snapshot.name
        snapshot.write(path)
        members = [member for member in self.members if member is not missed_by]
        for member in members:
            shutil.rmtree(member.data_dir)
            must_run(*command, path, *member.identity, *options)
        self.branch(snapshot.timeline, snapshot.revision, bump, snapshot)
        self.voters, self.log_start = len(self.members), self.timeline.head
        self.compacted = self.timeline.head if bump else snapshot.compacted
        self.positions, self.old_databases = [], {}
        self.note(f'{command[0].name} restored {snapshot.name} ({snapshot}) on '
                  f'{len(members)} members, bump {bump}, token {token}')
        self.start(members)

    def force_new_cluster(self, member, run_peers=None):
        """Start one stopped member alone.  Before that, `run_peers` may use the others."""
        fork = self.timeline, self.timeline.head
        before = self.compacted, list(self.positions)
        if run_peers:
            self.start([peer for peer in self.cluster.members if peer is not member])
            self.note(f'the peers continue without {member.name}')
            run_peers()
            self.stop()
        self.branch(*fork)
        wal, = member.data_dir.glob('member/wal/*.wal')
        self.timeline.kept_index = commit_index(read_frames(wal))
        self.voters, (self.compacted, self.positions) = 1, before
        self.note(f'{member.name} starts with --force-new-cluster')
        self.start([member], '--force-new-cluster')

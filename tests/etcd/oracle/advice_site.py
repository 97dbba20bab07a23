"""The etcd members that advice.py damages and recovers, and the record of their writes."""
import base64
import json
import os
import shlex
import shutil
import tempfile

from servers import Cluster, Failure, Member, Unavailable, encode, must_run, wait_for


def is_alive(member):
    if member.child and member.child.poll() is not None:
        member.child = None
    return member.child is not None


class Site:
    def __init__(self, lifeboat, etcd_bin, older_bin, work, ports):
        self.etcd_bin, self.older_bin, self.work, self.ports = etcd_bin, older_bin, work, ports
        self.cluster, self.members = None, []
        self.record = {}
        self.lost = []                  # members whose hosts never come back
        self.starting = []
        self.doctor_command = None      # by default, all directories and endpoints are given
        self.repair_host = None         # does what a step describes, given its text
        self.host = work / 'host'
        (work / 'bin').mkdir(parents=True)
        (work / 'snapshots').mkdir()
        (work / 'snapshotd.yml').write_text(f'dir: {work}/snapshots\n')
        # The site starts and stops etcd itself.
        (work / 'bin/systemctl').symlink_to(shutil.which('true'))
        self.environment = os.environ | {
            'PATH': f'{work}/bin:{lifeboat.parent}:{etcd_bin}:{os.environ["PATH"]}',
            'LIFEBOAT_CONFIG': f'{work}/snapshotd.yml', 'LIFEBOAT_HOST_ROOT': 'off',
            'TMPDIR': str(work)}
        self.cleanups = []

    def close(self):
        for member in self.members:
            self.stop(member)
        for cleanup in self.cleanups:
            cleanup()

    # ---- members

    def create(self, count, *options, prepare=lambda member: None):
        """Start a cluster, write to it, and return its members."""
        self.cluster = Cluster(self.etcd_bin, self.work, 'm', self.ports[:2 * count])
        self.members = self.cluster.members
        for member in self.members:
            member.command += options
            prepare(member)
            self.start(member)
        self.settle()
        self.write(30)
        return list(self.members)

    def add(self, learner):
        """Add a member without starting it."""
        at = 2 * len(self.members)
        url = f'http://127.0.0.1:{self.ports[at + 1]}'
        name = f'm{len(self.members) + 1}'
        peers = ','.join(f'{m.name}={self.peer_url(m)}' for m in self.members) + f',{name}={url}'
        self.cluster.call('cluster/member/add', {'peerURLs': [url], 'isLearner': learner},
                          accept='Peer URLs already exists')
        member = Member(self.etcd_bin, self.work, name, self.ports[at:at + 2], peers)
        member.command += ['--initial-cluster-state', 'existing']
        self.members.append(member)
        return member

    def member(self, name):
        return next(m for m in self.members if m.name == name)

    @staticmethod
    def peer_url(member):
        return member.command[member.command.index('--initial-advertise-peer-urls') + 1]

    def start(self, member, *options):
        if not is_alive(member):
            member.start(*options)
            self.starting.append(member)

    def stop(self, member):
        if is_alive(member):
            member.kill()

    def stop_cleanly(self, *members):
        """A snapshot makes etcd commit its database."""
        for member in members:
            self.cluster.catch_up(member)
            must_run(self.etcd_bin / 'etcdctl', '--endpoints', member.url, 'snapshot', 'save',
                     self.work / 'unused.db')
        for member in members:
            self.stop(member)

    def settle(self):
        """Wait until each member that was started serves clients, or has exited."""
        while self.starting:
            member = self.starting.pop()
            wait_for(member.name, lambda: not is_alive(member) or
                     member.call('kv/range', {'key': encode('none')}, accept='learner'))

    def wait_for_exit(self, member, message):
        wait_for(f'the exit of {member.name}', lambda: not is_alive(member))
        if not any(text in member.log.read_text() for text in message.split('|')):
            raise Failure(f'{member.name} does not log "{message}":\n'
                          f'{member.log.read_text()[-1500:]}')

    def lose(self, *members):
        for member in members:
            self.stop(member)
            shutil.rmtree(member.data_dir, ignore_errors=True)
            self.lost.append(member)

    def move_data_aside(self, member):
        self.stop(member)
        if member.data_dir.exists():
            shutil.move(member.data_dir, tempfile.mkdtemp(dir=self.work))

    # ---- what doctor sees

    def endpoints(self):
        return ','.join(member.url for member in self.members)

    def doctor(self):
        directories = [str(m.data_dir.relative_to(self.work))
                       for m in self.members if m.data_dir.exists()]
        return self.doctor_command or shlex.join(
            ['lifeboat', 'doctor', *directories, '--endpoints', self.endpoints()])

    def host_file(self, path, text):
        """Create a file of the host on which `doctor` runs without arguments."""
        (self.host / path).parent.mkdir(parents=True, exist_ok=True)
        (self.host / path).write_text(text)
        self.environment['LIFEBOAT_HOST_ROOT'] = str(self.host)
        self.doctor_command = 'lifeboat doctor'

    def on_host(self, member, path='var/lib/etcd'):
        """Move the data directory of a member that has not started to that host."""
        member.data_dir = self.host / path
        member.data_dir.parent.mkdir(parents=True, exist_ok=True)
        member.command[member.command.index('--data-dir') + 1] = str(member.data_dir)

    def options_on_host(self, member):
        return [word.removeprefix(str(self.host))
                for word in member.command[member.command.index('--name'):]]

    def static_pod(self, member, image='etcd:latest'):
        self.host_file('etc/kubernetes/manifests/etcd.yaml', json.dumps({'spec': {'containers': [
            {'name': 'etcd', 'image': image,
             'command': ['etcd', *self.options_on_host(member)]}]}}))

    # ---- the data

    def write(self, count):
        for _ in range(count):
            key, value = f'/k/{len(self.record):04}', os.urandom(100).hex()
            self.cluster.call('kv/put', {'key': encode(key), 'value': encode(value)})
            self.record[key] = value

    def compare(self):
        for member in self.members:
            if not is_alive(member):
                raise Failure(f'{member.name} is not running')
            try:
                reply = member.call('kv/range', {'key': encode('/k/'), 'range_end': encode('/k0')})
            except Unavailable as e:
                raise Failure(f'doctor reports health, but: {e}') from e
            found = {base64.b64decode(kv['key']).decode(): base64.b64decode(kv['value']).decode()
                     for kv in reply.get('kvs', [])}
            if found != self.record:
                raise Failure(f'{member.name} has {len(found.items() & self.record.items())} of '
                              f'{len(self.record)} keys, and {len(found)} in total')

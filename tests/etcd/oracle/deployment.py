"""The recommended deployment, on loopback.

Each node is a directory with the files of a kubeadm control plane node, a real
etcd member, and a daemon that discovers both.  All daemons copy to one
destination, named `offsite`.  Only the operator's directory has the age key,
and only the nodes have the signing key.
There is no API server, and etcd does not use TLS.

Tests in bats use it through ../deployment.bash.
"""
import json
import os
import shutil
import signal

import kubeadm
from servers import Cluster, Failure, Member, Process, encode, fetch, must_run, wait_for


def write_config(path, store, settings):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps({'destinations': [{'name': 'offsite', **store.settings}],
                                **settings}, indent=1))


class Operator:
    """The machine that survives: it has the age keys, and access to the destination."""

    def __init__(self, program, home, store):
        self.program, self.home, self.store = program, home, store
        self.config, self.identity = home / 'snapshotd.yml', home / 'backup.key'
        self.env, self.signers = None, []
        write_config(self.config, store, {'dir': str(home / 'none'), 'host_root': 'off'})
        self.identity.touch(0o600)
        self.add_age_key()

    def add_age_key(self):
        """Create the key that nodes are configured with from now on."""
        result = must_run('age-keygen')
        self.identity.write_bytes(self.identity.read_bytes() + result.stdout)
        self.recipient = result.stderr.split()[-1]

    def add_signing_key(self):
        """Return a new key.  The age key file names its signer, and the earlier ones."""
        path = self.home / 'signing.key'
        result = must_run(self.program, 'key', 'create', '--identity', self.identity,
                          '--signing-key-file', path)
        self.signers = result.stdout.decode().split()[-1].split(',')
        key = path.read_bytes()
        path.unlink()
        return key

    def run(self, *arguments, runner=must_run):
        return runner(self.program, *arguments, '--config', self.config,
                      env=self.env, cwd=self.home)

    def read(self, *arguments, **options):
        """Run a command that decrypts backups."""
        return self.run(*arguments, '--identity', self.identity, **options)

    def recover_keys(self, snapshot):
        parts = self.home / 'parts'
        self.read('snapshot', 'extract', f'offsite:{snapshot}', parts)
        keys = kubeadm.ClusterKeys.read(parts / 'node-files.tar')
        shutil.rmtree(parts)
        return keys


class NodeDaemon(Process):
    def __init__(self, log, command):
        super().__init__(log, command)
        log.touch()
        self.offset = log.stat().st_size

    def start(self, env=None):
        self.offset = self.log.stat().st_size
        super().start(env=env)

    def events(self, *names):
        """The log events with these names since the last start."""
        with open(self.log, 'rb') as log:
            log.seek(self.offset)
            events = [json.loads(line) for line in log if line.endswith(b'}\n')]
        return [event for event in events if event['event'] in names]

    def wait_for(self, what, probe):
        return wait_for(f'{what} on {self.log.stem}', lambda: self.running and probe())

    def status(self):
        started, = self.wait_for('the daemon', lambda: self.events('started'))
        return json.loads(fetch(int(started['listen'].split(':')[1]), '/healthz.json')[1])

    def wait_for_revision(self, revision):
        self.wait_for(f'revision {revision} in the change log',
                      lambda: self.status()['changes']['revision'] >= revision)

    def wait_for_snapshot(self, earlier=0):
        """Wait for more than `earlier` snapshots, and for the upload and pruning after them."""
        def copied():
            names = [event['event'] for event in self.events('snapshot', 'copied')]
            # The first upload begins when the daemon starts, before any snapshot.
            return (names.count('snapshot') > earlier and names.count('copied') > 1
                    and names[-1] == 'copied')
        self.wait_for('a snapshot and its upload', copied)

    def start_with_snapshot(self, env=None):
        self.start(env)
        if self.wait_for('the schedule', lambda: self.events('next'))[0]['reason'] == 'regular':
            self.wait_for('the change log', lambda: self.events('following'))
            self.child.send_signal(signal.SIGUSR1)
        self.wait_for_snapshot()

    def take_snapshot(self):
        earlier = len(self.events('snapshot'))
        self.child.send_signal(signal.SIGUSR1)
        self.wait_for_snapshot(earlier)

    def wait_for_exit(self):
        wait_for(f'the daemon on {self.log.stem} to exit', lambda: self.child.poll() is not None)
        status, self.child = self.child.returncode, None
        if status != 0:
            raise Failure(f'the daemon on {self.log.stem} exited with {status}')


class Node:
    def __init__(self, program, directory, name, ports):
        self.program, self.name, self.ports = program, name, ports
        self.peer_url = f'http://127.0.0.1:{ports[1]}'
        self.root = directory / name
        self.snapshots = self.root / 'opt/rke/etcd-snapshots'
        self.config = self.root / 'etc/lifeboat/snapshotd.yml'
        self.data_dir = self.root / 'var/lib/etcd'
        self.snapshots.mkdir(parents=True)
        self.data_dir.parent.mkdir(parents=True)
        self.member = None
        self.daemon = NodeDaemon(directory / f'{name}.jsonl',
                                 [program, 'daemon', 'run', '--config', self.config])

    def run(self, *arguments, env=None):
        return must_run(self.program, *arguments, '--config', self.config, env=env)

    def kill(self):
        self.daemon.kill()
        if self.member:
            self.member.kill()


class Deployment:
    """One node for each pair of `ports`.  `settings` are added to snapshotd.yml."""

    def __init__(self, operator, etcd_bin, directory, ports, settings=None, prefix='m'):
        self.operator, self.directory, self.settings = operator, directory, settings or {}
        self.etcd = Cluster(etcd_bin, directory, prefix, [])
        self.nodes = [Node(operator.program, directory, f'{prefix}{i // 2 + 1}', ports[i:i + 2])
                      for i in range(0, len(ports), 2)]
        self.keys = kubeadm.ClusterKeys.create(operator.add_signing_key())
        self.token = 'etcd-cluster'     # with the peer URLs, it determines the cluster ID

    def node(self, name):
        return next(node for node in self.nodes if node.name == name)

    def configure(self):
        """Write the node files and snapshotd.yml of every node."""
        for node in self.nodes:
            kubeadm.write_node_files(node.root, node.member, self.keys)
            write_config(node.config, self.operator.store, {
                'node': node.name, 'host_root': str(node.root), 'dir': str(node.snapshots),
                'recipients': [self.operator.recipient], 'signers': self.operator.signers,
                'signing_key_file': str(node.root / kubeadm.SIGNING_KEY),
                'listen': '127.0.0.1:0', 'log': {'format': 'json'},
                # The machine that runs the tests may be busy, and short of space.
                'timeouts': {'connect': '30s', 'call': '30s'}, 'reserve': '64MiB',
                **self.settings})

    # ---- etcd

    def prepare_members(self, nodes):
        peers = ','.join(f'{node.name}={node.peer_url}' for node in self.nodes)
        for node in nodes:
            node.member = Member(self.etcd.etcd_bin, self.directory, node.name, node.ports,
                                 peers, node.data_dir)
        self.etcd.members = [node.member for node in self.nodes]
        self.configure()

    def start_members(self, nodes, state='new', *options):
        # The strict check refuses member changes for five seconds after a start.
        # With a single thread, an idle member needs much less CPU time.
        for node in nodes:
            node.member.start('--initial-cluster-token', self.token,
                              '--initial-cluster-state', state, '--strict-reconfig-check=false',
                              '--heartbeat-interval=100', *options,
                              env={**os.environ, 'GOMAXPROCS': '1'})
        for node in nodes:
            self.etcd.catch_up(node.member)

    def start_empty(self):
        """Delete any data that etcd has, and start as a new Kubernetes cluster."""
        self.etcd.destroy()
        self.prepare_members(self.nodes)
        self.start_members(self.nodes)
        self.put(*kubeadm.kube_system())

    def restore(self, snapshot, *options):
        """Replace etcd's data and the cluster's keys with those in the destination."""
        self.etcd.destroy()
        self.keys = self.operator.recover_keys(snapshot)
        self.prepare_members(self.nodes)
        for member in self.etcd.members:
            self.operator.read('restore', 'data-dir', f'offsite:{snapshot}', *member.identity,
                               '--initial-cluster-token', self.token, *options)
        self.start_members(self.nodes)

    def reinstall(self, node, name=None):
        """Destroy a node with all its files, and return an empty one at its address."""
        node.kill()
        shutil.rmtree(node.root)
        new = Node(node.program, self.directory, name or node.name, node.ports)
        self.nodes[self.nodes.index(node)] = new
        return new

    def join(self, node):
        """Replace the member of a reinstalled node."""
        for member in self.etcd.call('cluster/member/list', {})['members']:
            if member['peerURLs'] == [node.peer_url]:
                self.etcd.call('cluster/member/remove', {'ID': member['ID']}, 'not found')
        self.etcd.call('cluster/member/add', {'peerURLs': [node.peer_url]}, 'exists')
        for other in self.nodes:
            if other is not node:
                self.etcd.catch_up(other.member)
        self.prepare_members([node])
        self.start_members([node], 'existing')

    # ---- Secrets

    def put(self, key, value):
        self.etcd.call('kv/put', {'key': encode(key), 'value': encode(value)})

    def read_secrets(self):
        """Decrypt every Secret in etcd with the keys on the nodes."""
        return {key: self.keys.decrypt(record.value)
                for key, record in self.etcd.read_all()[1].items()
                if key.startswith(kubeadm.SECRETS)}

    def put_secret(self, name, password):
        key, plaintext = kubeadm.secret(name, password)
        self.put(key, self.keys.encrypt(plaintext))

    def rotate_secrets_key(self):
        """Add a key, rewrite every Secret with it, and remove the old key."""
        self.keys.secrets_keys = [kubeadm.new_secrets_key(), *self.keys.secrets_keys]
        self.configure()
        for key, plaintext in self.read_secrets().items():
            self.put(key, self.keys.encrypt(plaintext))
        self.keys.secrets_keys = self.keys.secrets_keys[:1]
        self.configure()

    # ---- the daemons

    def start_daemons(self):
        for node in self.nodes:
            if node.member.running and not node.daemon.running:
                node.daemon.start_with_snapshot()

    def stop_daemons(self):
        """Let the daemons record every write, and upload it as they exit."""
        daemons = [node.daemon for node in self.nodes if node.daemon.running]
        header = self.etcd.call('kv/range', {'key': encode('none')})['header']
        for daemon in daemons:
            daemon.wait_for_revision(int(header['revision']))
            daemon.child.terminate()
        for daemon in daemons:
            daemon.wait_for_exit()

    def kill(self):
        for node in self.nodes:
            node.kill()

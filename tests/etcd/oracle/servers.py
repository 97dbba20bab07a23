"""The processes under test: etcd members and the snapshot daemon, on loopback."""
import base64
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import time

from model import Record

# Only a test that fails waits this long, so it can be generous.
DEADLINE_S = 90


class Failure(Exception):
    """The product, or etcd, does not behave as the oracle expects."""


class Unavailable(Exception):
    """A request failed; it may or may not have been applied."""


def wait_for(what, probe):
    """Call `probe` until it returns a true value, and return that."""
    deadline, error = time.monotonic() + DEADLINE_S, ''
    while time.monotonic() < deadline:
        try:
            if result := probe():
                return result
        except Unavailable as e:
            error = f': {e}'
        time.sleep(0.05)
    raise Failure(f'timed out waiting for {what}{error}')


def encode(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def fetch(port, path, body=None, timeout_s=15):
    """Send a GET, or a POST with `body`; return the status and the text."""
    connection = http.client.HTTPConnection('127.0.0.1', port, timeout=timeout_s)
    try:
        connection.request('GET' if body is None else 'POST', path, body)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as e:
        raise Unavailable(f'{path}: {e}') from e
    finally:
        connection.close()


def run_tool(*command, **options):
    result = subprocess.run([str(word) for word in command], capture_output=True,
                            timeout=DEADLINE_S, check=False, **options)
    result.stderr = result.stderr.decode(errors='replace')
    return result


def must_run(*command, **options):
    result = run_tool(*command, **options)
    if result.returncode != 0:
        raise Failure(f'{" ".join(result.args)}: exit code {result.returncode}\n'
                      f'{result.stderr}')
    return result


class Process:
    """A server that is signalled together with its children."""

    def __init__(self, log, command):
        self.log = log
        self.command = [str(word) for word in command]
        self.child = None
        self.paused = False

    def start(self, *arguments, env=None):
        with open(self.log, 'ab') as log:
            self.child = subprocess.Popen([*self.command, *arguments], stdout=log,
                                          stderr=log, env=env, process_group=0)

    def pause(self):
        os.killpg(self.child.pid, signal.SIGSTOP)
        self.paused = True

    def resume(self):
        os.killpg(self.child.pid, signal.SIGCONT)
        self.paused = False

    def kill(self):
        if self.child:
            os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()
        self.child, self.paused = None, False

    @property
    def running(self):
        if self.child and self.child.poll() is not None:
            status, self.child = self.child.returncode, None
            raise Failure(f'{self.command[0]} exited with {status}:\n'
                          f'{self.log.read_text()[-1500:]}')
        return self.child is not None and not self.paused


class Member(Process):
    def __init__(self, etcd_bin, directory, name, ports, peers, data_dir=None):
        self.name, self.port = name, ports[0]
        self.url = f'http://127.0.0.1:{ports[0]}'
        self.data_dir = data_dir or directory / name
        peer_url = f'http://127.0.0.1:{ports[1]}'
        # The options that etcd and all restore tools have in common.
        self.identity = ['--name', name, '--data-dir', self.data_dir,
                         '--initial-cluster', peers,
                         '--initial-advertise-peer-urls', peer_url]
        super().__init__(directory / f'{name}.log', [
            etcd_bin / 'etcd', *self.identity, '--logger', 'zap',
            '--listen-client-urls', self.url, '--advertise-client-urls', self.url,
            '--listen-peer-urls', peer_url, '--unsafe-no-fsync', '--pre-vote',
            '--heartbeat-interval', 50, '--election-timeout', 500])

    def call(self, path, request, accept=None):
        """Call the JSON gateway.  An error that contains `accept` is success."""
        status, text = fetch(self.port, '/v3/' + path, json.dumps(request))
        if status != 200 and not (accept and accept in text):
            raise Unavailable(f'{self.name}: {path}: {text[:200]}')
        return json.loads(text)


class Cluster:
    def __init__(self, etcd_bin, directory, prefix, ports):
        self.etcd_bin = etcd_bin
        named = {f'{prefix}{i // 2 + 1}': ports[i:i + 2]
                 for i in range(0, len(ports), 2)}
        peers = ','.join(f'{name}=http://127.0.0.1:{pair[1]}'
                         for name, pair in named.items())
        self.members = [Member(etcd_bin, directory, name, pair, peers)
                        for name, pair in named.items()]
        self.leader = None

    def start(self):
        for member in self.members:
            member.start()

    def destroy(self):
        self.leader = None
        for member in self.members:
            member.kill()
            if member.data_dir.exists():
                shutil.rmtree(member.data_dir)

    def find_leader(self):
        for member in self.members:
            if member.running:
                status = member.call('maintenance/status', {})
                if status.get('leader') == status['header']['member_id']:
                    return member
        raise Unavailable('there is no leader')

    def call(self, path, request, accept=None):
        """Send an idempotent request to the leader until it succeeds."""
        def attempt():
            if not (self.leader and self.leader.running):
                self.leader = self.find_leader()
            try:
                return self.leader.call(path, request, accept)
            except Unavailable:
                self.leader = None
                raise
        return wait_for(path, attempt)

    def catch_up(self, member):
        """Wait until a member has applied every acknowledged write."""
        self.call('kv/range', {'key': encode('none')})
        wait_for(member.name, lambda: member.running and
                 member.call('kv/range', {'key': encode('none')}))

    def read_all(self):
        """Return the revision, and the state in the model's form."""
        reply = self.call('kv/range', {'key': encode('\0'), 'range_end': encode('\0')})
        return int(reply['header']['revision']), {
            base64.b64decode(kv['key']).decode(): Record(
                base64.b64decode(kv.get('value', '')), int(kv['create_revision']),
                int(kv['mod_revision']), int(kv['version']), int(kv.get('lease', 0)))
            for kv in reply.get('kvs', [])}

    def granted_ttl(self, lease):
        return int(self.call('lease/timetolive', {'ID': lease}).get('grantedTTL', 0))


class Daemon(Process):
    def __init__(self, program, directory, cluster, port):
        self.program, self.port, self.cluster = program, port, cluster
        self.snapshots = directory / 'snapshots'
        self.snapshots.mkdir()
        super().__init__(directory / 'daemon.log', [
            program, 'run', '--dir', self.snapshots, '--node', 'n1', '--jitter', 0,
            '--endpoints', ','.join(m.url for m in cluster.members),
            '--listen', f'127.0.0.1:{port}'])

    def revision(self):
        """The last revision in the change log, as the daemon reports it."""
        if not self.running:
            raise Failure('the daemon is not running')
        found = re.search(r'^lifeboat_changes_revision (\d+)',
                          fetch(self.port, '/metrics')[1], re.M)
        return int(found[1]) if found else 0

    def followed_member(self):
        url = re.findall(r' following endpoint="?([^" ]+)', self.log.read_text())[-1]
        return next(m for m in self.cluster.members if m.url == url)

    def verified_snapshots(self):
        listed = must_run(self.program, 'list', '--dir', self.snapshots, '--json')
        return [s for s in json.loads(listed.stdout) if s['verdict'] == 'verified']

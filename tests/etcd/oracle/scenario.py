"""A random sequence of writes, faults and restores, checked against a model.

usage: scenario.py [--long] SEED BUILD_DIR ETCD_BIN WORK_DIR PORT...

It needs nine free ports.  A seed repeats the sequence, but not its timing.
"""
import argparse
import random
import signal
import sys
import time
from pathlib import Path

from compare import CLOCK_S, Comparison
from model import Checkpoint, Timeline
from servers import Cluster, Daemon, Failure, fetch, must_run, wait_for
from workload import Workload

BACKLOG_REQUESTS = 1300


class Scenario:
    def __init__(self, options):
        self.options = options
        self.rng = random.Random(options.seed)
        self.began = time.monotonic()
        etcd_bin, work, ports = options.etcd_bin, options.work, options.ports
        self.cluster = Cluster(etcd_bin, work, 'm', ports[:6])
        self.scratch = Cluster(etcd_bin, work, 'scratch', ports[6:8])
        self.daemon = Daemon(options.build / 'lifeboat-snapshotd', work,
                             self.cluster, ports[8])
        self.timelines = [Timeline()]
        self.workload = Workload(self.cluster, self.timelines, self.rng)
        self.compare = Comparison(options.build / 'lifeboat-restore',
                                  self.daemon.snapshots, self.timelines,
                                  self.workload.ttls, random.Random(options.seed))
        self.saved = []         # (file, timeline, revision) from etcdctl

    @property
    def timeline(self):
        return self.timelines[-1]

    def note(self, text):
        print(f'{time.monotonic() - self.began:6.1f} s  timeline {len(self.timelines)}, '
              f'revision {self.timeline.head}: {text}', flush=True)

    def wait_for_snapshot(self, what, probe):
        """Request a snapshot if needed: the daemon limits the rate of its own."""
        wait_for(f'revision {self.timeline.head} in the change log',
                 lambda: self.daemon.revision() == self.timeline.head)
        request_at = time.monotonic() + 1.5

        def probe_and_request():
            nonlocal request_at
            if not (result := probe()) and time.monotonic() > request_at:
                self.request_snapshot()
                request_at += 10
            return result
        return wait_for(what, probe_and_request)

    def checkpoint(self):
        """Write, then wait until the daemon has stored every revision."""
        timeline = self.timeline
        self.workload.write()
        self.wait_for_snapshot("the current data in 'latest'", self.compare.latest_is_current)
        time.sleep(2 * CLOCK_S)
        timeline.checkpoints.append(Checkpoint(timeline.head, time.time()))
        time.sleep(2 * CLOCK_S)

    def wait_for_lease_queries(self):
        """After a backlog, the daemon stores the changes first, and the TTLs later."""
        def counters():
            return [line for member in self.cluster.members
                    for line in fetch(member.port, '/metrics')[1].splitlines()
                    if 'LeaseTimeToLive' in line]

        def is_quiet():
            before = counters()
            time.sleep(2)
            return before and counters() == before
        wait_for('the last query for a TTL', is_quiet)

    def identify_timeline(self):
        """Wait for the first snapshot of a new timeline, and note its ID."""
        known = {t.name for t in self.timelines}
        new = self.wait_for_snapshot('a verified snapshot of a new timeline', lambda: {
            s['timeline'] for s in self.daemon.verified_snapshots()} - known)
        if len(new) > 1:
            raise Failure(f'timelines without a restore: {sorted(new)}')
        self.timeline.name = new.pop()
        self.note(f'the timeline is {self.timeline.name}')
        self.checkpoint()

    def restart_daemon(self, since):
        now = time.time()
        self.timeline.unobserved.update(
            (r, now) for r in range(since + 1, self.timeline.head + 1))
        self.daemon.start()

    # ---- maintenance

    def compact_stored(self):
        """Compact only what the daemon has stored, which permits no gap."""
        stored = self.timeline.stored
        revision = self.rng.choice([stored, self.rng.randint(self.timeline.first, stored)])
        self.note(f'compact at {revision}')
        self.workload.compact(revision)

    def compact_all(self):
        self.note('compact at the current revision')
        self.workload.compact(self.timeline.head)

    def defragment(self):
        member = self.rng.choice([m for m in self.cluster.members if m.running])
        self.note(f'defragment {member.name}')
        self.cluster.catch_up(member)
        wait_for('defragmentation', lambda: member.call('maintenance/defragment', {}) or True)

    def request_snapshot(self):
        self.note('request a snapshot')
        self.daemon.child.send_signal(signal.SIGUSR1)

    def save_with_etcdctl(self):
        member = self.rng.choice(self.cluster.members)
        file = self.options.work / f'saved-{len(self.saved)}.db'
        self.note(f'save {file.name} with etcdctl')
        self.cluster.catch_up(member)
        must_run(self.cluster.etcd_bin / 'etcdctl', '--endpoints', member.url,
                 '--dial-timeout', '60s', 'snapshot', 'save', file)
        self.saved.append((file, self.timeline, self.timeline.head))

    def maintain(self):
        for step in self.rng.sample([self.compact_stored, self.defragment,
                                     self.request_snapshot], 2):
            self.workload.write()
            step()

    # ---- faults

    def write_during_fault(self):
        self.workload.write()
        backlog = self.rng.random() if self.options.long else 1
        if backlog < 0.1:
            self.note(f'write a backlog of {BACKLOG_REQUESTS} requests')
            self.workload.write(BACKLOG_REQUESTS)
        elif backlog < 0.2:
            self.note('write a backlog of 6 MB')
            self.workload.write_large()
        if self.rng.random() < 0.5:
            self.compact_stored()
        self.timeline.unresumable |= self.timeline.erased & {self.timeline.stored}
        self.workload.write()

    def choose_member(self):
        other = self.rng.choice(self.cluster.members)
        return self.daemon.followed_member() if self.rng.random() < 0.7 else other

    def kill_member(self):
        member = self.choose_member()
        self.note(f'kill {member.name}')
        member.kill()
        self.write_during_fault()
        member.start()
        self.cluster.catch_up(member)

    def hang_member(self):
        member = self.choose_member()
        self.note(f'pause {member.name}')
        member.pause()
        self.write_during_fault()
        # The daemon takes several seconds to switch to another member.
        if self.options.long and self.rng.random() < 0.5:
            self.checkpoint()
        member.resume()
        self.cluster.catch_up(member)

    def kill_daemon(self, compact=False):
        self.note('kill the daemon')
        self.daemon.kill()
        since = self.timeline.head
        self.write_during_fault()
        if compact:
            self.compact_all()
            self.workload.write()
        self.restart_daemon(since)

    def outrun_daemon(self):
        self.kill_daemon(compact=True)

    def hang_daemon(self):
        self.note('pause the daemon')
        self.daemon.pause()
        self.write_during_fault()
        if self.rng.random() < 0.3:
            self.compact_all()
        self.daemon.resume()

    def inject(self, fault):
        self.maintain()
        before = self.timeline.head
        fault()
        self.checkpoint()
        if self.timeline.head - before > BACKLOG_REQUESTS // 2:
            self.wait_for_lease_queries()

    # ---- restores

    def choose_revision(self, timeline):
        """A revision that must be restorable, and is not the last stored one."""
        return self.rng.choice([r for r in timeline.own_revisions()
                                if timeline.must_have(r) and r < timeline.stored])

    def make_data_dirs(self, cluster, timeline, revision, *options):
        for member in cluster.members:
            must_run(self.compare.program, 'data-dir', self.compare.latest,
                     '--timeline', timeline.name, '--revision', revision,
                     *member.identity, *options)

    def restore_with_lifeboat(self):
        source = self.rng.choice(self.timelines)
        revision, bump = self.choose_revision(source), self.rng.choice([0, 0, 100000])
        token = self.rng.choice(['etcd-cluster', f'token-{len(self.timelines)}'])
        self.note(f'restore revision {revision} (+{bump}) of {source.name} '
                  f'with lifeboat-restore, token {token}')
        self.make_data_dirs(self.cluster, source, revision, '--initial-cluster-token', token,
                            *(['--bump-revision', bump, '--mark-compacted'] if bump else []))
        return source, revision, bump

    def restore_with_etcdutl(self):
        """The default token gives the cluster ID of the first timeline."""
        file, source, revision = self.rng.choice(self.saved)
        tool = self.cluster.etcd_bin / 'etcdutl'
        if not tool.exists():
            tool = tool.with_name('etcdctl')
        self.note(f'restore {file.name}, revision {revision} of {source.name}, '
                  f'with {tool.name}')
        for member in self.cluster.members:
            must_run(tool, 'snapshot', 'restore', file, *member.identity)
        return source, revision, 0

    def restore(self, method, daemon_down):
        self.workload.write()           # the daemon may not get to store these
        if daemon_down:
            self.note('kill the daemon')
            self.daemon.kill()
        self.cluster.destroy()
        source, revision, bump = method()
        abandoned = self.timeline.head
        self.timelines.append(Timeline(source, revision, bump))
        self.cluster.start()
        unknown = self.compare.restored_cluster(self.cluster, source, revision, bump)
        self.workload.compacted = 0
        self.workload.leases = sorted({r.lease for r in self.timeline.state.values()} - {0})
        for lease in sorted(unknown):
            self.workload.revoke(lease)
        if daemon_down:
            # Pass the abandoned revision, so that it does not appear to go back.
            self.workload.write(min(max(abandoned - self.timeline.head, 0), 400) * 3 // 2 + 5)
            self.restart_daemon(self.timeline.first)
        self.timeline.start_seen = self.timeline.head == self.timeline.first
        self.identify_timeline()

    # ---- the whole run

    def live_through(self, faults):
        self.workload.write()
        self.save_with_etcdctl()
        for fault in faults:
            self.inject(fault)

    def run(self):
        faults = [self.kill_member, self.hang_member, self.kill_daemon,
                  self.outrun_daemon, self.hang_daemon]
        restores = [(method, daemon_down) for daemon_down in (True, False)
                    for method in (self.restore_with_etcdutl, self.restore_with_lifeboat)]
        if self.options.long:
            faults, restores = faults * 7, self.rng.sample(restores * 2, 8)
        else:
            restores = [restores[0], restores[3]]
        self.rng.shuffle(faults)
        periods = len(restores) + 1

        self.cluster.start()
        # These keys stay, so that no restore looks like a loss of all data.
        self.workload.transact([('put', f'/fixed/{n:02}', b'x', 0) for n in range(60)])
        self.daemon.start()
        self.identify_timeline()
        self.live_through(faults[::periods])
        for number, (method, daemon_down) in enumerate(restores, 1):
            self.restore(method, daemon_down)
            self.live_through(faults[number::periods])
        self.note('compare with the model')
        self.check_result()
        self.note(', '.join(f'{n} {what}' for what, n in self.compare.counts.items()))

    def check_result(self):
        self.daemon.kill()
        self.cluster.destroy()
        names = {s['timeline'] for s in self.daemon.verified_snapshots()}
        if names != {t.name for t in self.timelines}:
            raise Failure(f'{len(self.timelines)} timelines expected, but found {sorted(names)}')
        self.compare.everything(100 if self.options.long else 12)
        for timeline in self.timelines * (3 if self.options.long else 1):
            revision = self.choose_revision(timeline)
            self.make_data_dirs(self.scratch, timeline, revision)
            self.scratch.start()
            self.compare.restored_cluster(self.scratch, timeline, revision)
            self.scratch.destroy()

    def stop(self):
        for process in [self.daemon, *self.cluster.members, *self.scratch.members]:
            process.kill()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--long', action='store_true')
    parser.add_argument('seed', type=int)
    for name in 'build', 'etcd_bin', 'work':
        parser.add_argument(name, type=Path)
    parser.add_argument('ports', type=int, nargs=9)
    scenario = Scenario(parser.parse_args())
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit('interrupted'))
    try:
        scenario.run()
    except Failure as failure:
        if scenario.daemon.log.exists():
            print(*scenario.daemon.log.read_text().splitlines()[-25:], sep='\n')
        print(failure)
        sys.exit(f'ORACLE_SEED={scenario.options.seed}: {str(failure).splitlines()[0]}')
    finally:
        scenario.stop()


if __name__ == '__main__':
    main()

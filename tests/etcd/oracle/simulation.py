"""A seeded disaster simulation of the deployment in deployment.py.

usage: simulation.py [--minio PROGRAM] SEED LIFEBOAT ETCD_BIN LIBFAKETIME WORK_DIR PORT...

Time passes in rounds of twelve hours.  In each round, the daemons start, take a
snapshot, prune, record some writes and exit.  Between the rounds, the events of
disasters.py happen.  In the end, all nodes are destroyed, and the cluster is
recovered from the destination.  invariants.py says what must hold meanwhile.

It needs eleven free ports.  A seed repeats the sequence, but not its timing.  The
files of a seed that fails stay in WORK_DIR.
"""
import argparse
import random
import shutil
import signal
import sys
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

from deployment import Operator
from disasters import EVENTS, reinstall_all
from invariants import GRACE_ROUNDS, INVARIANTS
from promises import INTERVAL_H, Policy, readable_sizes
from servers import Failure
from simulated_site import Site
from simulated_time import DAY, EPOCH, HOUR, Clock, TimeProxy
from stores import CachedMinio, Directory, Link, Prefix

# No limit is a multiple of the interval, so that timing never decides.  As the
# manual demands, the snapshots cover the window.
POLICIES = [
    Policy(age_h=30, count=0, daily=0, at_least=2, window_h=18),
    Policy(age_h=0, count=3, daily=0, at_least=1, window_h=18),
    Policy(age_h=6, count=0, daily=0, at_least=3, window_h=6),
    Policy(age_h=18, count=0, daily=3, at_least=1, window_h=6),
    Policy(age_h=42, count=2, daily=0, at_least=3, window_h=30),
]
NEIGHBOUR_POLICY = Policy(age_h=0, count=2, daily=0, at_least=1, window_h=1)

# MinIO doubles the CPU time, so the other seeds use a directory.
MINIO_EVERY = 7
# simulation.bats runs these in every check, so they are kept short.
DEFAULT_SEEDS = 2, 3, 4


class Simulation:
    def __init__(self, options, cleanup):
        self.options, self.seed = options, options.seed
        self.work = options.work / f'seed-{self.seed}'
        self.rng = self.generator('start')
        self.clock = Clock(options.libfaketime)
        self.now = EPOCH + HOUR         # the start of the current round
        self.link = None                # in front of MinIO
        self.store = self.open_store(cleanup)
        self.operator = Operator(options.lifeboat, self.work / 'operator', self.store)
        self.site = Site(self, 'm', options.ports[:6], POLICIES[self.seed % len(POLICIES)])
        self.neighbour = Site(self, 'other', options.ports[6:8], NEIGHBOUR_POLICY)
        cleanup.callback(self.site.kill)
        cleanup.callback(self.neighbour.kill)
        self.sites = [self.site]        # those that take part in the rounds
        self.ongoing = {}               # event -> rounds until it continues
        self.dying = None               # the node that dies in the next round
        self.deleted = []               # the files that the last step deleted
        self.forged = {}                # name of a second writer's file -> its round
        self.replaced = []              # the names of real files that it has overwritten
        self.cloned = None              # the node that this writer imitated last
        self.names = len(self.site.nodes)
        self.notes, self.counts = [], Counter()

    def open_store(self, cleanup):
        if not self.options.minio or self.seed % MINIO_EVERY != 1:
            return Directory(self.work / 'offsite')
        minio = CachedMinio(self.options.minio, self.work / 'minio', self.options.ports[8])
        cleanup.callback(minio.kill)
        minio.start()
        proxy = TimeProxy(minio, self.clock)
        cleanup.callback(proxy.close)
        self.link = Link(self.work, proxy.server_port)
        cleanup.callback(self.link.kill)
        self.link.start()
        return Prefix(minio, 'prod', self.link.port)

    def generator(self, purpose):
        """Separate generators keep a difference in timing from changing all later choices."""
        return random.Random(f'{self.seed} {purpose}')

    def new_name(self):
        self.names += 1
        return f'm{self.names}'

    def note(self, text):
        self.notes.append(f'{time.strftime("%m-%d %H:%M", time.gmtime(self.now))}  {text}')

    def check(self, when, site):
        for invariant in INVARIANTS[when]:
            invariant(self, site)

    # ---- rounds

    def stamp_files(self):
        if isinstance(self.store, Directory):
            self.clock.stamp(self.store.path)

    def skip_to(self, seconds):
        self.stamp_files()
        self.clock.skip_to(seconds)
        self.operator.env = self.clock.env()

    def observe(self, site, actor):
        self.stamp_files()
        objects = self.store.list()
        sizes = readable_sizes(objects)
        site.record_files()
        files = [*self.site.files.values(), *self.neighbour.files.values()]
        self.deleted = [file for file in files if sizes[file.name] < file.size]
        for file in files:
            if sizes[file.name] > file.size or file.name in objects and not file.whole:
                file.uploaded = self.now
            file.size, file.whole = sizes[file.name], file.name in objects
        if pruned := [file for file in self.deleted if not file.tampered]:
            self.note(f'    {actor} deleted ' + ' '.join(file.name for file in pruned))
            self.counts.update('snapshots pruned' if file.is_snapshot else 'logs pruned'
                               for file in pruned)
        self.check('step', site)

    def run_daemons(self, site):
        nodes = site.live_nodes
        self.generator(f'order at {self.now}').shuffle(nodes)
        for node in nodes:
            site.workload.write(2)
            node.daemon.start_with_snapshot(site.env(node))
            self.observe(site, node.name)
            site.last_started = node
        site.workload.write(4)
        self.check('reconciled', site)
        if self.dying in nodes:
            self.note(f'{self.dying.name} dies')
            self.dying.kill()
            site.workload.write(2)
        site.end_round()
        self.observe(site, 'a daemon')
        for timeline in site.timelines[:-1]:
            timeline.replaced = True
        self.check('round', site)

    def round(self):
        self.now += INTERVAL_H * HOUR
        self.skip_to(self.now)
        for site in self.sites:
            self.run_daemons(site)
        self.dying = None
        self.rng = self.generator(f'events at {self.now}')
        for event in list(self.ongoing):
            self.ongoing[event] -= 1
            if self.ongoing[event] == 0:
                del self.ongoing[event]
                self.advance(event)

    def advance(self, event):
        if event and (rounds := next(event, None)):
            self.ongoing[event] = rounds

    # ---- recovery

    def recovery_points(self):
        """The points of the last timeline that had the data, which must include its end."""
        timeline = [t for t in self.site.timelines if not t.empty][-1]
        points = [point for point in self.site.recovery_points() if point[0].timeline is timeline]
        if not points or points[-1][1] != timeline.stored:
            raise Failure(f'the destination lacks the files for revision {timeline.stored}')
        return points

    def recover(self):
        reinstall_all(self)
        self.neighbour.reinstall(self.neighbour.nodes[0])
        for site in self.site, self.neighbour:
            self.check('recovery', site)
        snapshot, revision = self.recovery_points()[-1]
        self.note(f'recover revision {revision} from {snapshot.name}')
        self.site.token = 'recovered'
        self.site.restore_to(snapshot, revision, 1000000000)
        self.round()

    def run(self):
        extra = 0 if self.seed in DEFAULT_SEEDS else 2
        events = EVENTS[self.seed % len(EVENTS)] + self.rng.sample(sum(EVENTS, []), extra)
        self.rng.shuffle(events)
        self.note(f'{self.site.policy}, {self.store.settings["url"]}')
        self.site.create()
        self.round()
        for event in events:
            self.round()
            self.advance(event(self))
        quiet = 0
        while self.ongoing or quiet < GRACE_ROUNDS + 3:
            self.round()
            quiet += 1
        self.recover()
        if self.link:
            self.counts['network faults'] = self.link.faults
            if not self.link.faults:
                raise Failure('the link had no fault')

    def report(self):
        for node in self.site.nodes:
            print(f'{node.name}:', *node.daemon.log.read_text().splitlines()[-8:], sep='\n')
        print(*self.notes, sep='\n')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('seed', type=int)
    for name in '--minio', 'lifeboat', 'etcd_bin', 'libfaketime', 'work':
        parser.add_argument(name, type=Path)
    parser.add_argument('ports', type=int, nargs=11)
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit('interrupted'))
    with ExitStack() as cleanup:
        sim = Simulation(parser.parse_args(), cleanup)
        try:
            sim.run()
        except Failure as failure:
            sim.report()
            print(failure, flush=True)
            sys.exit(f'SIMULATION_SEEDS={sim.seed}: {str(failure).splitlines()[0]}')
    shutil.rmtree(sim.work)
    print(f'seed {sim.seed}: {(sim.now - EPOCH) // DAY} days',
          *(f'{n} {what}' for what, n in sim.counts.items()), sep=', ')


if __name__ == '__main__':
    main()

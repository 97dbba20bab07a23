"""Damage random histories of a real etcd, and check the properties of `lifeboat rescue`.

    rescue_trials.py SEED,... TRIALS LIFEBOAT ETCD_BIN DIR PORT...

Each seed gives one history, and TRIALS sets of sources from it.  Seven ports are needed.
rescue_judge.py has the properties of a single rescue.
"""
import collections
import pathlib
import random
import sys

from rescue_damage import damage_randomly
from rescue_history import CHANGES, DEFAULT_TOKEN, MEMBER, SEGMENT_BYTES, SNAPSHOT, Recorder
from rescue_judge import Judge, Violation
from rescue_workload import MixedWorkload
from servers import Failure

KEPT_PER_PROPERTY = 2


# ---- histories

def run_period(rng, recorder, with_random_txns):
    """Write and compact, and take backups and copies on the way."""
    workload = MixedWorkload(rng, recorder.cluster)
    def write():
        for _ in range(rng.randint(2, 5)):
            for _ in range(8):
                workload.write_one(with_random_txns)
            recorder.sync()
    def compact():
        timeline = recorder.timeline
        recorder.compact(max(timeline.first, timeline.head - rng.choice([0, 3, 10, 25])))
    steps = [recorder.snapshot, recorder.copy_members,
             *[compact] * rng.choice([0, 1, 2, 2, 3])]
    rng.shuffle(steps)
    if rng.random() < 0.7:
        first = rng.randrange(len(steps))
        steps.insert(rng.randint(first + 1, len(steps)), recorder.stop_daemon)
        steps.insert(first, recorder.start_daemon)
    for step in steps:
        write()
        step()
    write()


def record_history(seed, lifeboat, etcd_bin, directory, ports):
    """Return the sources, and a description of the events."""
    # The choice of events does not depend on how many numbers the workload draws.
    plan, rng = random.Random(f'{seed} events'), random.Random(f'{seed} workload')
    count, with_random_txns = plan.choice([1, 3, 3]), plan.random() < 0.6
    with Recorder(lifeboat, etcd_bin, directory, ports, count) as recorder:
        def period():
            run_period(rng, recorder, with_random_txns)
        recorder.start()
        period()
        for _ in range(plan.choice([0, 1, 1, 2, 2, 3])):
            recorder.stop()
            running = recorder.cluster.members
            if plan.random() < (0.5 if len(running) > 1 else 0.15):
                splits = len(running) == 3 and plan.random() < 0.5
                recorder.force_new_cluster(rng.choice(running), period if splits else None)
            else:
                recorder.restore(
                    rng.choice([s for s in recorder.sources if s.kind == SNAPSHOT]),
                    with_etcdutl=plan.random() < 0.6, bump=plan.choice([0, 0, 0, 20, 100000]),
                    token=plan.choice([DEFAULT_TOKEN, DEFAULT_TOKEN, f'new{len(recorder.events)}']),
                    missed_by=recorder.members[-1] if count == 3 and plan.random() < 0.4 else None)
            period()
        recorder.stop()
        return recorder.sources, recorder.events


# ---- trials

def choose_sources(rng, recorded):
    """Return the members that have failed, and the sources that are added one at a time."""
    members = [source for source in recorded if source.kind == MEMBER]
    last = members[-1] if rng.random() < 0.5 else rng.choice(members)
    failed = [s for s in members if (s.timeline, s.revision) == (last.timeline, last.revision)]
    failed = rng.sample(failed, rng.randint(1, len(failed)))
    others = [source for source in recorded if source not in failed]
    if rng.random() < 0.6:
        others = [source for source in others if last.timeline.contains(source)]
    # There are many more copies of members than backups.
    added = []
    for kind in rng.choices([MEMBER, SNAPSHOT, CHANGES], k=rng.randint(0, 3)):
        if candidates := [s for s in others if s.kind == kind and s not in added]:
            added.append(rng.choice(candidates))
    is_damaged, purge = rng.random() < 0.8, rng.random() < 0.8
    def prepare(source, chance):
        if source.kind != MEMBER:
            return source
        if purge and source.purge_points:
            source = source.purged(rng.choice(source.purge_points))
        if rng.random() < 0.1:
            source = source.but(wal_size=SEGMENT_BYTES)
        return damage_randomly(rng, source) if is_damaged and rng.random() < chance else source
    return [prepare(s, 0.9) for s in failed], [prepare(s, 0.15) for s in added]


def outcome(result, names):
    """Return what must not depend on the arguments, with `names` translated."""
    report = result.report or {}
    return (result.code, *map(report.get, ('verdict', 'revision', 'hashKv', 'end')),
            sorted(sorted(names[name] for name in history['sources'])
                   for history in report.get('histories', [])))


def check_order_and_names(rng, judge, sources, result):
    def rename(source):
        suffix = next((s for s in ('.db', '.tar.zst', '.changes') if source.name.endswith(s)), '')
        return source.but(name=f"{rng.getrandbits(32):x}{rng.choice(['', ' a', chr(39)])}{suffix}")
    order = sources[::-1] if rng.random() < 0.5 else rng.sample(sources, len(sources))
    renamed = [rename(source) for source in order]
    again = judge.run(renamed)
    first = outcome(result, {source.name: source.name for source in sources})
    second = outcome(again, {new.name: old.name for new, old in zip(renamed, order)})
    if first != second:
        raise Violation('the order or the names matter',
                        f'{first} with {[source.name for source in sources]}, but {second} '
                        f'with {[source.name for source in order]} under other names')
    for history in (again.report or {}).get('histories', []):
        if history['command'] and judge.run_line(history['command'])[0].returncode not in (0, 3):
            raise Violation('a printed command fails', history)


def check_doubtful_keys(judge, sources, result):
    """--include-doubtful lists each key that it adds or changes."""
    more = judge.run(sources, '--include-doubtful')
    if more.state is None or more.code != 3:
        raise Violation('--include-doubtful fails', more._replace(state=None))
    changed = {key for key in {*more.state, *result.state}
               if more.state.get(key) != result.state.get(key)}
    # The report escapes other names, which only a flipped bit can produce.
    unlisted = {key for key in changed if key.isascii() and key.isprintable()} - \
        set(more.report['doubtfulKeys'])
    if unlisted or (changed and more.report['verdict'] != 'uncertain'):
        raise Violation('a doubtful key is not declared', f'{sorted(unlisted)[:3]}: {more.report}')


def run_trial(rng, judge, recorded):
    sources, added = choose_sources(rng, recorded)
    judge.clear()
    result = judge.check(sources)
    for source in added:
        sources.insert(rng.randint(0, len(sources)), source)
        result = judge.check(sources)
    check_order_and_names(rng, judge, sources, result)
    if result.report and result.report.get('verdict') == 'keys missing':
        check_doubtful_keys(judge, sources, result)


def run_trials(seed, count, judge, history, violations):
    recorded, events = history
    for trial in range(count):
        try:
            run_trial(random.Random(f'{seed} {trial}'), judge, recorded)
        except Violation as violation:
            violations[violation.name] += 1
            if violations[violation.name] <= KEPT_PER_PROPERTY:
                print(f'seed {seed}, trial {trial}: {violation}\n  {judge.keep(events)}',
                      flush=True)
        judge.counts['trials'] += 1


def main(seeds, count, *arguments):
    lifeboat, etcd_bin, work = map(pathlib.Path, arguments[:3])
    judge, violations = Judge(lifeboat, work / 'trial'), collections.Counter()
    for seed in map(int, seeds.split(',')):
        try:
            history = record_history(seed, lifeboat, etcd_bin, work / 'cluster',
                                     [int(port) for port in arguments[3:]])
        except Failure as failure:
            sys.exit(f'seed {seed}: cannot record the history: {failure}')
        run_trials(seed, int(count), judge, history, violations)
    print(dict(judge.counts))
    if violations:
        sys.exit(f'violated properties: {dict(violations)}')


if __name__ == '__main__':
    main(*sys.argv[1:])

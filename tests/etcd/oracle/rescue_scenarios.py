"""Rescue the sources of particular disasters, and check the exact outcome.

    rescue_scenarios.py MEMBERS LIFEBOAT ETCD_BIN DIR PORT...

MEMBERS is 1 or 3, and selects the history that the scenarios share.  Seven ports are needed.
Every rescue must also have the properties in rescue_judge.py.
"""
import pathlib
import sys

from rescue_history import Recorder
from rescue_judge import Judge
from rescue_single import SINGLE, record_single
from rescue_three import THREE, record_three
from servers import Failure

HISTORIES = {'1': (record_single, SINGLE), '3': (record_three, THREE)}


def run_scenario(scenario, judge, history):
    judge.clear()
    judge.counts.clear()
    scenario(judge, history)
    if judge.counts['undetectable damage'] or judge.counts['undetectable end']:
        raise Failure('the result is wrong, although the sources show the damage')


def run_scenarios(scenarios, judge, history, events):
    """Return the number of failures."""
    failures = 0
    for scenario in scenarios:
        try:
            run_scenario(scenario, judge, history)
            print(f'passed: {scenario.__name__}', flush=True)
        except Failure as failure:
            failures += 1
            print(f'FAILED: {scenario.__name__}: {failure}\n  {judge.keep(events)}', flush=True)
    return failures


def main(count, *arguments):
    lifeboat, etcd_bin, work = map(pathlib.Path, arguments[:3])
    record, scenarios = HISTORIES[count]
    with Recorder(lifeboat, etcd_bin, work / 'cluster', [int(port) for port in arguments[3:]],
                  int(count)) as recorder:
        history = record(recorder)
    if failures := run_scenarios(scenarios, Judge(lifeboat, work / 'trial'), history,
                                 recorder.events):
        sys.exit(f'{failures} of {len(scenarios)} scenarios failed')


if __name__ == '__main__':
    main(*sys.argv[1:])

"""Rescue the recorded files of tests/data/rescue, and compare the answers with the stored ones.

    rescue_frozen.py LIFEBOAT TRIALS FILE...

Each random history gets TRIALS trials.  rescue_judge.py checks all trials and scenarios, also
those without a stored answer.  With RESCUE_WRITE=1, the answers are stored instead.
"""
import functools
import os
import pathlib
import random
import shlex
import sys
import tempfile
import types
import zlib

import rescue_archive
from bolt_file import root_page, walk
from rescue_judge import Judge
from rescue_scenarios import HISTORIES, run_scenario
from rescue_trials import run_trial
from servers import Failure


def digest(db):
    """Return a checksum of all buckets.  A small bucket is stored within its entry."""
    def entries(page):
        return [item for item in walk(db, page) if item[1] is not None]
    crc = 0
    for name, bucket in entries(root_page(db)):
        page = int.from_bytes(bucket[:8], 'little')
        for key, value in entries(page) if page else [(name, bucket)]:
            crc = zlib.crc32(key + value, crc)
    return f'{crc:08x}'


class AnswerJudge(Judge):
    """Also notes the answer of each rescue since clear()."""

    def clear(self):
        super().clear()
        self.answers, self.results = [], {}

    def run_line(self, line):
        """The checks of one case often repeat a command on the same files."""
        key = line, *map(self.placed.get, shlex.split(line))
        if key not in self.results:
            self.results[key] = super().run_line(line), self.output
        else:
            self.commands.append(line)
        result, self.output = self.results[key]
        return result

    def run(self, sources, *options):
        result = super().run(sources, *options)
        report = result.report or {}
        if 'verdict' in report:
            answer = (f'{"end lost" if report["lostOnlyEnd"] else report["verdict"]} '
                      f'{report["revision"]}{"+" * (report["end"] != "known")} '
                      f'{digest(self.output)}')
        elif report:
            answer = 'histories ' + ' '.join(str(h['revision']) for h in report['histories'])
        else:
            answer = f'exit {result.code}'
        self.answers.append(answer)
        return result


def run_call(judge, arguments, files):
    judge.clear()
    for name, data, size in files:
        path = judge.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
        os.truncate(path, size)
    judge.run([], *arguments)


def load_cases(path, judge, trials):
    """Return a function for each case by its name, and the events of the history."""
    (kind, number, *_), content = path.name.split('-'), rescue_archive.load(path)
    if kind == 'trials':
        return {str(n): functools.partial(run_trial, random.Random(f'{number} {n}'), judge,
                                          content[0]) for n in range(trials)}, content[1]
    if kind == 'scenarios':
        history = types.SimpleNamespace(**content[0])
        return {scenario.__name__: functools.partial(run_scenario, scenario, judge, history)
                for scenario in HISTORIES[number][1]}, content[1]
    return {' '.join([str(n), *call[0]]): functools.partial(run_call, judge, *call)
            for n, call in enumerate(content)}, []


def run_file(path, judge, trials):
    """Return the number of failures."""
    answer_file = path.with_name(path.name.replace('.tar.xz', '.txt'))
    writes, failures = os.environ.get('RESCUE_WRITE'), 0
    stored = {} if writes else dict(
        line.split(': ') for line in answer_file.read_text().splitlines())
    cases, events = load_cases(path, judge, trials)
    for name, run in cases.items():
        try:
            run()
            answers = ', '.join(judge.answers)
            if stored.setdefault(name, answers) != answers:
                raise Failure(f'expected "{stored[name]}", but got "{answers}"')
        except Failure as failure:
            failures += 1
            print(f'FAILED: {path.name}, {name}: {failure}\n  {judge.keep(events)}')
    if writes:
        answer_file.write_text(''.join(f'{name}: {text}\n' for name, text in stored.items()))
    print(f'{path.name}: {len(cases) - failures} of {len(cases)} passed', flush=True)
    return failures


def main(lifeboat, trials, *files):
    with tempfile.TemporaryDirectory() as work:
        judge = AnswerJudge(pathlib.Path(lifeboat).absolute(), pathlib.Path(work) / 'trial')
        if failures := sum(run_file(pathlib.Path(file), judge, int(trials)) for file in files):
            sys.exit(f'{failures} cases failed')


if __name__ == '__main__':
    main(*sys.argv[1:])

"""Seeded accidents on a busy cluster, and a judge of how `undelete` undoes them.

In each round, several teams share half an hour.  Each team has one accident in
the last ten minutes, and up to two deliberate deletions in the same namespace.
CI and controllers delete objects throughout.  Then each team runs `undelete`.

Exit code 0 must mean that all objects of the accident are as they were, and that
no other object of the test was created.  A refusal must create nothing, and the
ID from --list must then succeed.

The cases that the manual calls indistinguishable are not staged: a deliberate
deletion is at least four minutes from the team's accident, and only single
objects are deleted on purpose after it.
"""
import argparse
import json
import random
import sys
from collections import Counter

import units
from cluster import Cluster, Failure, wait_for

STEP_S, STEPS, ACCIDENT_STEPS = 120, 15, 5
TEAMS_PER_ROUND = 20
AGE_S = 3 * 3600        # of a team's objects when its round begins
ACCIDENTS = [units.Namespace, units.Teardown, units.Release, units.Application,
             units.Definition, units.Owner, units.Manifest, units.Single]
SMALL = [units.Single, units.Single, units.RunningJob]
LARGE = [units.Release, units.Owner, units.Manifest]
REFUSED = 4


def essence(cluster, ref):
    """Return what `undelete` must preserve.  An owner must have its current UID."""
    if not (found := cluster.get(ref)):
        return None
    metadata = found.pop('metadata')
    found.pop('status', None)
    owners = []
    for owner in metadata.get('ownerReferences', []):
        live = cluster.get(ref._replace(version=owner['apiVersion'], kind=owner['kind'],
                                        name=owner['name']))
        owners.append((owner['name'], live and live['metadata']['uid'] == owner['uid']))
    return found, metadata.get('labels'), metadata.get('deletionTimestamp'), owners


class Team:
    def __init__(self, cluster, kind, rng):
        self.cluster, self.rng = cluster, rng
        self.namespace = units.new_namespace(cluster, 'team-')
        self.accident, self.certificate = self.new(kind), self.new(units.Certificate)
        self.step = STEPS - rng.randint(1, ACCIDENT_STEPS)
        self.loses_all = issubclass(kind, units.Namespace)
        if self.loses_all:
            self.accident.objects += self.certificate.objects
        steps = [s for s in range(self.step if self.loses_all else STEPS) if abs(s - self.step) > 1]
        self.deletions = {s: self.new(rng.choice(SMALL if s > self.step else 2 * SMALL + LARGE))
                          for s in rng.sample(steps, rng.randint(0, 2))}
        self.deletions[self.step] = self.accident
        self.is_noisy = rng.random() < 0.3
        self.before = {ref: essence(cluster, ref) for ref in self.accident.objects}
        self.revisions = None

    def new(self, kind):
        return kind(self.cluster, self.namespace, self.rng)

    def work(self, step):
        """Return the units whose deletion has begun."""
        deleted = []
        if self.is_noisy and not (self.loses_all and step >= self.step):
            self.certificate.renew()
            deleted.append(self.new(units.Runner))
            deleted[-1].delete()
        if unit := self.deletions.get(step):
            first = self.cluster.revision() + 1
            unit.delete()
            deleted.append(unit)
            if unit is self.accident:
                self.revisions = first, self.cluster.revision()
        return deleted

    def undelete(self, *arguments):
        result = self.cluster.lifeboat('undelete', *arguments, '-i', 'key',
                                       '--encryption-config', 'keys.yml')
        self.transcript += (f'$ lifeboat undelete {" ".join(arguments)}\n{result.stderr}'
                            f'{result.stdout}exit code {result.returncode}\n')
        return result

    def listed_id(self):
        """The user knows when the accident happened."""
        listed = json.loads(self.undelete('--list', '--json', '-n', self.namespace).stdout)
        first, last = self.revisions
        rows = [row for row in listed['bursts']
                if row['fromRevision'] <= last and first <= row['toRevision']]
        if len(rows) != 1:
            raise Failure(f'--list has {len(rows)} rows for the revisions {first} to {last}')
        return rows[0]['id']

    def recover(self):
        """Return whether the user had to choose."""
        self.transcript = ''
        start = self.cluster.revision()
        command = *self.accident.selection(), '--apply', '--yes'
        status = self.undelete(*command).returncode
        if chose := status == REFUSED:
            if created := self.cluster.created_after(start):
                raise Failure(f'a refusal created {created}')
            status = self.undelete('--accident', self.listed_id(), '--apply', '--yes').returncode
        if status != 0:
            raise Failure('the accident cannot be undone')
        for ref, before in self.before.items():
            if (now := essence(self.cluster, ref)) != before:
                raise Failure(f'{ref.path} is\n{now}\ninstead of\n{before}')
        # A repeated command must not continue with another deletion.
        if len(self.deletions) > 1:
            self.undelete(*command)
        if extra := self.cluster.created_after(start) - {ref.name for ref in self.before}:
            raise Failure(f'these came back, but are not part of the accident: {extra}')
        if isinstance(self.accident, units.Release):
            self.accident.deploy('upgrade')
        return chose


def pass_time(cluster, teams, rng):
    previews = []
    cluster.advance(AGE_S)
    for step in range(STEPS):
        deleted = [unit for team in teams for unit in team.work(step)]
        previews.append(units.Preview(cluster, None, rng))
        if len(previews) > 2:
            previews.pop(0).delete()
        for ref in (ref for unit in deleted for ref in unit.objects):
            wait_for(f'the deletion of {ref.path}', lambda ref=ref: not cluster.get(ref))
        cluster.advance(STEP_S)


def judge(team):
    try:
        return 'needed a choice' if team.recover() else 'undone at once'
    except Failure as failure:
        story = ', '.join(f'minute {step * STEP_S // 60}: {type(unit).__name__}' +
                          (' by accident' if unit is team.accident else '')
                          for step, unit in sorted(team.deletions.items()))
        print(f'{team.transcript}WRONG in {team.namespace} ({story}): {failure}\n', flush=True)
        return 'wrong'


def main():
    parser = argparse.ArgumentParser()
    for name in 'seed', 'count':
        parser.add_argument(name, type=int)
    for name in 'api', 'ca', 'etcd', 'helm', 'destination':
        parser.add_argument(name)
    options = parser.parse_args()
    cluster, rng, results = Cluster(options), random.Random(options.seed), Counter()
    units.define(cluster, 'Database')
    units.define(cluster, 'Certificate')
    units.define(cluster, 'Application', 'argoproj.io', 'v1alpha1')
    for first in range(0, options.count, TEAMS_PER_ROUND):
        teams = [Team(cluster, ACCIDENTS[n % len(ACCIDENTS)], rng)
                 for n in range(options.count)[first:first + TEAMS_PER_ROUND]]
        pass_time(cluster, teams, rng)
        results.update(map(judge, teams))
        print(f'seed {options.seed}:', ', '.join(f'{n} {what}' for what, n in results.items()),
              flush=True)
    if results['wrong'] or results['undone at once'] < 0.9 * options.count:
        sys.exit('none may be wrong, and 90% must be undone at once')


if __name__ == '__main__':
    main()

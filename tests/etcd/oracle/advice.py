"""Stage failures on real etcd, follow the advice of `doctor` literally until it reports health,
and compare the data with the acknowledged writes.

    advice.py LIFEBOAT ETCD_BIN OLDER_ETCD_BIN DIR PORT,... STAGING...

A STAGING is the name of a function in advice_stagings.py, or "unprivileged" for all that need
neither root nor another release.
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import time

import advice_stagings
from advice_site import Site, is_alive
from servers import DEADLINE_S, Failure, run_tool, wait_for

ROUNDS = 6

# The start of a step's text, and whether the operator finds it true.
CONDITIONS = {
    'if the other members can be started too, ': lambda site, _: not site.lost,
    'if the other members are lost for good, ': lambda site, _: site.lost,
    'if quorum is lost for good, ': lambda site, _: site.lost or len(site.members) == 1,
    'if it keeps failing, ': lambda site, step: not is_alive(member_in(site, step)),
    'if it cannot be started, ': lambda site, _: site.lost,
    'if you still need it, ': lambda *_: True,
    "if the host's address has changed by accident, ": lambda *_: True,
    'to keep the new addresses, ': lambda *_: False,
    'without that snapshot, ': lambda *_: False,
    'once etcd has quorum, ': lambda *_: True,
}


def member_in(site, step):
    return site.member(shlex.split(step['command'])[3].split('=')[0])


def members_in(site, step):
    return [site.member(name) for name in
            re.findall(r'\bm\d\b', re.search(r'etcd on ((m\d(, )?)+)', step['text'])[1])]


def shell(site, command, **variables):
    """Run a printed command, and return its output."""
    if re.search(r' /(etc|root|var/lib)/', command):
        raise Failure(f'the command would change this machine: {command}')
    result = run_tool('bash', '-ec', command, cwd=site.work, env=site.environment | variables)
    if result.returncode != (3 if '--accept-loss' in command else 0):
        raise Failure(f'{command}: exit code {result.returncode}\n'
                      f'{result.stdout.decode()}{result.stderr}')
    return result.stdout.decode()


# ---- the actions

def run_command(site, step):
    shell(site, step['command'])


def start(site, step):
    if step['command']:
        run_command(site, step)
    for member in members_in(site, step):
        site.start(member)


def stop(site, step):
    if step['command']:
        run_command(site, step)
    for member in members_in(site, step):
        site.stop(member)


def start_new_member(site, step):
    url = re.search(r'member at (\S+)', step['text'])[1]
    member = next(m for m in site.members if site.peer_url(m) == url)
    if member not in site.lost:
        site.start(member, *step['text'].split('options: ')[1].replace('NAME', member.name).split())


def remove_member(site, step):
    # etcd refuses until its members have been connected for five seconds.
    wait_for(step['command'], lambda: run_tool('bash', '-c', step['command'],
                                               env=site.environment).returncode == 0)
    for member in site.lost:
        site.members.remove(member)
    site.lost = []


def replace_member(site, step):
    """The command prints what to do on the member's host, and waits for that."""
    member, output = member_in(site, step), site.work / 'replace.out'
    if 'stop its etcd' in step['text']:
        site.stop(member)
    with open(output, 'wb') as file, subprocess.Popen(
            ['bash', '-c', 'exec ' + step['command']], cwd=site.work, env=site.environment,
            stdout=file, stderr=file) as command:
        try:
            wait_for('the steps for the new member', lambda: command.poll() is not None or
                     '--initial-cluster-state' in output.read_text())
            if flags := re.search(r'^ +(--name=.*)', output.read_text(), re.M):
                site.move_data_aside(member)
                site.start(member, *flags[1].split())
            if command.wait(DEADLINE_S) != 0:
                raise Failure(f'{step["command"]}:\n{output.read_text()}')
        finally:
            command.kill()


def restore_all(site, steps):
    """Lost hosts are replaced by new ones at the same addresses."""
    site.lost, now = [], str(int(time.time()))
    everyone = ','.join(f'{m.name}={site.peer_url(m)}' for m in site.members)
    for member in site.members:
        site.move_data_aside(member)
    for member in site.members:
        shell(site, steps, NAME=member.name, PEER_URL=site.peer_url(member), RESTORE_TIME=now,
              DATA_DIR=str(member.data_dir), ALL_MEMBERS=everyone)
    for member in site.members:
        site.start(member)


def restore_snapshot(site, snapshot):
    """This is the command of docs/restore-etcd.md."""
    restore_all(site, f'lifeboat restore data-dir {snapshot} --data-dir "$DATA_DIR" --name "$NAME" '
                '--initial-advertise-peer-urls "$PEER_URL" --initial-cluster "$ALL_MEMBERS" '
                '--initial-cluster-token "restored-$RESTORE_TIME" '
                '--safe-revision "$RESTORE_TIME" --clear-alarms')


def rescue(site, step):
    output = shell(site, step['command'])
    if 'restore the result' in step['text'] or 'running cluster lacks' in step['text']:
        restore_all(site, re.search(r'^For any other etcd:\n((  .*\n)+)', output, re.M)[1])


def save_snapshot(site, step):
    run_command(site, step)
    if 'restore the result' in step['text']:
        restore_snapshot(site, re.search(r'--name (\S+)', step['command'])[1])


def export_snapshot(site, step):
    """printed_steps.bats covers the steps for k3s, whose own restore cannot run here."""
    run_command(site, step)
    restore_snapshot(site, './exported.db')
    site.doctor_command = None


def check(site, step):
    """The stagings have no other members to bring back."""
    if step['command']:
        site.doctor_command = step['command']


def repair_host(site, step):
    if step['command']:
        run_command(site, step)
    site.repair_host(step['text'])


ACTIONS = {
    'start-etcd': start, 'stop-etcd': stop, 'start-new-member': start_new_member,
    'remove-member': remove_member, 'replace-member': replace_member, 'rescue': rescue,
    'save-snapshot': save_snapshot, 'export-snapshot': export_snapshot,
    'check-members': check, 'check-again': check, 'check-address': repair_host,
    'change-version': repair_host, 'change-owner': run_command, 'defrag': run_command,
    'delete-leftover': run_command, 'choose-cluster': run_command,
}


# ---- the operator

def follow(site, steps):
    """A step without a condition applies if the step before it did."""
    applies = True
    for step in steps:
        condition = next((c for c in CONDITIONS if step['text'].startswith(c)), None)
        if step['action'] not in ACTIONS and not condition or \
           step['text'].startswith('if ') and not condition:
            raise Failure(f'the operator does not understand {step}')
        if step['action'] != 'start-new-member':
            site.settle()
        if condition:
            applies = CONDITIONS[condition](site, step)
        print(f'  {"do" if applies else "skip"}: {step["text"]}: {step["command"]}', flush=True)
        if applies:
            ACTIONS[step['action']](site, step)
    site.settle()


def diagnose(site):
    result = run_tool('bash', '-c', site.doctor() + ' --json', cwd=site.work, env=site.environment)
    if not result.stdout:
        raise Failure(f'doctor exits with {result.returncode}: {result.stderr}')
    report = json.loads(result.stdout)
    print(f'  doctor: {report["summary"]}', flush=True)
    for finding in report['findings']:
        print(f'    {finding["code"]}: {finding["member"]}: {finding["message"]}', flush=True)
    return result.returncode, report


def check_first_report(report, expected):
    found = [f'{f["member"]}:{f["code"]}: {f["message"]}' for f in report['findings']]
    for pattern in expected:
        if not any(re.match(pattern, finding) for finding in found):
            raise Failure(f'no finding matches "{pattern}"')


def recover(site, expected):
    for number in range(ROUNDS):
        exit_code, report = diagnose(site)
        if number == 0:
            check_first_report(report, expected)
        if exit_code == 0 and report['quorum'] and not report['next']:
            return
        follow(site, report['next'])
    raise Failure(f'etcd is not healthy after {ROUNDS} rounds')


def test(name, lifeboat, etcd_bin, older_bin, work, ports):
    print(f'{name}:', flush=True)
    site = Site(lifeboat, etcd_bin, older_bin, work / name, ports)
    try:
        recover(site, advice_stagings.STAGINGS[name](site))
        site.compare()
        site.write(1)
        site.compare()
    except Failure as failure:
        print(f'FAILED {name}: {failure}', flush=True)
        return False
    finally:
        site.close()
        shutil.rmtree(site.work)
    return True


def main():
    lifeboat, etcd_bin, older_bin, work = (pathlib.Path(os.path.abspath(a)) for a in sys.argv[1:5])
    ports = [int(port) for port in sys.argv[5].split(',')]
    names = advice_stagings.UNPRIVILEGED if sys.argv[6:] == ['unprivileged'] else sys.argv[6:]
    if not all([test(name, lifeboat, etcd_bin, older_bin, work, ports) for name in names]):
        sys.exit('the advice has failed')


main()

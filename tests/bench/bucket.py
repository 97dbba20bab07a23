#!/usr/bin/env python3
"""bucket.py LIFEBOAT ETCD_BIN MINIO WORK_DIR PORT... - part of `scripts/bench changes`:
what three daemons with one bucket cost, and what the loss of all nodes loses.

It needs seven free ports, and uses the default upload interval."""
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS / 'etcd/oracle'))
from deployment import Deployment, Operator
from stores import Minio, Prefix

TURN_S = 10 / 3
KILLS, BUSY_S, IDLE_S = (1, 1, 1) if os.environ.get('BENCH_SMOKE') else (7, 180, 180)


def row(name, value):
    print(f'{name:<52} {value:>8}', flush=True)


def processes(node):
    pid = node.daemon.child.pid
    return [pid, *Path(f'/proc/{pid}/task/{pid}/children').read_text().split()]


def cpu_s(node):
    """Include the children that have exited."""
    fields = [Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()
              for pid in processes(node)]
    return sum(int(n) for each in fields for n in each[11:15]) / os.sysconf('SC_CLK_TCK')


def mib(node):
    return sum(int(re.search(r'Pss: +(\d+)', Path(f'/proc/{pid}/smaps_rollup').read_text())[1])
               for pid in processes(node)) / 1024


def start_traffic(site, seconds, output=subprocess.DEVNULL):
    return subprocess.Popen([sys.executable, TESTS / 'bench/traffic.py',
                             site.nodes[0].member.url, '30', str(seconds)], stdout=output)


def puts_per_day(requests, wait):
    before, began = requests.read_text().count('PUT '), time.monotonic()
    wait()
    puts = requests.read_text().count('PUT ') - before
    return round(round(puts * 86400 / (time.monotonic() - began)), -2)


def seconds_lost(site, phase):
    """Kill all nodes `phase` seconds after one node's turn to upload."""
    record = site.directory / 'writes'
    with open(record, 'w') as output:
        traffic = start_traffic(site, 30, output)
    time.sleep(20 - time.time() % 10 + phase)
    for node in site.nodes:
        for pid in processes(node):
            os.kill(int(pid), signal.SIGKILL)
    site.kill()
    traffic.wait()
    info = site.operator.read('snapshot', 'info', 'offsite:latest')
    kept = int(re.search(r'^ *revision +(\d+)', info.stderr + info.stdout.decode(), re.M)[1])
    writes = [line.split() for line in record.read_text().splitlines()]
    lost = [float(at) for revision, at, _ in writes if int(revision) > kept]
    site.start_members(site.nodes)
    site.start_daemons()
    return lost[-1] - lost[0] if lost else 0


def measure(site, requests):
    site.start_empty()
    # The first daemons learn of the later ones when they start again.
    site.start_daemons()
    site.stop_daemons()
    site.start_daemons()
    start_traffic(site, min(BUSY_S, 25)).wait()     # they finish their previous files
    before = [cpu_s(node) for node in site.nodes]
    row('PUTs per day, three busy nodes', puts_per_day(requests, start_traffic(site, BUSY_S).wait))
    used = max(cpu_s(node) - earlier for node, earlier in zip(site.nodes, before))
    row('% of a core per daemon, with a bucket', f'{used * 100 / BUSY_S:.1f}')
    row('MiB of memory per daemon, with a bucket', int(max(map(mib, site.nodes))))
    time.sleep(min(IDLE_S, 25))
    row('PUTs per day, three idle nodes', puts_per_day(requests, lambda: time.sleep(IDLE_S)))
    lost = [seconds_lost(site, TURN_S * (n + 1) / KILLS) for n in range(KILLS)]
    row(f'seconds lost in the bucket, maximum of {KILLS} kills', f'{max(lost):.2f}')


def main(lifeboat, etcd_bin, minio_program, work, *ports):
    work, ports = Path(work), [int(port) for port in ports]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit('interrupted'))
    with ExitStack() as cleanup:
        minio = Minio(minio_program, work / 'minio', ports[6])
        cleanup.callback(minio.kill)
        minio.start()
        requests = work / 'requests'
        proxy = subprocess.Popen(
            [sys.executable, TESTS / 'etcd/peer/store.py', 'log', f'127.0.0.1:{minio.port}'],
            stdout=subprocess.PIPE, stderr=cleanup.enter_context(open(requests, 'w')))
        cleanup.callback(proxy.kill)
        store = Prefix(minio, 'prod', int(proxy.stdout.readline()))
        site = Deployment(Operator(lifeboat, work / 'operator', store), Path(etcd_bin), work,
                          ports[:6])
        cleanup.callback(site.kill)
        measure(site, requests)


main(*sys.argv[1:])

"""Runs a deployment for ../deployment.bash, until its standard input is closed.

usage: deployment_server.py [--minio PROGRAM] LIFEBOAT ETCD_BIN WORK_DIR SETTINGS PORT...

Each line of input is a method of Commands with its arguments.  The reply is one
line: `ok` and the result, or `failed`.
"""
import argparse
import json
import shlex
import signal
import sys
from contextlib import ExitStack
from pathlib import Path

from deployment import Deployment, Operator
from servers import Failure
from stores import Directory, Minio, Prefix


class Commands:
    def __init__(self, deployment):
        self.deployment = deployment
        self.start_empty, self.restore = deployment.start_empty, deployment.restore
        self.start_daemons, self.stop_daemons = deployment.start_daemons, deployment.stop_daemons
        self.put, self.put_secret = deployment.put, deployment.put_secret
        self.rotate_secrets_key = deployment.rotate_secrets_key

    def endpoint(self, node):
        return self.deployment.node(node).member.url

    def status(self, node):
        return json.dumps(self.deployment.node(node).daemon.status())

    def snapshot(self, node):
        self.deployment.node(node).daemon.take_snapshot()

    def reload(self, node):
        self.deployment.node(node).daemon.child.send_signal(signal.SIGHUP)

    def change_settings(self, settings):
        self.deployment.settings.update(json.loads(settings))
        self.deployment.configure()

    def reinstall(self, *nodes):
        for node in nodes:
            self.deployment.reinstall(self.deployment.node(node))

    def lose_all(self, token, *names):
        """Replace all nodes with empty ones.  A new token gives etcd a new cluster ID."""
        self.deployment.token = token
        for node, name in zip(list(self.deployment.nodes), names, strict=True):
            self.deployment.reinstall(node, name)

    def join(self, node):
        self.deployment.join(self.deployment.node(node))

    def secrets(self):
        return json.dumps([json.loads(text) for text in self.deployment.read_secrets().values()])

    def objects(self):
        return json.dumps(self.deployment.operator.store.list())


def serve(commands):
    for line in sys.stdin:
        name, *arguments = shlex.split(line)
        try:
            print('ok', getattr(commands, name)(*arguments) or '', flush=True)
        except Failure as failure:
            print(failure, file=sys.stderr)
            print('failed', flush=True)


def main():
    parser = argparse.ArgumentParser()
    for name in '--minio', 'lifeboat', 'etcd_bin', 'work':
        parser.add_argument(name, type=Path)
    parser.add_argument('settings', type=json.loads)
    parser.add_argument('ports', type=int, nargs=7)
    options = parser.parse_args()
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit())
    with ExitStack() as cleanup:
        if options.minio:
            minio = Minio(options.minio, options.work / 'minio', options.ports[6])
            cleanup.callback(minio.kill)
            minio.start()
            store = Prefix(minio, 'prod')
        else:
            store = Directory(options.work / 'offsite')
        deployment = Deployment(Operator(options.lifeboat, options.work / 'operator', store),
                                options.etcd_bin, options.work, options.ports[:6],
                                options.settings)
        cleanup.callback(deployment.kill)
        serve(Commands(deployment))


if __name__ == '__main__':
    main()

#!/usr/bin/env python3
"""Print the objects of a cluster that has been in use, as a List for kubectl.

usage: objects.py [WEBHOOK_URL CA_FILE]

Each team has a namespace with Services, an autoscaled Deployment, a CronJob, and
values that are valid but look like damage.  No node can run the Pods, so they
need no image.  Without a URL, the webhook has no backend and its failures are
ignored.  Use `kubectl create` or server-side apply: some values are too large for
the annotation of a client-side apply.
"""
import base64
import io
import json
import sys
import tarfile
from pathlib import Path

TEAMS = ['billing', 'search', 'media']
SERVICES_PER_TEAM = 10
GROUP = 'example.com'


def new(api_version, kind, name, namespace=None, **fields):
    metadata = {'name': name, **({'namespace': namespace} if namespace else {})}
    return {'apiVersion': api_version, 'kind': kind, 'metadata': metadata, **fields}


def encode(data):
    return base64.b64encode(data).decode()


def tar_archive():
    """tar pads an archive with zeros, to 10 KiB."""
    out, entry = io.BytesIO(), tarfile.TarInfo('README')
    entry.size = 5
    with tarfile.open(fileobj=out, mode='w') as archive:
        archive.addfile(entry, io.BytesIO(b'hello'))
    return out.getvalue()


def pod(app, **spec):
    return {'metadata': {'labels': {'app': app}},
            'spec': {'containers': [{'name': 'main', 'image': 'none'}],
                     'nodeSelector': {'pool': 'none'}, **spec}}


def team(name):
    files = {'sparse.img': encode(b'boot' + bytes(40000) + b'end'),
             'site.tar': encode(tar_archive())}
    yield new('v1', 'Namespace', name)
    yield new('v1', 'ConfigMap', 'files', name, binaryData=files)
    yield new('v1', 'Secret', 'files', name, data=files)
    for n in range(SERVICES_PER_TEAM):
        yield new('v1', 'Service', f'api-{n}', name,
                  spec={'selector': {'app': 'api'}, 'ports': [{'port': 80}]})
    yield new('apps/v1', 'Deployment', 'api', name,
              spec={'selector': {'matchLabels': {'app': 'api'}}, 'template': pod('api')})
    yield new('autoscaling/v2', 'HorizontalPodAutoscaler', 'api', name, spec={
        'scaleTargetRef': {'apiVersion': 'apps/v1', 'kind': 'Deployment', 'name': 'api'},
        'minReplicas': 2, 'maxReplicas': 5})
    yield new('batch/v1', 'CronJob', 'report', name, spec={
        'schedule': '* * * * *',
        'jobTemplate': {'spec': {'activeDeadlineSeconds': 5, 'ttlSecondsAfterFinished': 20,
                                 'template': pod('report', restartPolicy='Never')}}})


def definition(kind):
    plural = kind.lower() + 's'
    schema = {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}
    return new('apiextensions.k8s.io/v1', 'CustomResourceDefinition', f'{plural}.{GROUP}', spec={
        'group': GROUP, 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': plural},
        'versions': [{'name': 'v1', 'served': True, 'storage': True,
                      'schema': {'openAPIV3Schema': schema}}]})


def webhook(url=None, ca_file=None):
    if url:
        client = {'url': url, 'caBundle': encode(Path(ca_file).read_bytes())}
    else:
        client = {'url': 'https://127.0.0.1:1'}
    return new('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'policy',
               webhooks=[{'name': f'policy.{GROUP}', 'clientConfig': client,
                          'failurePolicy': 'Fail' if url else 'Ignore',
                          'admissionReviewVersions': ['v1'], 'sideEffects': 'None',
                          'rules': [{'operations': ['CREATE'], 'apiVersions': ['v1'],
                                     'apiGroups': ['apps', GROUP],
                                     'resources': ['deployments', 'pipelines']}]}])


if __name__ == '__main__':
    items = [definition('Pipeline'), definition('Database'),
             *(item for name in TEAMS for item in team(name)), webhook(*sys.argv[1:])]
    json.dump({'apiVersion': 'v1', 'kind': 'List', 'items': items}, sys.stdout)

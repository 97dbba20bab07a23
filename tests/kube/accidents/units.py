"""What a team deletes with one command, by accident or on purpose, and the noise around it."""
import json
from pathlib import Path

from cluster import Ref

RBAC = 'rbac.authorization.k8s.io/v1'
CLAIM = {'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}


def pod(app, **spec):
    return {'metadata': {'labels': {'app': app}},
            'spec': {'containers': [{'name': 'main', 'image': 'none'}], **spec}}


def content(kind, name):
    """Return the API version and the fields of a new object."""
    job = {'template': pod(name, restartPolicy='Never')}
    return {
        'ConfigMap': ('v1', {'data': {'id': name}}),
        'Secret': ('v1', {'stringData': {'password': name}}),
        'Service': ('v1', {'spec': {'selector': {'app': name}, 'ports': [{'port': 80}]}}),
        'Pod': ('v1', {'spec': pod(name)['spec']}),
        'PersistentVolumeClaim': ('v1', {'spec': CLAIM}),
        'Deployment': ('apps/v1', {'spec': {'selector': {'matchLabels': {'app': name}},
                                            'template': pod(name)}}),
        'Job': ('batch/v1', {'spec': job}),
        'CronJob': ('batch/v1', {'spec': {'schedule': '0 0 29 2 *', 'jobTemplate': {'spec': job}}}),
        'RoleBinding': (RBAC, {'roleRef': {'kind': 'ClusterRole', 'name': 'admin'},
                               'subjects': [{'kind': 'User', 'name': name}]}),
        'ClusterRole': (RBAC, {'rules': [{'apiGroups': [''], 'resources': ['pods'],
                                          'verbs': ['get']}]}),
    }.get(kind, ('example.com/v1', {'spec': {'id': name}}))


def define(cluster, kind, group='example.com', version='v1'):
    plural = kind.lower() + 's'
    ref = Ref('apiextensions.k8s.io/v1', 'CustomResourceDefinition', f'{plural}.{group}')
    schema = {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}
    cluster.names.add(ref.name)
    cluster.create(ref, spec={
        'group': group, 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': plural},
        'versions': [{'name': version, 'served': True, 'storage': True,
                      'schema': {'openAPIV3Schema': schema}}]})
    return ref


def new_namespace(cluster, prefix):
    cluster.create(ref := Ref('v1', 'Namespace', cluster.new_name(prefix)))
    return ref.name


class Unit:
    """Creates `objects`.  delete() starts the deletion of all of them."""

    def __init__(self, cluster, namespace, rng):
        self.cluster, self.namespace, self.rng = cluster, namespace, rng
        self.objects = []
        self.create()

    def describe(self, kind):
        name = self.cluster.new_name(kind.lower()[:6] + '-')
        version, fields = content(kind, name)
        self.objects.append(Ref(version, kind, name, '' if kind == 'ClusterRole' else self.namespace))
        return self.objects[-1], fields

    def add(self, kind, metadata=None):
        ref, fields = self.describe(kind)
        return self.cluster.create(ref, metadata, **fields)

    def delete(self):
        self.cluster.delete(self.objects[0])

    def exact_selection(self):
        """The arguments of `undelete` that mirror the deleting command."""
        ref = self.objects[0]
        return [f'{ref.kind.lower()}s/{ref.name}', *(['-n', ref.namespace] if ref.namespace else [])]

    def selection(self):
        """One user in four knows only the namespace."""
        return ['-n', self.namespace] if self.rng.random() < 0.25 else self.exact_selection()


class Single(Unit):
    def create(self):
        self.add(self.rng.choice(['RoleBinding', 'Secret', 'ConfigMap', 'CronJob', 'Deployment']))


class RunningJob(Unit):
    def create(self):
        self.add('Job')


class Manifest(Unit):
    def create(self):
        self.label = self.cluster.new_name('part')
        for kind in 'Deployment', 'Service', 'ConfigMap', 'Secret':
            self.add(kind, {'labels': {'part': self.label}})

    def delete(self):
        for ref in self.objects:
            self.cluster.delete(ref)

    def exact_selection(self):
        return ['-n', self.namespace, '-l', f'part={self.label}']


class Owner(Unit):
    def create(self):
        owned = self.add('Database')
        self.add('Secret', owned)
        self.add('PersistentVolumeClaim', owned)

    def delete(self):
        self.cluster.delete(self.objects[0], self.rng.choice(['Background', 'Foreground']))


class Definition(Unit):
    selection = Unit.exact_selection

    def create(self):
        kind = self.cluster.new_name('Widget')
        self.objects.append(define(self.cluster, kind))
        for _ in range(3):
            self.add(kind)


class Release(Unit):
    def create(self):
        self.name = self.cluster.new_name('release')
        chart = Path('charts', self.name)
        (chart / 'templates').mkdir(parents=True)
        (chart / 'Chart.yaml').write_text('{apiVersion: v2, name: app, version: 1.0.0}')
        hook = {'annotations': {'helm.sh/hook': 'post-install,post-upgrade,pre-delete',
                                'helm.sh/hook-delete-policy': 'hook-succeeded'}}
        for kind in 'Deployment', 'Service', 'Secret', 'ConfigMap':
            ref, fields = self.describe(kind)
            body = ref.body(hook if kind == 'ConfigMap' else None, **fields)
            (chart / f'templates/{kind}.yaml').write_text(json.dumps(body, indent=1))
        self.objects[-1] = Ref('v1', 'Secret', f'sh.helm.release.v1.{self.name}.v1', self.namespace)
        self.cluster.names.add(self.objects[-1].name)
        self.deploy('install')

    def deploy(self, verb):
        self.cluster.helm(verb, self.name, f'./charts/{self.name}', '-n', self.namespace,
                          '--disable-openapi-validation')

    def delete(self):
        self.cluster.helm('uninstall', self.name, '-n', self.namespace)

    def exact_selection(self):
        return ['-n', self.namespace]


class Application(Unit):
    """Imitates the writes of Argo CD."""
    selection = Unit.exact_selection

    def create(self):
        app = Ref('argoproj.io/v1alpha1', 'Application', self.cluster.new_name('app'), 'default')
        self.objects.append(app)
        self.cluster.create(app, {'finalizers': ['resources-finalizer.argocd.argoproj.io']},
                            spec={'destination': {'namespace': self.namespace}})
        for kind in 'Deployment', 'Secret', 'ClusterRole':
            ref, fields = self.describe(kind)
            group = ref.version.rpartition('/')[0]
            tracking = f'{app.name}:{group}/{kind}:{self.namespace}/{ref.name}'
            self.cluster.create(ref, {'annotations': {'argocd.argoproj.io/tracking-id': tracking}},
                                **fields)

    def delete(self):
        for ref in self.objects:
            self.cluster.delete(ref)
        self.cluster.call('PATCH', self.objects[0].path, {'metadata': {'finalizers': None}})


class Namespace(Unit):
    def create(self):
        self.parts = [kind(self.cluster, self.namespace, self.rng)
                      for kind in self.rng.sample([Single, Manifest, Owner, Release], 2)]
        self.objects = [Ref('v1', 'Namespace', self.namespace),
                        *(ref for part in self.parts for ref in part.objects)]

    def exact_selection(self):
        return ['-n', self.namespace]


class Teardown(Namespace):
    """A script deletes the contents first, and the Namespace last."""

    def delete(self):
        for part in self.parts:
            part.delete()
        super().delete()


# ---- noise

class Runner(Unit):
    """A CI Pod with its own Secret and scratch volume."""

    def create(self):
        owned = self.add('Pod')
        self.add('Secret', owned)
        self.add('PersistentVolumeClaim', owned)


class Preview(Unit):
    """A namespace for one CI run."""

    def create(self):
        self.namespace = new_namespace(self.cluster, 'ci-')
        self.objects.append(Ref('v1', 'Namespace', self.namespace))
        self.add('Secret')
        self.add('RoleBinding')


class Certificate(Unit):
    """Its controller creates and deletes a temporary key for each renewal."""

    def create(self):
        self.owned = self.add('Certificate')

    def renew(self):
        self.add('Secret', self.owned)
        self.cluster.delete(self.objects.pop())

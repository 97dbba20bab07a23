"""The files of a kubeadm control plane node, and Secrets as its API server stores them."""
import base64
import json
import os
import tarfile
import uuid

from servers import Failure, encode, must_run

PKI = 'etc/kubernetes/pki'
ENCRYPTION = 'etc/kubernetes/enc/config.yaml'
SIGNING_KEY = 'etc/lifeboat/signing.key'
SECRETS = '/registry/secrets/'


def aes_cbc(direction, key, iv, data):
    return must_run('openssl', 'enc', direction, '-aes-256-cbc', '-iv', iv.hex(),
                    '-K', base64.b64decode(key['secret']).hex(), input=data).stdout


class ClusterKeys:
    """The files that all control plane nodes share, by their path below the root."""

    def __init__(self, files):
        self.files = files

    @classmethod
    def create(cls, signing_key):
        ca = must_run('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes',
                      '-subj', '/CN=kubernetes', '-keyout', '-').stdout
        split = ca.index(b'-----BEGIN CERTIFICATE')
        keys = cls({f'{PKI}/ca.key': ca[:split], f'{PKI}/ca.crt': ca[split:],
                    SIGNING_KEY: signing_key,
                    f'{PKI}/sa.key': must_run('openssl', 'genpkey',
                                              '-algorithm', 'ed25519').stdout})
        keys.secrets_keys = [new_secrets_key()]
        return keys

    @classmethod
    def read(cls, node_files_tar):
        with tarfile.open(node_files_tar) as tar:
            return cls({entry.name: tar.extractfile(entry).read() for entry in tar
                        if entry.isfile()
                        and entry.name.startswith((PKI, ENCRYPTION, SIGNING_KEY))})

    @property
    def secrets_keys(self):
        """The first key encrypts, and all of them decrypt."""
        resource = json.loads(self.files[ENCRYPTION])['resources'][0]
        return resource['providers'][0]['aescbc']['keys']

    @secrets_keys.setter
    def secrets_keys(self, keys):
        self.files[ENCRYPTION] = json.dumps({
            'apiVersion': 'apiserver.config.k8s.io/v1', 'kind': 'EncryptionConfiguration',
            'resources': [{'resources': ['secrets'],
                           'providers': [{'aescbc': {'keys': keys}}]}]}).encode()

    def encrypt(self, data):
        key, iv = self.secrets_keys[0], os.urandom(16)
        return f'k8s:enc:aescbc:v1:{key["name"]}:'.encode() + iv + aes_cbc('-e', key, iv, data)

    def decrypt(self, value):
        *_, name, data = value.split(b':', 5)
        for key in self.secrets_keys:
            if key['name'] == name.decode():
                return aes_cbc('-d', key, data[:16], data[16:])
        raise Failure(f'the node files lack the Secrets key {name.decode()}')


def new_secrets_key():
    return {'name': f'key-{os.urandom(4).hex()}', 'secret': encode(os.urandom(32))}


def secret(name, password):
    """Return the etcd key and the plaintext of a Secret in the namespace `shop`."""
    return f'{SECRETS}shop/{name}', json.dumps({
        'apiVersion': 'v1', 'kind': 'Secret', 'metadata': {'name': name, 'namespace': 'shop'},
        'data': {'password': encode(password)}}).encode()


def kube_system():
    """Return the etcd key and the value of the namespace whose UID identifies a cluster."""
    return '/registry/namespaces/kube-system', json.dumps({
        'apiVersion': 'v1', 'kind': 'Namespace',
        'metadata': {'name': 'kube-system', 'uid': str(uuid.uuid4())}}).encode()


def static_pod(name, flags, directories):
    volumes = {os.path.basename(path): f'/{path}' for path in directories}
    return json.dumps({
        'apiVersion': 'v1', 'kind': 'Pod',
        'metadata': {'name': name, 'namespace': 'kube-system'},
        'spec': {
            'containers': [{
                'name': name,
                'command': [name, *(f'--{flag}={value}' for flag, value in flags.items())],
                'volumeMounts': [{'name': n, 'mountPath': path} for n, path in volumes.items()]}],
            'volumes': [{'name': n, 'hostPath': {'path': path}} for n, path in volumes.items()],
        }}, indent=1).encode()


def write_node_files(root, member, keys):
    data_dir = member.data_dir.relative_to(root)
    manifests = {
        'etc/kubernetes/manifests/etcd.yaml': static_pod('etcd', {
            'name': member.name, 'data-dir': f'/{data_dir}',
            'listen-client-urls': member.url, 'advertise-client-urls': member.url,
        }, [data_dir]),
        'etc/kubernetes/manifests/kube-apiserver.yaml': static_pod('kube-apiserver', {
            'etcd-servers': member.url, 'client-ca-file': f'/{PKI}/ca.crt',
            'encryption-provider-config': f'/{ENCRYPTION}',
        }, [PKI, os.path.dirname(ENCRYPTION)]),
        'var/lib/kubelet/config.yaml': b'kind: KubeletConfiguration'}
    for name in 'kube-controller-manager', 'kube-scheduler':
        manifests[f'etc/kubernetes/manifests/{name}.yaml'] = static_pod(name, {}, [])
    # A running daemon must never see a partly written file.
    for path, data in {**keys.files, **manifests}.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / 'new').touch(0o600)
        (root / 'new').write_bytes(data)
        (root / 'new').rename(root / path)

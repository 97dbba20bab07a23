"""CustomResourceDefinitions that use every field of the API server's schema.

    every_crd_field.py print BASE64-CA >CRDS
    every_crd_field.py check OPENAPI <STORED

The API server validates CRDs, so their values are written by hand. `check` fails
if the schema has a field that none of the stored CRDs uses: add it here.
"""
import copy
import json
import sys

PREFIX = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.'
# The API server rejects these in every CRD.
FORBIDDEN = {'JSONSchemaProps.' + name for name in (
    '$ref', '$schema', 'additionalItems', 'definitions', 'dependencies', 'id',
    'patternProperties', 'uniqueItems')}

SPEC = {
    'type': 'object', 'title': 'Spec', 'description': 'All fields',
    'externalDocs': {'description': 'Manual', 'url': 'https://example.org'},
    'required': ['text'], 'minProperties': 1, 'maxProperties': 20,
    'allOf': [{'required': ['text']}], 'anyOf': [{'required': ['text']}],
    'oneOf': [{'required': ['text']}], 'not': {'required': ['port']},
    'properties': {
        'text': {
            'type': 'string', 'format': 'hostname', 'pattern': '^a',
            'minLength': 1, 'maxLength': 9, 'enum': ['a', 'ab'], 'default': 'a',
            'example': 'ab'},
        'number': {
            'type': 'number', 'nullable': True, 'minimum': 0.5, 'maximum': 9.5,
            'exclusiveMinimum': True, 'exclusiveMaximum': True, 'multipleOf': 0.25},
        'port': {'x-kubernetes-int-or-string': True},
        'list': {
            'type': 'array', 'minItems': 1, 'maxItems': 3,
            'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['k'],
            'items': {'type': 'object', 'required': ['k'],
                      'properties': {'k': {'type': 'string'}}}},
        'map': {'type': 'object', 'x-kubernetes-map-type': 'atomic',
                'additionalProperties': {'type': 'string'}},
        'embedded': {'type': 'object', 'x-kubernetes-embedded-resource': True,
                     'x-kubernetes-preserve-unknown-fields': True},
    },
    'x-kubernetes-validations': [{
        'rule': '!oldSelf.hasValue() || self.text == oldSelf.value().text',
        'optionalOldSelf': True, 'message': 'immutable', 'fieldPath': '.text',
        'messageExpression': '"immutable"', 'reason': 'FieldValueForbidden'}],
}
VERSION = {
    'name': 'v1', 'served': True, 'storage': True,
    'schema': {'openAPIV3Schema': {'type': 'object', 'properties': {'spec': SPEC}}},
    'subresources': {'status': {}, 'scale': {
        'specReplicasPath': '.spec.number', 'statusReplicasPath': '.status.number',
        'labelSelectorPath': '.status.selector'}},
    'selectableFields': [{'jsonPath': '.spec.text'}],
    'additionalPrinterColumns': [{
        'name': 'Text', 'type': 'string', 'format': 'byte', 'priority': 1,
        'description': 'The text', 'jsonPath': '.spec.text'}],
}


def definition(kind, old_version, client):
    name = kind.lower()
    old_version = dict(old_version, name='v1beta1', storage=False, deprecated=True,
                       deprecationWarning='use v1')
    return {
        'apiVersion': 'apiextensions.k8s.io/v1', 'kind': 'CustomResourceDefinition',
        'metadata': {'name': f'{name}s.example.org'},
        'spec': {
            'group': 'example.org', 'scope': 'Namespaced',
            'names': {'kind': kind, 'listKind': kind + 'Set', 'plural': name + 's',
                      'singular': name, 'shortNames': [name[:3]],
                      'categories': ['things']},
            'versions': [VERSION, old_version],
            'conversion': {'strategy': 'Webhook', 'webhook': {
                'conversionReviewVersions': ['v1', 'v1beta1'],
                'clientConfig': client}}}}


def definitions():
    """The server stores a field in the spec if all versions agree on it."""
    other = copy.deepcopy(VERSION)
    other['schema']['openAPIV3Schema']['description'] = 'Another schema'
    other['additionalPrinterColumns'][0]['name'] = 'Other'
    del other['subresources']['scale'], other['selectableFields']
    return [
        definition('Shared', VERSION, {'url': 'https://127.0.0.1:1/convert'}),
        definition('Separate', other, {'caBundle': sys.argv[2], 'service': {
            'namespace': 'default', 'name': 'absent', 'path': '/a', 'port': 8443}}),
    ]


def type_of(schema):
    reference = schema.get('items', schema).get('$ref', '')
    return reference.partition(PREFIX)[2]


def fields(types, name, found):
    for key, schema in types[PREFIX + name].get('properties', {}).items():
        if f'{name}.{key}' not in found:
            found.add(f'{name}.{key}')
            if type_of(schema):
                fields(types, type_of(schema), found)
    return found


def used(types, name, value):
    for key, schema in types[PREFIX + name].get('properties', {}).items():
        if key not in value:
            continue
        yield f'{name}.{key}'
        inner, children = type_of(schema), value[key]
        if key == 'properties':
            inner, children = name, list(children.values())
        for child in children if isinstance(children, list) else [children]:
            if inner and isinstance(child, dict):
                yield from used(types, inner, child)


def check(types, stored):
    root = 'CustomResourceDefinitionSpec'
    # v1 accepts only false, which is not printed.
    unused = fields(types, root, set()) - FORBIDDEN - {root + '.preserveUnknownFields'}
    print(len(unused), 'fields')
    too_few = len(unused) < 70
    for crd in stored['items']:
        unused -= set(used(types, root, crd['spec']))
    for name in sorted(unused):
        print('no CRD uses', name)
    return too_few or bool(unused)


if sys.argv[1] == 'print':
    json.dump({'apiVersion': 'v1', 'kind': 'List', 'items': definitions()}, sys.stdout)
else:
    with open(sys.argv[2], encoding='utf-8') as openapi:
        sys.exit(check(json.load(openapi)['definitions'], json.load(sys.stdin)))

"""An operator for the Stores of twins.bash.

usage: store_operator.py PORT CA_FILE

Each Store owns a Secret with a random password and a copy of `spec.size`.  Like
Sealed Secrets, the operator does not update a Secret that the Store does not own.
"""
import base64
import http.client
import json
import secrets
import ssl
import sys
import time

port, ca = sys.argv[1:]
api = http.client.HTTPSConnection(
    "127.0.0.1", int(port), context=ssl.create_default_context(cafile=ca))


def call(method, path, body=None):
    api.request(method, path, body and json.dumps(body), {
        "Authorization": "Bearer test-token", "Content-Type": "application/json",
        "User-Agent": "store-operator"})
    response = api.getresponse()
    text = response.read()
    return json.loads(text) if response.status < 300 else {}


def encode(text):
    return base64.b64encode(text.encode()).decode()


def reconcile(store):
    meta = store["metadata"]
    collection = f"/api/v1/namespaces/{meta['namespace']}/secrets"
    owner = {"apiVersion": store["apiVersion"], "kind": "Store", "controller": True,
             "name": meta["name"], "uid": meta["uid"]}
    size = encode(str(store["spec"]["size"]))
    secret = call("GET", f"{collection}/{meta['name']}")
    if not secret:
        call("POST", collection, {
            "metadata": {"name": meta["name"], "ownerReferences": [owner]},
            "data": {"password": encode(secrets.token_hex()), "size": size}})
    elif (owner in secret["metadata"].get("ownerReferences", [])
          and secret["data"]["size"] != size):
        secret["data"]["size"] = size
        call("PUT", f"{collection}/{meta['name']}", secret)


while True:
    for group in call("GET", "/apis").get("groups", []):
        if group["name"].endswith(".example.org"):
            for item in call("GET", f"/apis/{group['name']}/v1/stores").get("items", []):
                reconcile(item)
    time.sleep(1)

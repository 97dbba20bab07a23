#!/usr/bin/env python3
"""Create what k3s and RKE2 store in etcd, without using Lifeboat's code.

  k3s_bootstrap.py key PASSWORD          print the etcd key of the bootstrap data
  k3s_bootstrap.py value PASSWORD FILE   print its value; FILE is the
                                         EncryptionConfiguration to include

The format is that of pkg/cluster/encrypt.go and pkg/bootstrap in k3s.  Python
has no AES, so the openssl program encrypts the blocks and GCM is built here.
"""
import base64
import hashlib
import json
import os
import subprocess
import sys


def aes_blocks(key, data):
    command = ["openssl", "enc", "-aes-256-ecb", "-nopad", "-K", key.hex()]
    return subprocess.run(command, input=data, capture_output=True, check=True).stdout


def multiply(x, y):
    """Multiply in the field of GHASH (NIST SP 800-38D, section 6.3)."""
    product = 0
    for bit in range(127, -1, -1):
        if x >> bit & 1:
            product ^= y
        y = y >> 1 ^ (0xE1 << 120 if y & 1 else 0)
    return product


def xor(a, b):
    return bytes(x ^ y for x, y in zip(a, b))


def seal(key, nonce, plain):
    counters = (nonce + i.to_bytes(4, "big") for i in range(1, len(plain) // 16 + 3))
    stream = aes_blocks(key, bytes(16) + b"".join(counters))
    hash_key = int.from_bytes(stream[:16], "big")
    cipher = xor(plain, stream[32:])
    hashed = cipher + bytes(-len(cipher) % 16) + (8 * len(cipher)).to_bytes(16, "big")
    tag = 0
    for at in range(0, len(hashed), 16):
        tag = multiply(tag ^ int.from_bytes(hashed[at:at + 16], "big"), hash_key)
    return nonce + cipher + xor(tag.to_bytes(16, "big"), stream[16:32])


def value(password, config):
    files = {"ServerCA": b"a certificate", "EncryptionConfig": config}
    plain = json.dumps({
        name: {"Timestamp": "2026-01-02T03:04:05Z", "Content": base64.b64encode(data).decode()}
        for name, data in files.items()
    }) + "\n"
    salt = os.urandom(8).hex()
    key = hashlib.pbkdf2_hmac("sha1", password, salt.encode(), 4096, 32)
    return salt + ":" + base64.b64encode(seal(key, os.urandom(12), plain.encode())).decode()


def main():
    password = sys.argv[2].encode()
    if sys.argv[1] == "key":
        print("/bootstrap/" + hashlib.sha256(password).hexdigest()[:12])
    else:
        with open(sys.argv[3], "rb") as config:
            print(value(password, config.read()))


if __name__ == "__main__":
    main()

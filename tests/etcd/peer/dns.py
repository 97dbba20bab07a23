"""A name server that resolves every name to 127.0.0.1, and logs each query.

    dns.py ADDRESS
"""
import socket
import struct
import sys

HEADER = 12
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind((sys.argv[1], 53))
server.settimeout(120)
print("ready", flush=True)
for _ in range(10000):
    query, client = server.recvfrom(512)
    question = query[HEADER:query.index(0, HEADER) + 5]
    count = int(question[-4:-2] == b"\0\1")
    header = query[:2] + struct.pack(">5H", 0x8180, 1, count, 0, 0)
    record = struct.pack(">3HIH4B", 0xC000 + HEADER, 1, 1, 0, 4, 127, 0, 0, 1)
    print("query", flush=True)
    server.sendto(header + question + record * count, client)

"""poll.py CALLS - ask the API through the load balancer so many times a second,
each time on a new connection, until there is a file `enough`.

Prints a line for each call: 200, or when and why it failed.  What no way of
replacing a member of etcd avoids goes to the file `etcd`: that Kubernetes before
1.23 passes on a change of the leader, and that a member cuts off what it is
being asked when it is told to stop.
"""
import http.client
import os
import ssl
import sys
import time

tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.load_verify_locations("certificate-authority")
tls.load_cert_chain("client-certificate", "client-key")


def call():
    api = http.client.HTTPSConnection("192.168.0.15", 6443, timeout=10, context=tls)
    try:
        api.request("GET", "/api/v1/namespaces/default")
        answer = api.getresponse()
        return answer.status, " ".join(answer.read().decode().split())
    except (OSError, http.client.HTTPException) as why:
        return 0, repr(why)
    finally:
        api.close()


# A call is cut off before the head of its answer, or after it.
etcds = ("etcdserver: leader changed", "missing HTTP content-type",
         "without sending trailers")
with open("etcd", "w") as etcd:
    while not os.path.exists("enough"):
        due = time.monotonic() + 1 / int(sys.argv[1])
        code, text = call()
        if any(words in text for words in etcds):
            print(text, file=etcd)
        elif code == 200:
            print(code, flush=True)
        else:
            print(time.strftime("%T"), code, text, flush=True)
        time.sleep(max(0, due - time.monotonic()))

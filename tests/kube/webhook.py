"""An admission webhook that refuses names that start with "bad".

usage: webhook.py [ADDRESS:]PORT PKI_DIR FILE

It listens on 127.0.0.1 by default, and responds with HTTP 503 while FILE exists.
"""
import http.server
import json
import os
import ssl
import sys

listen, pki, down = sys.argv[1:]
address, _, port = listen.rpartition(":")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        review["response"] = {
            "uid": request["uid"],
            "allowed": not request["name"].startswith("bad"),
            "status": {"message": "no bad names"},
        }
        body = json.dumps(review).encode()
        self.send_response(503 if os.path.exists(down) else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


server = http.server.ThreadingHTTPServer((address or "127.0.0.1", int(port)), Handler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(pki + "/server.crt", pki + "/server.key")
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()

"""An HTTPS proxy on 127.0.0.1 that loses the response to each write once.

usage: lossy_proxy.py TARGET_PORT PKI_DIRECTORY close|truncate|504

It prints its port, and then each write whose response it loses.  After "close",
libcurl resends the request by itself.  Like a controller, the proxy updates the
status of a replaced Deployment before the client can read it.
"""
import http.client
import http.server
import json
import ssl
import sys

target, pki, fault = sys.argv[1:]
trust = ssl.create_default_context(cafile=f'{pki}/ca.crt')
trust.verify_flags &= ~ssl.VERIFY_X509_STRICT
seen = set()


def send(method, path, body, headers):
    server = http.client.HTTPSConnection('127.0.0.1', int(target), context=trust)
    server.request(method, path, body, headers)
    response = server.getresponse()
    return response.status, response.read()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True

    def respond(self, status, body, missing=0):
        self.send_response_only(status)
        self.send_header('Content-Length', len(body) + missing)
        self.end_headers()
        self.wfile.write(body)

    def update_status(self, deployment):
        patch = {'status': {'observedGeneration': deployment['metadata']['generation']}}
        send('PATCH', self.path.split('?')[0] + '/status', json.dumps(patch),
             {'Authorization': self.headers['Authorization'],
              'Content-Type': 'application/merge-patch+json'})

    def relay(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        status, response = send(self.command, self.path, body, self.headers)
        write = self.command, self.path, body if self.command == 'POST' else b'managedFields' in body
        if (self.command == 'GET' or 'dryRun' in self.path or 'reviews' in self.path or
                status >= 300 or write in seen):
            return self.respond(status, response)
        seen.add(write)
        print(self.command, self.path, flush=True)
        if self.command == 'PUT' and '/deployments/' in self.path:
            self.update_status(json.loads(response))
        self.close_connection = fault != '504'
        if fault == 'truncate':
            self.respond(status, response[:10], missing=1)
        elif fault == '504':
            self.respond(504, b'')

    do_GET = do_POST = do_PUT = do_PATCH = relay


proxy = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f'{pki}/server.crt', f'{pki}/server.key')
proxy.socket = context.wrap_socket(proxy.socket, server_side=True)
print(proxy.server_port, flush=True)
proxy.serve_forever()

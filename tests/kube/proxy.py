"""A proxy on 127.0.0.1 that forwards every connection to one loopback port.

usage: proxy.py http|https|socks5 PORT TARGET_PORT CERTIFICATE_WITHOUT_SUFFIX

It requires the user "me" with the password "treasure/1", and prints the address
that each client asks for.
"""
import base64
import select
import socket
import socketserver
import ssl
import sys

scheme, port, target, identity = sys.argv[1:]
USER, PASSWORD = b'me', b'treasure/1'


class Handler(socketserver.StreamRequestHandler):
    rbufsize = 0

    def read(self, count):
        return b''.join(self.rfile.read(1) for _ in range(count))

    def counted(self):
        return self.read(self.read(1)[0])

    def socks(self):
        self.read(1)
        self.counted()
        self.wfile.write(b'\5\2')
        self.read(1)
        if (self.counted(), self.counted()) != (USER, PASSWORD):
            self.wfile.write(b'\1\1')
            return None
        self.wfile.write(b'\1\0')
        named = self.read(4)[3] == 3
        host = self.counted().decode() if named else socket.inet_ntoa(self.read(4))
        address = f'{host}:{int.from_bytes(self.read(2), "big")}'
        self.wfile.write(b'\5\0\0\1' + bytes(6))
        return address

    def connect(self):
        lines = list(iter(lambda: self.rfile.readline().strip(), b''))
        login = b'Basic ' + base64.b64encode(USER + b':' + PASSWORD)
        if b'Proxy-Authorization: ' + login not in lines:
            self.wfile.write(b'HTTP/1.1 407 Login\r\nContent-Length: 0\r\n\r\n')
            return None
        self.wfile.write(b'HTTP/1.1 200 OK\r\n\r\n')
        return lines[0].split()[1].decode()

    def handle(self):
        address = self.socks() if scheme == 'socks5' else self.connect()
        if address is None:
            return
        print(address, flush=True)
        with socket.create_connection(('127.0.0.1', int(target))) as server:
            other = {server: self.request, self.request: server}
            while True:
                for source in select.select(list(other), [], [])[0]:
                    data = source.recv(1 << 16)
                    if not data:
                        return
                    other[source].sendall(data)


socketserver.ThreadingTCPServer.allow_reuse_address = True
proxy = socketserver.ThreadingTCPServer(('127.0.0.1', int(port)), Handler)
if scheme == 'https':
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f'{identity}.crt', f'{identity}.key')
    proxy.socket = context.wrap_socket(proxy.socket, server_side=True)
print('listening', flush=True)
proxy.serve_forever()

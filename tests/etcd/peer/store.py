#!/usr/bin/env python3
"""An S3 proxy that injects failures that a real store cannot produce on demand.

store.py SCENARIO [URL] listens on a free port of 127.0.0.1 and prints it.  It
forwards requests to the store at URL, except as the scenario specifies, and
runs until it is killed.  Like Ceph, it always rejects a request with a header
that must be signed and is not.

  log      prints each request
  busy     rejects each request once with SlowDown
  late     fails the first completion of a multipart upload, with status 200
  lost     completes a multipart upload, but drops the first response
  halting  starts its response to a completion at once, and the first time
           disconnects without completing the upload
  mute     completes multipart uploads, but cuts off every response
  cut      truncates the first download
  silent   accepts the first upload without responding, and stalls halfway
           through the first download
  old      supports only ListObjects version 1, with two objects per page
  older    like old, but sends no continuation marker and does not encode names
  stuck    always sends the first page, marked as truncated
  moved    redirects to a separate host in the region eu-central-1
  locked   applies the rule of AWS for a bucket with Object Lock: every PUT,
           even an empty one, needs a matching Content-MD5
  small    rejects bodies of more than 1 MiB, as nginx does by default
  r2       imitates Cloudflare R2: 401 for a wrong key, no versioning, equal
           parts, and a firewall that requires a User-Agent
  gcs      imitates Google Cloud Storage: 404 for deleting a missing object, 411
           without a Content-Length, no DeleteObjects, and generations
  failing  fails requests whose path matches the pattern in FAILING, with a
           status that is not retried
  denying  prints each request, and denies access if it matches the pattern in
           the file DENIED_FILE, with the error code DENIED_CODE if that is set
  pausing  like denying, but holds a request for as long as it matches
  portal   responds to every request with 200 and a web page, as a proxy may
  nowhere  responds to every request with 404 and no body
  expired  reports that the session token has expired
  other    does not speak HTTP
  machine  acts as an instance metadata service, which returns the credentials
           in ACCESS and SECRET
"""
import base64
import hashlib
import http.client
import http.server
import json
import os
import re
import sys
import threading
import time
import urllib.parse
import xml.sax.saxutils

SCENARIO = sys.argv[1]
STORE = sys.argv[2].split("//")[-1] if len(sys.argv) > 2 else ""
ROLES = "/latest/meta-data/iam/security-credentials/"
MOVED = (b"<Error><Code>PermanentRedirect</Code><Message>elsewhere</Message>"
         b"</Error>")
seen, lock = set(), threading.Lock()
first_list = []
objects, part_sizes = set(), {}


def plain(match):
    """Return a name without URL encoding, escaped for XML."""
    name = urllib.parse.unquote_plus(match[1].decode())
    return f"<Key>{xml.sax.saxutils.escape(name)}</Key>".encode()


def short_list(data):
    """Rewrite a listing as an old store would return it."""
    items = re.findall(rb"<Contents>.*?</Contents>", data, re.S)
    key = re.compile(rb"<Key>(.*?)</Key>", re.S)
    more = len(items) > 2 or SCENARIO == "stuck"
    out = b"<IsTruncated>%s</IsTruncated>" % (b"true" if more else b"false")
    if SCENARIO == "older":
        items = [key.sub(plain, i) for i in items]
    else:
        out += b"<EncodingType>url</EncodingType>"
    if SCENARIO == "old" and more:
        out += b"<NextMarker>%s</NextMarker>" % key.search(items[1])[1]
    return b"<R>%s%s</R>" % (out, b"".join(items[:2]))


def first(what):
    """Return whether this is the first call with this argument."""
    with lock:
        new = what not in seen
        seen.add(what)
    if new:
        print("played for", what, file=sys.stderr, flush=True)
    return new


class Peer(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, body, headers=(), length=None):
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "connection",
                                    "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(length or len(body)))
        self.end_headers()
        # A body after a HEAD response would be read as the next response.
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code><Message>as asked"
                            "</Message></Error>".encode())

    def break_off(self):
        """Without a length, closing the connection ends the body."""
        self.send_response_only(200)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(b'<?xml version="1.0"?>\n  <CompleteMultipartUpload')
        self.drop()

    def drop(self):
        self.close_connection = True

    def pass_on(self, body):
        there = http.client.HTTPConnection(STORE)
        there.putrequest(self.command, self.path, skip_host=True,
                         skip_accept_encoding=True)
        for name, value in self.headers.items():
            if name.lower() != "expect":
                there.putheader(name, value)
        there.endheaders(body)
        got = there.getresponse()
        data = got.read()
        there.close()
        return got, data

    def tell_keys(self):
        token = self.headers.get("X-aws-ec2-metadata-token")
        if self.command == "PUT":
            self.answer(200, b"proof")
        elif token != "proof":
            self.answer(401, b"")
        elif self.path == ROLES:
            self.answer(200, b"backup")
        elif self.path == ROLES + "backup":
            self.answer(200, json.dumps({
                "Code": "Success", "AccessKeyId": os.environ["ACCESS"],
                "SecretAccessKey": os.environ["SECRET"], "Token": ""}).encode())
        else:
            self.answer(404, b"")

    def is_denied(self):
        with open(os.environ["DENIED_FILE"]) as pattern:
            return re.match(pattern.read().strip() or "$",
                            f"{self.command} {self.path}")

    def has_unsigned_header(self):
        signed = re.search("SignedHeaders=([^,]*)", self.headers.get("Authorization", ""))
        return signed and any(
            name.startswith(("host", "content-type", "content-md5", "x-amz-"))
            and name not in signed[1].split(";") for name in map(str.lower, self.headers))

    def r2_refusal(self, body):
        upload = re.search("uploadId=([^&]*)", self.path)
        if "User-Agent" not in self.headers:
            return 403, "AccessDenied"
        if re.search("[?&]version", self.path):
            return 501, "NotImplemented"
        if upload and self.command == "PUT":
            sizes = part_sizes.setdefault(upload[1], [])
            if sizes and (sizes[-1] != sizes[0] or len(body) > sizes[0]):
                return 400, "InvalidPart"
            sizes.append(len(body))
        return None

    def gcs_refusal(self):
        key, _, query = self.path.partition("?")
        if self.command in ("PUT", "POST"):
            if "Content-Length" not in self.headers:
                return 411, "MissingContentLength"
            if query.startswith("delete"):
                return 400, "InvalidArgument"
            objects.add(key)
        if self.command == "DELETE":
            if key not in objects:
                return 404, "NoSuchKey"
            objects.discard(key)
        return None

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        joins = self.command == "POST" and "uploadId=" in self.path
        if SCENARIO in ("log", "denying", "pausing"):
            sys.stderr.write(f"{self.command} {self.path}\n")
        if self.has_unsigned_header():
            return self.refuse(403, "AccessDenied")
        if SCENARIO == "denying" and self.is_denied():
            return self.refuse(403, os.environ.get("DENIED_CODE", "AccessDenied"))
        while SCENARIO == "pausing" and self.is_denied():
            first("pause")
            time.sleep(0.05)
        if SCENARIO == "machine":
            return self.tell_keys()
        if SCENARIO == "busy" and first((self.command, self.path)):
            return self.refuse(503, "SlowDown")
        if SCENARIO == "moved" and "eu-central-1" not in self.headers["Host"]:
            return self.answer(301, b"" if self.command == "HEAD" else MOVED,
                               [("x-amz-bucket-region", "eu-central-1")])
        if SCENARIO == "silent" and self.command == "PUT" and first("put"):
            return time.sleep(600)
        if SCENARIO == "failing" and \
                re.search(os.environ["FAILING"], self.path):
            return self.refuse(507, "BackendDown")
        if SCENARIO == "portal":
            return self.answer(200, b"<html><body>Sign in</body></html>")
        if SCENARIO == "nowhere":
            return self.answer(404, b"")
        if SCENARIO == "expired":
            return self.refuse(400, "ExpiredToken")
        if SCENARIO == "other":
            self.wfile.write(b"SSH-2.0-OpenSSH_9.2\r\n")
            return self.drop()
        if SCENARIO == "locked" and self.command == "PUT":
            first("put")
            md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
            if self.headers["Content-MD5"] != md5:
                print("rejected", self.path, file=sys.stderr, flush=True)
                return self.refuse(400, "InvalidRequest")
        if SCENARIO == "late" and joins and first("join"):
            return self.refuse(200, "InternalError")
        if SCENARIO == "halting" and joins and first("join"):
            return self.break_off()
        if SCENARIO == "small" and len(body) > 1 << 20:
            return self.answer(413, b"<html>Request Entity Too Large</html>")
        if SCENARIO == "r2" and (refusal := self.r2_refusal(body)):
            return self.refuse(*refusal)
        if SCENARIO == "gcs" and (refusal := self.gcs_refusal()):
            return self.refuse(*refusal)
        got, data = self.pass_on(body)
        if SCENARIO == "r2" and got.status == 403:
            return self.refuse(401, "Unauthorized")
        if SCENARIO == "gcs" and "versions=" in self.path:
            data = data.replace(b"VersionId>", b"Generation>")
        if SCENARIO == "mute" and joins:
            first("join")
            return self.break_off()
        if SCENARIO == "lost" and joins and first("join"):
            return self.drop()
        if SCENARIO == "cut" and self.command == "GET" and \
                got.getheader("x-amz-meta-sha256") and first("get"):
            self.answer(got.status, data[:len(data) // 2], got.getheaders(),
                        len(data))
            return self.drop()
        if SCENARIO == "silent" and self.command == "GET" and \
                got.getheader("x-amz-meta-sha256") and first("get"):
            self.answer(got.status, data[:len(data) // 2], got.getheaders(),
                        len(data))
            return time.sleep(600)
        if SCENARIO in ("old", "older", "stuck") and "prefix=" in self.path:
            first_list.append(short_list(data))
            data = first_list[0 if SCENARIO == "stuck" else -1]
        length = got.getheader("Content-Length")
        return self.answer(got.status, data, got.getheaders(),
                           int(length) if self.command == "HEAD" and length
                           else None)

    do_GET = do_PUT = do_POST = do_DELETE = do_HEAD = handle_any


http.server.ThreadingHTTPServer.request_queue_size = 128
server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Peer)
print(server.server_port, flush=True)
server.serve_forever()

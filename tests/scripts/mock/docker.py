"""The Docker daemons of a cluster's hosts, without real containers.

    docker.py DIR BUILD-DIR HOST...

Serves DIR/HOST.sock until it is killed.  Every request is appended to DIR/log
as "HOST VERB CONTAINER ARGUMENTS...".  Helper containers exit at once with a
plausible result.  All hosts have the snapshots in DIR/snapshots, and the
interrupted restores in DIR/restores.json.  If DIR/images exists, the image that
a host imports is stored there as HOST.tar.  If DIR/HOST exists, it has that
host's other files, and the last upload is stored in it as upload.tar.

Each line of DIR/rules is a JSON object that changes how requests are handled:

    on      a regular expression that the log line must match
    skip    ignore this many matching requests first
    times   apply to this many requests only
    hold    delay the response until this file exists in DIR
    status  respond with this error
    body    respond with this text
    exit    the container exits with this code
    oom     ... and was killed for lack of memory
    stdout  ... after this output
"""
import collections
import datetime
import http.server
import io
import json
import os
import re
import socketserver
import subprocess
import sys
import tarfile
import threading
import time
import urllib.parse
import uuid

DIGEST = "../digest"    # of the image; shared, so that one test sends it
BUILD = sys.argv[2]
lock = threading.Lock()
matches = collections.Counter()


def read(path):
    try:
        with open(path) as f:
            return f.read()
    except FileNotFoundError:
        return ""


def find_rule(line):
    with lock:
        with open("log", "a") as f:
            print(line, file=f)
        for text in read("rules").splitlines():
            rule = json.loads(text)
            if not re.search(rule["on"], line):
                continue
            matches[text] += 1
            n = matches[text] - rule.get("skip", 0)
            if 0 < n <= rule.get("times", n):
                return rule
    return {}


def arguments(config):
    return (config.get("Entrypoint") or [])[1:] + (config.get("Cmd") or [])


def output_of(args):
    """What one of Lifeboat's programs prints."""
    if args[:2] == ["swap", "list"]:
        return read("restores.json") or "[]"
    if args[:1] == ["backups"]:
        return subprocess.check_output(
            [BUILD + "/lifeboat-onhost", "backups", "snapshots"], text=True)
    if args[:1] in (["data-dir"], ["ask"]):
        with open("content.json") as f:
            return f.read()
    if args[:1] == ["look"]:
        return json.dumps({"disks": [{"freeBytes": 1 << 40}]})
    return "{}" if args[:2] == ["kubeadm", "look"] else ""


def set_state(container, status, code=0, oom=False):
    container["State"] = {"Status": status, "Running": status == "running",
                          "ExitCode": code, "OOMKilled": oom}


class Docker(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def read_body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size + 2)[:size])
        self.rfile.readline()
        return b"".join(chunks)

    def reply(self, body=b"", status=200):
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def find(self, name):
        for c in list(self.server.containers.values()):
            if name in (c["Id"], c["Name"][1:]):
                return c
        return None

    def route(self):
        url = urllib.parse.urlsplit(self.path)
        self.query = dict(urllib.parse.parse_qsl(url.query))
        parts = re.sub(r"^/v[\d.]+", "", url.path).split("/")[1:]
        self.config, container, name = {}, None, ""
        self.body = body = self.read_body()
        if parts == ["containers", "create"]:
            verb, name = "create", self.query["name"]
            self.config = json.loads(body)
        elif parts == ["containers", "json"]:
            verb = "list"
        elif parts[0] == "containers":
            verb = parts[2] if len(parts) > 2 else "remove"
            verb = "inspect" if verb == "json" else verb
            container = self.find(parts[1])
            name = container["Name"][1:] if container else parts[1]
            self.config = container["Config"] if container else {}
        elif parts[0] == "images":
            verb = "image" if self.command == "GET" else "import"
        else:
            verb = parts[0]
        self.rule = find_rule(" ".join(
            [self.server.host, verb, name, *arguments(self.config)[:6]]))
        while "hold" in self.rule and not os.path.exists(self.rule["hold"]):
            time.sleep(0.02)
        if "status" in self.rule:
            self.reply({"message": "injected failure"}, self.rule["status"])
        elif "body" in self.rule:
            self.reply(self.rule["body"].encode())
        elif not name or verb == "create":
            getattr(self, verb + "_")()
        elif container and container["Id"] in self.server.containers:
            getattr(self, verb + "_")(container)
        else:
            self.reply({"message": "No such container: " + name}, 404)

    do_GET = do_POST = do_PUT = do_DELETE = route

    def version_(self):
        self.reply({"ApiVersion": "1.41", "Version": "20.10.24"})

    def info_(self):
        now = datetime.datetime.now(datetime.timezone.utc)
        self.reply({"SystemTime": now.isoformat()})

    def image_(self):
        digest = "" if os.path.isdir("images") else read(DIGEST)
        self.reply({"Config": {"Labels": {"lifeboat.digest": digest}}})

    def import_(self):
        if os.path.isdir("images"):
            with open(f"images/{self.server.host}.tar", "wb") as f:
                f.write(self.body)
        with lock, open(DIGEST, "w") as f:
            f.write(self.query.get("changes", "").rpartition("=")[2])
        self.reply()

    def list_(self):
        self.reply([{"Id": c["Id"], "Names": [c["Name"]],
                     "State": c["State"]["Status"], "Created": c["Since"],
                     "Labels": c["Config"].get("Labels")}
                    for c in list(self.server.containers.values())])

    def create_(self):
        c = {"Id": uuid.uuid4().hex * 2, "Name": "/" + self.query["name"],
             "Config": self.config,
             "HostConfig": self.config.get("HostConfig", {}),
             "Since": int(time.time()) - int(self.query.get("age", 0))}
        set_state(c, "created")
        with lock:
            taken = self.find(self.query["name"])
            if not taken:
                self.server.containers[c["Id"]] = c
        if taken:
            self.reply({"message": "Conflict"}, 409)
        else:
            self.reply({"Id": c["Id"]}, 201)

    def inspect_(self, c):
        self.reply(c)

    def remove_(self, c):
        self.server.containers.pop(c["Id"], None)
        self.reply()

    def attach_(self, c):
        self.close_connection = True
        try:
            # The client may have exited before reply() returns.
            self.reply()
            self.rfile.read()
        finally:
            if c["State"]["Running"]:
                self.server.containers.pop(c["Id"], None)

    def start_(self, c):
        if "exit" in self.rule:
            set_state(c, "exited", self.rule["exit"], "oom" in self.rule)
        else:
            set_state(c, "running")
        self.reply()

    def stop_(self, c):
        set_state(c, "exited")
        self.reply()

    def update_(self, _):
        self.reply()

    def wait_(self, c):
        set_state(c, "exited", self.rule.get("exit", 0))
        c["Output"] = self.rule.get("stdout") or output_of(
            arguments(c["Config"]))
        self.reply({"StatusCode": c["State"]["ExitCode"]})

    def logs_(self, c):
        text = c.get("Output", "").encode()
        self.reply(b"\1\0\0\0" + len(text).to_bytes(4, "big") + text)

    def archive_(self, _):
        path = "snapshots/" + os.path.basename(self.query["path"])
        if not os.path.isfile(path):
            path = self.server.host + self.query["path"].removeprefix("/host")
        if self.command == "PUT":
            if os.path.isdir(self.server.host):
                with open(self.server.host + "/upload.tar", "wb") as f:
                    f.write(self.body)
            self.reply()
        elif os.path.exists(path):
            data = io.BytesIO()
            with tarfile.open(fileobj=data, mode="w") as tar:
                tar.add(path, os.path.basename(path))
            self.reply(data.getvalue())
        else:
            self.reply({"message": "No such file"}, 404)


class Host(socketserver.ThreadingUnixStreamServer):
    daemon_threads = True

    def __init__(self, host):
        super().__init__(host + ".sock", Docker)
        self.host = host
        self.containers = {}

    def handle_error(self, *args):
        # Tests kill clients in the middle of requests.
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(*args)


os.chdir(sys.argv[1])
for server in [Host(host) for host in sys.argv[3:]]:
    threading.Thread(target=server.serve_forever).start()
with open("ready", "w"):
    pass

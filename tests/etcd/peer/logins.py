"""Imitate cloud services on loopback.  Prints the port, and logs to stderr.

  /metadata/...  Azure's instance metadata, with the token in the file argv[1]
  /bucket        an empty S3 bucket of two pages.  Two hours pass after the first
                 page, and the session token "old" expires.
  /blobs         an Azure container whose first page is empty
"""
import http.server
import json
import sys
import time


class Handler(http.server.BaseHTTPRequestHandler):
    def identity(self):
        if self.headers["Metadata"] != "true" or "client_id=unknown" in self.path:
            return 400, json.dumps({"error_description": "Identity not found"})
        with open(sys.argv[1]) as token:
            return 200, json.dumps({"access_token": token.read(),
                                    "expires_on": str(int(time.time()) + 3600)})

    def page(self):
        if self.path.startswith("/blobs?") and "marker=2%21a" not in self.path:
            return 200, "\ufeff<L><Blobs/><NextMarker>2!a</NextMarker></L>"
        if self.path.startswith("/blobs?"):
            return 200, "<L><Blobs><Blob><Name>second</Name></Blob></Blobs><NextMarker/></L>"
        if "token=next" not in self.path:
            return 200, ("<L><IsTruncated>true</IsTruncated><NextContinuationToken>"
                         "next</NextContinuationToken></L>")
        if self.headers["x-amz-security-token"] == "old":
            return 400, "<Error><Code>ExpiredToken</Code></Error>"
        return 200, "<L><IsTruncated>false</IsTruncated></L>"

    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + 7200 * ("token=next" in self.path))

    def do_GET(self):
        is_identity = self.path.startswith("/metadata/identity/oauth2/token?")
        status, text = self.identity() if is_identity else self.page()
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()

"""The service and the clients of SiteFailoverIT. Both end with their input.

traffic.py serve           responds on port 8080 with the address at which it was called
traffic.py request FILE    calls the gateway without retries, and appends each status and body to the file as a line
"""

import http.client
import http.server
import sys
import threading
import time

CLIENTS = 8
PAUSE_SECONDS = 0.05


class Service(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        address = self.connection.getsockname()[0]
        self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(address)}\r\n\r\n{address}".encode())


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


def request(file):
    gateway = http.client.HTTPConnection("127.0.0.1", 8000, timeout=30)
    with open(file, "ab", buffering=0) as results:
        while True:
            try:
                gateway.request("GET", "/web/")
                response = gateway.getresponse()
                results.write(b"%d %s\n" % (response.status, response.read()))
            except (OSError, http.client.HTTPException) as error:
                results.write(f"{error!r}\n".encode())
                gateway.close()
            time.sleep(PAUSE_SECONDS)


if sys.argv[1] == "serve":
    threading.Thread(target=Server(("", 8080), Service).serve_forever, daemon=True).start()
else:
    for _ in range(CLIENTS):
        threading.Thread(target=request, args=[sys.argv[2]], daemon=True).start()
print("started", flush=True)
sys.stdin.read()

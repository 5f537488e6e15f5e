"""The two small servers of the drill. A request has its id at the end of its path, and a gRPC call as its message.

programs.py instance NAME [grpc]    responds with NAME on port 8080, and to gRPC on 9090; prints the id of each POST and call
programs.py grpc-client PORT TARGET  makes one call to xds:///TARGET:rpc for each HTTP request, so that it can be driven like a gateway
programs.py grpc-channels ...       the same with a new channel for each call

A TARGET that begins with "ipv4:" is a list of addresses, for a channel with gRPC's defaults. A call has a deadline of 3 s, or the
seconds in the file "deadline".

An instance responds with 500 while its directory has the file "failing". For /health, that file is "unhealthy". If the file
"work" exists at its start, it has one worker, and each request except /health takes the seconds in that file. With the file
"banner", a client that sends nothing gets the banner of SSH.
"""

import http.server
import importlib
import os
import select
import socketserver
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path


def serve(port: int, respond: Callable[[str, str], tuple[int, str]], one_worker: bool = False) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self) -> None:
            if os.path.exists("banner") and not select.select([self.connection], [], [], 0.1)[0]:
                self.wfile.write(b"SSH-2.0-Drill\r\n")
            super().handle()

        def do_GET(self) -> None:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if "Transfer-Encoding" in self.headers:
                while self.rfile.readline().strip():
                    pass
            status, text = respond(self.command, self.path.rpartition("/")[2])
            self.close_connection |= one_worker
            closing = "Connection: close\r\n" if self.close_connection else ""
            self.wfile.write(f"HTTP/1.1 {status} Done\r\n{closing}Content-Length: {len(text.encode())}\r\n\r\n{text}".encode())

        do_POST = do_GET

    class Server(socketserver.TCPServer if one_worker else socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True
        # The kernel keeps accepting connections for a frozen instance.
        request_queue_size = 100 if one_worker else 4096

    Server(("", port), Handler).serve_forever()


def instance(name: str, with_grpc: bool) -> None:
    work_seconds = float(Path("work").read_text()) if os.path.exists("work") else 0

    def respond(method: str, request_id: str) -> tuple[int, str]:
        if method == "POST":
            os.write(sys.stdout.fileno(), f"executed {request_id}\n".encode())
        if work_seconds and request_id != "health":
            time.sleep(work_seconds)
        return 500 if os.path.exists("unhealthy" if request_id == "health" else "failing") else 200, name

    if with_grpc:
        grpc = importlib.import_module("grpc")
        call = grpc.unary_unary_rpc_method_handler(lambda message, context: (
            name.encode() if respond("POST", message.decode())[0] == 200 else context.abort(grpc.StatusCode.INTERNAL, name)))
        server = grpc.server(ThreadPoolExecutor(), [grpc.method_handlers_generic_handler("Drill", {"Call": call})])
        server.add_insecure_port("0.0.0.0:9090")
        server.start()
    serve(8080, respond, one_worker=work_seconds > 0)


def grpc_client(port: int, target: str, new_channels: bool) -> None:
    grpc = importlib.import_module("grpc")
    # Tomcat refuses the default authority, whose port is not a number.
    options = [("grpc.default_authority", "web")]
    name = f"xds:///{target}:rpc"
    if target.startswith("ipv4:"):
        name, options = target, [("grpc.lb_policy_name", "round_robin")]
    lasting = None if new_channels else grpc.insecure_channel(name, options)
    deadline = float(Path("deadline").read_text()) if os.path.exists("deadline") else 3

    def respond(_method: str, request_id: str) -> tuple[int, str]:
        channel = lasting or grpc.insecure_channel(name, options)
        try:
            return 200, channel.unary_unary("/Drill/Call")(request_id.encode(), timeout=deadline).decode()
        except grpc.RpcError as error:
            return 502, f"{error.code().name}: {error.details()}"
        finally:
            if new_channels:
                channel.close()

    serve(port, respond)


if __name__ == "__main__":
    if sys.argv[1] == "instance":
        instance(sys.argv[2], "grpc" in sys.argv[3:])
    else:
        grpc_client(int(sys.argv[2]), sys.argv[3], sys.argv[1] == "grpc-channels")

"""An instance for the rows of gateways-check. It responds with its name, and prints the id of each request that it executes.

instance.py NAME PORT http|grpc WORK_SECONDS ERROR_PERIOD

With WORK_SECONDS, it has one worker and an accept queue of 100. With ERROR_PERIOD, one in so many requests gets status 500, as
all do while its directory has the file "failing". A request whose id begins with "crash" ends the process, and one with "close"
its connection. A gRPC server cannot close one connection, so it returns UNAVAILABLE, the status of a lost connection.
"""

import importlib
import itertools
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent))
from disasters.programs import serve

NAME, PORT, PROTOCOL, WORK_SECONDS, ERROR_PERIOD = sys.argv[1], int(sys.argv[2]), sys.argv[3], float(sys.argv[4]), int(sys.argv[5])
numbers = itertools.count(1)


def respond(_method: str, request_id: str) -> tuple[int, str]:
    failing = os.path.exists("failing")
    if request_id != "health":
        os.write(sys.stdout.fileno(), f"executed {request_id}\n".encode())
        if request_id.startswith("crash"):
            os._exit(1)
        if request_id.startswith("close"):
            raise ConnectionAbortedError
        time.sleep(0 if failing else WORK_SECONDS)
    return 500 if failing or (ERROR_PERIOD and next(numbers) % ERROR_PERIOD == 0) else 200, f"instance:{NAME};"


def serve_grpc() -> None:
    grpc = importlib.import_module("grpc")

    def call(message: bytes, context: Any) -> bytes:
        try:
            status, text = respond("POST", message.decode())
        except ConnectionAbortedError:
            context.abort(grpc.StatusCode.UNAVAILABLE, "")
        return text.encode() if status == 200 else context.abort(grpc.StatusCode.INTERNAL, text)

    handler = grpc.method_handlers_generic_handler("Drill", {"Call": grpc.unary_unary_rpc_method_handler(call)})
    server = grpc.server(ThreadPoolExecutor(1 if WORK_SECONDS else None), [handler])
    server.add_insecure_port(f"0.0.0.0:{PORT}")
    server.start()
    server.wait_for_termination()


serve_grpc() if PROTOCOL == "grpc" else serve(PORT, respond, one_worker=WORK_SECONDS > 0)

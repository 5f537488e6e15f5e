"""Both ends of the cases for gRPC. It needs the Python that has gRPC.

calls.py serve                    serves port 9090 of all addresses of its host
calls.py CASE TARGET [ADDRESS..]  plays a case on a new channel, and prints what it has observed
"""

import asyncio
import importlib
import sys
import time
from collections.abc import AsyncIterator
from typing import Any

from wire import LARGE, PATIENCE_SECONDS, STREAMS, digest

grpc = importlib.import_module("grpc")
OPTIONS = [("grpc.max_receive_message_length", -1)]


async def serve() -> None:
    async def echo(message: bytes, _context: Any) -> bytes:
        return message

    async def address(_message: bytes, context: Any) -> bytes:
        # gRPC shows only the peer. A connection to an address of the same host also comes from that address.
        return context.peer().split(":")[1].encode()

    async def events(message: bytes, _context: Any) -> AsyncIterator[bytes]:
        yield message
        await asyncio.Event().wait()

    methods = {"Echo": grpc.unary_unary_rpc_method_handler(echo), "Address": grpc.unary_unary_rpc_method_handler(address),
               "Events": grpc.unary_stream_rpc_method_handler(events)}
    server = grpc.aio.server(handlers=[grpc.method_handlers_generic_handler("Traffic", methods)], options=OPTIONS)
    server.add_insecure_port("0.0.0.0:9090")
    await server.start()
    await server.wait_for_termination()


async def call(channel: Any, method: str, message: bytes = b"") -> bytes:
    return await channel.unary_unary(f"/Traffic/{method}")(message, timeout=4 * PATIENCE_SECONDS)


async def large(channel: Any) -> str:
    return digest(await call(channel, "Echo", LARGE))


async def streams(channel: Any) -> str:
    opened: list[Any] = []
    try:
        while len(opened) < STREAMS:
            batch = [channel.unary_stream("/Traffic/Events")(b"first") for _ in range(100)]
            await asyncio.wait_for(asyncio.gather(*(stream.read() for stream in batch)), PATIENCE_SECONDS)
            opened += batch
    except (grpc.RpcError, TimeoutError) as error:
        sys.exit(f"after {len(opened)} streams: {error.details() if isinstance(error, grpc.RpcError) else 'timeout'}")
    return digest(await call(channel, "Echo"))


async def instances(channel: Any) -> str:
    missing, progress = set(sys.argv[3:]), time.monotonic()
    while missing and time.monotonic() < progress + PATIENCE_SECONDS:
        if (address := (await call(channel, "Address")).decode()) in missing:
            missing.remove(address)
            progress = time.monotonic()
    return f"{len(missing)} instances get no request"


async def play(case: str, target: str) -> None:
    async with grpc.aio.insecure_channel(target, OPTIONS) as channel:
        try:
            print(await {"large": large, "streams": streams, "instances": instances}[case](channel))
        except grpc.RpcError as error:
            sys.exit(f"{error.code().name}: {error.details()}")


asyncio.run(serve() if sys.argv[1] == "serve" else play(*sys.argv[1:3]))

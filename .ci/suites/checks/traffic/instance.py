"""An HTTP server on port 8080 of all addresses of its host. Each address is one instance. A request says which response it wants.

/address                    the address of the instance
/respond?status&headers&..  that response, with a body in hex, after the delay in seconds
/redirect?to                status 302 to that path, at the Host of the request
/cookies?count&size         that many cookies of that size
/download                   the large body; with ?chunked, without a length
/events?type&delay          one event, and another after the delay; the response never ends
/socket                     a WebSocket that returns each frame
any other path              the request as JSON
"""

import asyncio
import base64
import contextlib
import hashlib
import json
import resource
from collections.abc import AsyncIterator
from urllib.parse import parse_qsl

from wire import CLOSE_FRAME, LARGE, PREFIX, extension_size, frame, masked

PIECE = 2**18


class Connection:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.method = ""
        self.headers: dict[str, str] = {}

    async def serve(self) -> None:
        with contextlib.closing(self.writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while self.headers.get("connection") != "close":
                await self.exchange()

    async def exchange(self) -> None:
        first, *lines = (await self.reader.readuntil(b"\r\n\r\n")).decode("latin-1").strip().split("\r\n")
        self.method, target, _ = first.split(" ")
        self.headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
        if "expect" in self.headers:
            self.head(100, [])
        size, sha1 = 0, hashlib.sha1()
        async for piece in self.body():
            size += len(piece)
            sha1.update(piece)
        target = target.removeprefix(PREFIX)
        path, _, query = target.partition("?")
        asked = dict(parse_qsl(query))
        match path:
            case "/address":
                self.respond(200, [], self.writer.get_extra_info("sockname")[0].encode())
            case "/respond":
                await asyncio.sleep(int(asked["delay"]))
                self.respond(int(asked["status"]), json.loads(asked["headers"]), bytes.fromhex(asked.get("body", "")))
            case "/redirect":
                self.respond(302, [("Location", f"http://{self.headers['host']}{asked['to']}")], b"")
            case "/cookies":
                self.respond(200, [("Set-Cookie", f"c{n}={'c' * int(asked['size'])}") for n in range(int(asked["count"]))], b"")
            case "/download":
                await self.download("chunked" in asked)
            case "/events":
                await self.events(asked["type"], int(asked["delay"]))
            case "/socket" if "upgrade" in self.headers:
                await self.websocket()
            case _:
                seen = {"method": self.method, "target": target, "headers": self.headers, "body": f"{size} bytes, {sha1.hexdigest()}"}
                self.respond(200, [("Content-Type", "application/json")], json.dumps(seen).encode())

    async def body(self) -> AsyncIterator[bytes]:
        if "transfer-encoding" in self.headers:
            while size := int(await self.reader.readuntil(b"\r\n"), 16):
                yield (await self.reader.readexactly(size + 2))[:-2]
            await self.reader.readuntil(b"\r\n")
        else:
            for left in range(int(self.headers.get("content-length", 0)), 0, -PIECE):
                yield await self.reader.readexactly(min(left, PIECE))

    def head(self, status: int, headers: list[tuple[str, str]]) -> None:
        self.writer.write("".join([f"HTTP/1.1 {status} Done\r\n", *(f"{name}: {value}\r\n" for name, value in headers), "\r\n"]).encode())

    def chunk(self, data: bytes) -> None:
        self.writer.write(b"%x\r\n%b\r\n" % (len(data), data))

    def respond(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
        self.head(status, headers if status in (204, 304) else [*headers, ("Content-Length", str(len(body)))])
        if self.method != "HEAD":
            self.writer.write(body)

    async def download(self, chunked: bool) -> None:
        self.head(200, [("Transfer-Encoding", "chunked") if chunked else ("Content-Length", str(len(LARGE)))])
        for start in range(0, len(LARGE), PIECE):
            (self.chunk if chunked else self.writer.write)(LARGE[start:start + PIECE])
            await self.writer.drain()
        if chunked:
            self.chunk(b"")

    async def events(self, content_type: str, delay: int) -> None:
        self.head(200, [("Content-Type", content_type), ("Transfer-Encoding", "chunked")])
        self.chunk(b"data: first\n\n")
        if delay:
            await asyncio.sleep(delay)
            self.chunk(b"data: second\n\n")
        await self.reader.read()

    async def websocket(self) -> None:
        accept = hashlib.sha1(f"{self.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode()).digest()
        self.head(101, [("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Accept", base64.b64encode(accept).decode()),
                        ("Sec-WebSocket-Protocol", self.headers.get("sec-websocket-protocol", ""))])
        self.headers["connection"] = "close"
        kind = 0
        while kind != CLOSE_FRAME:
            kind, second = await self.reader.readexactly(2)
            size = int.from_bytes(await self.reader.readexactly(extension_size(second))) or second & 0x7F
            key = await self.reader.readexactly(4)
            self.writer.write(frame(kind, masked(await self.reader.readexactly(size), key)))


async def main() -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    server = await asyncio.start_server(lambda *streams: Connection(*streams).serve(), "0.0.0.0", 8080, backlog=4096, limit=PIECE)
    await server.serve_forever()


asyncio.run(main())

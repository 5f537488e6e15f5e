"""What applications send. Each case yields observations, which must be the same through a gateway as on the direct connection."""

import contextlib
import gzip
import json
import threading
import time
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException, HTTPResponse
from urllib.parse import urlencode, urljoin

from .wire import BINARY_FRAME, CLOSE_FRAME, LARGE, PATIENCE_SECONDS, SILENT_SECONDS, STREAMS, TEXT_FRAME, digest, extension_size, frame

# Pairs of what was tried and what was seen
Observations = Iterator[tuple[str, object]]
Headers = dict[str, str]
Body = bytes | Iterable[bytes] | None
# The client and the instances need a file descriptor for each stream.
STREAM_CASES = threading.Semaphore(3)


@dataclass(frozen=True)
class Route:
    """The way to the service. The addresses are those of the instances that must get requests."""

    port: int
    prefix: str = ""
    name: str = "127.0.0.1"  # in the Host header
    addresses: Sequence[str] = ()

    @contextlib.contextmanager
    def open(self, method: str, path: str, headers: Headers | None = None, body: Body = None) -> Iterator[HTTPConnection]:
        with contextlib.closing(HTTPConnection("127.0.0.1", self.port, PATIENCE_SECONDS)) as connection:
            # A gateway that refuses a body may respond and close the connection before all of it is sent.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.request(method, self.prefix + path, body, {"Host": f"{self.name}:{self.port}", **(headers or {})})
            yield connection

    def fetch(self, method: str, path: str, headers: Headers | None = None, body: Body = None) -> tuple[HTTPResponse, bytes]:
        with self.open(method, path, headers, body) as connection:
            response = connection.getresponse()
            return response, response.read()

    def echo(self, method: str = "GET", path: str = "/echo", headers: Headers | None = None, body: Body = None) -> object:
        """Returns the request as the instance has seen it, without the headers that a gateway adds."""
        with self.open(method, path, headers, body) as connection:
            seen = json.loads(expect(200, connection).read())
        return seen | {"headers": {name: seen["headers"].get(name.lower()) for name in headers or {}}}

    def respond(self, status: int, headers: list[tuple[str, str]], body: bytes = b"", method: str = "GET") -> object:
        """Returns a response as the client sees it, without the headers that a gateway adds."""
        response, received = self.fetch(method, response_path(status, headers, body), {"Accept-Encoding": "gzip"})
        names = [name for name, _ in headers] + ["Content-Encoding"] + ["Content-Length"] * (method == "HEAD")
        return response.status, received, {name: response.headers.get_all(name) for name in names}


def response_path(status: int, headers: list[tuple[str, str]], body: bytes = b"", delay: int = 0) -> str:
    return "/respond?" + urlencode({"status": status, "headers": json.dumps(headers), "body": body.hex(), "delay": delay})


def expect(status: int, connection: HTTPConnection) -> HTTPResponse:
    response = connection.getresponse()
    if response.status != status:
        raise HTTPException(f"status {response.status}: {response.read(150)!r}")
    return response


def pieces(data: bytes) -> Iterator[bytes]:
    return (data[start:start + 2**18] for start in range(0, len(data), 2**18))


def one_request(route: Route) -> Observations:
    yield "a request", route.echo()


def redirects(route: Route) -> Observations:
    """An application knows its public path, but takes the name and the port from the request."""
    base = f"http://{route.name}:{route.port}{route.prefix}"
    for title, path in {"relative": response_path(302, [("Location", "next?a=1")]),
                        "absolute path": response_path(307, [("Location", f"{route.prefix}/next?a=1")]),
                        "from Host": "/redirect?" + urlencode({"to": f"{route.prefix}/next?a=1"})}.items():
        response, _ = route.fetch("GET", path)
        yield title, (response.status, urljoin(base + path, response.getheader("Location")).removeprefix(base))
    yield "to another site", route.respond(303, [("Location", "https://login.example/?back=%2Fcart")])


def cookies(route: Route) -> Observations:
    values = ["id=1; Domain=shop.example; Path=/cart; HttpOnly", "theme=dark; Expires=Wed, 21 Oct 2099 07:28:00 GMT", "old=; Max-Age=0"]
    yield "Set-Cookie", route.respond(200, [("Set-Cookie", value) for value in values])
    yield "Cookie", route.echo(headers={"Cookie": 'id=1; theme=dark; quoted="a b"; token=YQ=='})


def large_request_headers(route: Route) -> Observations:
    yield "two of 8 KB", route.echo(headers={"Cookie": "id=" + "c" * 8000, "Authorization": "Bearer " + "a" * 8000})
    yield "one of 16 KB", route.echo(headers={"Authorization": "Negotiate " + "a" * 16384})


def large_response_headers(route: Route) -> Observations:
    for count, size in (4, 4000), (1, 16384):
        response, _ = route.fetch("GET", f"/cookies?count={count}&size={size}")
        yield f"{count} of {size} bytes", (response.status, [len(value) for value in response.headers.get_all("Set-Cookie", [])])


def methods(route: Route) -> Observations:
    for method in "GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND":
        yield method, route.echo(method)
        yield f"{method} with a body", route.echo(method, headers={"Content-Type": "application/json"}, body=b'{"a": 1}')
    yield "a chunked form", route.echo("POST", headers={"Content-Type": "application/x-www-form-urlencoded"}, body=[b"a=1", b"&b=%20+"])


def paths(route: Route) -> Observations:
    for path in ("/", "/a/", "/a%20b/%C3%A4", "/group%2Fproject", "/100%25", "/a+b,c:d@e;v=1", "/a?q=a%26b+c&q=%C3%A4&empty=&flag",
                 "/a?next=http://shop.example/b?c"):
        yield path, route.echo(path=path)


def odd_queries(route: Route) -> Observations:
    yield "a repeated parameter", route.echo(path="/a?name=x&size=1&name=y&size=2")
    yield "brackets beside escapes", route.echo(path="/a%20b?list[]=1&q=%20")


def underscores(route: Route) -> Observations:
    yield "request", route.echo(headers={"api_key": "1"})
    yield "response", route.respond(200, [("request_id", "1")])


def statuses(route: Route) -> Observations:
    text = ("Content-Type", "text/plain")
    yield "204", route.respond(204, [])
    yield "conditions", route.echo(headers={"If-None-Match": '"1"', "Range": "bytes=2-5", "If-Range": '"1"'})
    yield "304", route.respond(304, [("ETag", '"1"'), ("Cache-Control", "max-age=60")])
    yield "206", route.respond(206, [text, ("Content-Range", "bytes 2-5/10")], b"2345")
    yield "HEAD", route.respond(200, [text], b"0123456789", "HEAD")
    for status in 400, 401, 404, 418, 429, 500, 502, 503, 504:
        for method in "GET", "POST":
            yield f"{status} for {method}", route.respond(status, [text, ("Retry-After", "1")], b"the reason", method)
            # Errors in a row would be a fault of the instance.
            for _ in route.addresses:
                route.echo()


def compression(route: Route) -> Observations:
    packed = gzip.compress(b"text " * 1000, mtime=0)
    yield "response", route.respond(200, [("Content-Type", "text/plain"), ("Content-Encoding", "gzip"), ("ETag", '"1"')], packed)
    yield "request", route.echo("POST", headers={"Content-Encoding": "gzip", "Accept-Encoding": "gzip, br"}, body=packed)


def uploads(route: Route) -> Observations:
    length = {"Content-Length": str(len(LARGE))}
    yield "with a length", route.echo("PUT", headers=length, body=pieces(LARGE))
    yield "chunked", route.echo("POST", body=pieces(LARGE))
    with route.open("POST", "/echo", length | {"Expect": "100-continue"}) as connection:
        interim = b""
        while not interim.endswith(b"\r\n\r\n") and (byte := connection.sock.recv(1)):
            interim += byte
        yield "100 Continue", interim[:12]
        connection.send(pieces(LARGE))
        yield "after 100 Continue", json.loads(expect(200, connection).read())["body"]


def first_posts(route: Route) -> Observations:
    """Sends so many at once that some go to the dead instance before the gateway can know of it."""
    body = LARGE[:2**22]
    with ThreadPoolExecutor(9) as pool:
        posts = [pool.submit(route.echo, "POST", "/echo", {"Content-Length": str(len(body))}, pieces(body)) for _ in range(9)]
    yield "4 MiB each", [post.result() for post in posts]


def downloads(route: Route) -> Observations:
    for path in "/download", "/download?chunked=yes":
        yield path, digest(route.fetch("GET", path)[1])


def events_path(content_type: str = "text/event-stream", delay: int = 0) -> str:
    return f"/events?type={content_type}&delay={delay}"


def next_event(response: HTTPResponse) -> bytes:
    return response.readline() + response.readline()


def events(route: Route) -> Observations:
    for content_type in "text/event-stream", "application/x-ndjson":
        with route.open("GET", events_path(content_type)) as connection:
            yield content_type, next_event(expect(200, connection))


class WebSocket:
    def __init__(self, connection: HTTPConnection) -> None:
        self.socket, self.response = connection.sock, expect(101, connection)

    def exchange(self, kind: int, payload: bytes) -> tuple[int, str]:
        """Sends a message, and returns the kind and the content of the next one, which may have several frames."""
        self.socket.sendall(frame(kind, payload, b"mask"))
        kinds, message = [0], b""
        while not kinds[-1] & 0x80:
            first, second = self.response.fp.read(2)
            kinds.append(first)
            message += self.response.fp.read(int.from_bytes(self.response.fp.read(extension_size(second))) or second)
        return kinds[1] | 0x80, digest(message)


@contextlib.contextmanager
def open_websocket(route: Route) -> Iterator[WebSocket]:
    headers = {"Upgrade": "websocket", "Connection": "keep-alive, Upgrade", "Sec-WebSocket-Version": "13",
               "Sec-WebSocket-Key": "AAECAwQFBgcICQoLDA0ODw==", "Sec-WebSocket-Protocol": "chat"}
    with route.open("GET", "/socket", headers) as connection:
        yield WebSocket(connection)


def websockets(route: Route) -> Observations:
    with open_websocket(route) as socket:
        yield "handshake", [socket.response.getheader(f"Sec-WebSocket-{name}") for name in ("Accept", "Protocol")]
        yield "text", socket.exchange(TEXT_FRAME, b"hello")
        yield "256 KiB", socket.exchange(BINARY_FRAME, LARGE[:2**18])
        yield "close", socket.exchange(CLOSE_FRAME, (1000).to_bytes(2))[0]


def streams(route: Route) -> Observations:
    """Opens them in batches that fit into any accept queue."""
    with STREAM_CASES, contextlib.ExitStack() as opened:
        for count in range(0, STREAMS, 100):
            try:
                for connection in [opened.enter_context(route.open("GET", events_path())) for _ in range(100)]:
                    next_event(opened.enter_context(expect(200, connection)))
            except (OSError, HTTPException) as error:
                raise HTTPException(f"after {count} streams: {error}") from error
        yield from one_request(route)


def instances(route: Route) -> Observations:
    missing, progress = set(route.addresses), time.monotonic()
    while missing and time.monotonic() < progress + PATIENCE_SECONDS:
        with route.open("GET", "/address") as connection:
            if (address := expect(200, connection).read().decode()) in missing:
                missing.remove(address)
                progress = time.monotonic()
    yield "instances without a request", len(missing)


def silent_responses(route: Route) -> Observations:
    with (route.open("GET", response_path(200, [], b"late", SILENT_SECONDS)) as poll,
          route.open("GET", events_path(delay=SILENT_SECONDS)) as stream):
        for connection in poll, stream:
            connection.sock.settimeout(SILENT_SECONDS + PATIENCE_SECONDS)
        yield "a long poll", expect(200, poll).read()
        response = expect(200, stream)
        yield "an event stream", (next_event(response), next_event(response))


def silent_websocket(route: Route) -> Observations:
    with open_websocket(route) as socket:
        time.sleep(SILENT_SECONDS)
        yield "text", socket.exchange(TEXT_FRAME, b"hello")


def silent_upload(route: Route) -> Observations:
    def body() -> Iterator[bytes]:
        yield b"first"
        time.sleep(SILENT_SECONDS)
        yield b"second"

    yield "chunked", route.echo("POST", body=body())

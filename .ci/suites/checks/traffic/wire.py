"""What the instances and their clients both know."""

import hashlib
import random

# A gateway may keep or remove the prefix of its route.
PREFIX = "/web"
SILENT_SECONDS = 65
STREAMS = 3000
# A client gives up after this time without progress. Only a case that fails waits for it.
PATIENCE_SECONDS = 60
# The length of the block is odd, so a buffer that is lost or repeated changes the hash.
LARGE = random.Random(0).randbytes(2**20 + 1) * 64
TEXT_FRAME, BINARY_FRAME, CLOSE_FRAME = 0x81, 0x82, 0x88


def digest(data: bytes) -> str:
    return f"{len(data)} bytes, {hashlib.sha1(data).hexdigest()}"


def masked(payload: bytes, key: bytes) -> bytes:
    """Adds or removes the mask of a WebSocket frame. An empty key changes nothing."""
    return (int.from_bytes(payload) ^ int.from_bytes((key * len(payload))[:len(payload)])).to_bytes(len(payload))


def frame(kind: int, payload: bytes, key: bytes = b"") -> bytes:
    size = len(payload)
    code, extension = (size, b"") if size < 126 else (126, size.to_bytes(2)) if size < 2**16 else (127, size.to_bytes(8))
    return bytes([kind, code | (0x80 if key else 0)]) + extension + key + masked(payload, key)


def extension_size(second_byte: int) -> int:
    """Returns how many further bytes hold the length of a WebSocket frame."""
    return {126: 2, 127: 8}.get(second_byte & 0x7F, 0)

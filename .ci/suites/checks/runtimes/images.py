"""Builds container images from this machine's programs, so that the checks need no registry."""

import hashlib
import io
import json
import re
import shutil
import subprocess
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path


def build(directory: Path, name: str, programs: Sequence[str] = (), files: Mapping[str, str] | None = None, **config: object) -> Path:
    """Writes an archive that "podman load" and "ctr images import" read, with BusyBox and the programs in /bin.

    The name is a full one, such as docker.io/library/nginx:1.28-alpine. A path of files that ends with "/" is a directory that all
    may write. The keywords are fields of the image's configuration, such as Cmd and StopSignal.
    """
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", dereference=True) as root:
        for program in ["busybox", *programs]:
            root.add(shutil.which(program) or program, f"bin/{Path(program).name}")
        for library in _libraries(["busybox", *programs]):
            # The image has no ld.so.cache, so the loader finds a library only in its default directories.
            root.add(library, library[1:] if library.startswith("/lib") else f"usr/lib/{Path(library).name}")
        applets = subprocess.run(["busybox", "--list"], check=True, capture_output=True, text=True).stdout.split()
        for applet in sorted(set(applets) - {"busybox", *(Path(program).name for program in programs)}):
            link = tarfile.TarInfo(f"bin/{applet}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            root.addfile(link)
        users = {"/etc/passwd": "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n", "/etc/group": "root:x:0:\nnogroup:x:65534:\n"}
        for path, text in {"/tmp/": "", **users, **(files or {})}.items():
            _add(root, path[1:], text.encode())
    digest = hashlib.sha256(layer.getbuffer()).hexdigest()
    settings = {"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/bin"], **config},
                "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}
    archive = directory / (re.sub(r"\W", "-", name) + ".tar")
    with tarfile.open(archive, "w") as image:
        _add(image, "layer.tar", layer.getvalue())
        _add(image, "config.json", json.dumps(settings).encode())
        _add(image, "manifest.json", json.dumps([{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]).encode())
    return archive


def _libraries(programs: Sequence[str]) -> list[str]:
    paths = [shutil.which(program) or program for program in programs]
    listing = subprocess.run(["ldd", *paths], check=False, capture_output=True, text=True).stdout
    return sorted(set(re.findall(r"(/\S+) \(0x", listing)))


def _add(archive: tarfile.TarFile, path: str, content: bytes) -> None:
    entry = tarfile.TarInfo(path)
    entry.type, entry.mode, entry.size = (tarfile.DIRTYPE, 0o1777, 0) if path.endswith("/") else (tarfile.REGTYPE, 0o644, len(content))
    archive.addfile(entry, io.BytesIO(content))

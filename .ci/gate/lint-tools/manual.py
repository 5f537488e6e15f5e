"""Hooks of MkDocs that build the site from pages that are written for a forge. Each warning fails the strict build.

Files outside docs/ that a page links to become pages below repository/, so MkDocs checks those links like all others.
"""

import json
import logging
import os
import re
import subprocess
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

CHECKOUT = Path(__file__).resolve().parents[3]
DOCS = CHECKOUT / "docs"
LOG = logging.getLogger("mkdocs.hooks.manual")
# Code blocks match without a path, which keeps their content from being taken for links.
LINK = re.compile(r"^ *```(?s:.*?)```|(?P<start>\]\(|^\[[^]\n]+\]: )(?!\w+:)(?P<path>[^)#\s]+)", re.MULTILINE)


def site_path(source: Path) -> str:
    """Returns the path by which MkDocs knows a file or directory of the checkout."""
    if source.is_relative_to(DOCS):
        return str(source.relative_to(DOCS))
    # Many web servers hide names that begin with a dot.
    path = f"repository/{source.relative_to(CHECKOUT)}".replace("/.", "/")
    return path if source.suffix in (".md", ".png", ".svg") else f"{path}.md"


def linked_files(page: Path) -> list[Path]:
    return [(page.parent / link["path"]).resolve() for link in LINK.finditer(page.read_text()) if link["path"]]


def with_site_links(page: Path) -> str:
    def replace(link: re.Match[str]) -> str:
        if not link["path"]:
            return link[0]
        target = (page.parent / link["path"]).resolve()
        if not target.is_relative_to(CHECKOUT) or not target.exists():
            LOG.warning("%s links to %s, which is not in the checkout", page.relative_to(CHECKOUT), link["path"])
            return link[0]
        return link["start"] + os.path.relpath(site_path(target), Path(site_path(page)).parent)

    return LINK.sub(replace, page.read_text())


def git(*arguments: str) -> str:
    return subprocess.run(["git", *arguments], cwd=CHECKOUT, check=True, stdout=subprocess.PIPE, text=True).stdout


def content_of(source: Path) -> str | bytes:
    """Returns a page or an image for the site. Source files are shown as text, and directories as lists of their files."""
    if source.suffix == ".md":
        return with_site_links(source)
    if not site_path(source).endswith(".md"):
        return source.read_bytes()
    text = git("ls-files", str(source)) if source.is_dir() else source.read_text()
    return f"# {source.name}\n\n`{source.relative_to(CHECKOUT)}`\n\n`````\n{text}\n`````\n"


def on_config(config: MkDocsConfig) -> None:
    """Takes the navigation from the sections of the index, so that a page that the index lacks fails the build."""
    config.nav = [{"Overview": "README.md"}]
    for section in (DOCS / "README.md").read_text().split("\n## ")[1:]:
        links = re.findall(r"\[([^]]+)\]\(([^)]+)\)", section)
        config.nav.append({section.splitlines()[0]: [{title: site_path((DOCS / path).resolve())} for title, path in links]})


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds the files outside docs/ that the manual links to, directly or through other such pages."""
    pages = sorted(DOCS.rglob("*.md"))
    while pages:
        for source in linked_files(pages.pop()):
            outside = source.is_relative_to(CHECKOUT) and not source.is_relative_to(DOCS)
            if outside and source.exists() and site_path(source) not in files.src_uris:
                files.append(File.generated(config, site_path(source), content=content_of(source), inclusion=InclusionLevel.NOT_IN_NAV))
                if source.suffix == ".md":
                    pages.append(source)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    return markdown if page.file.generated_by else with_site_links(DOCS / page.file.src_uri)


def on_env(_environment: object, files: Files, **_: object) -> None:
    """Checks the pages and anchors that messages, alerts, comments and tests name. All pages are rendered by now."""
    for line in git("grep", "--untracked", "-InoE", r"docs/[A-Za-z0-9/_-]+\.md(#[a-z0-9_-]+)?", "--", ":!*.md").splitlines():
        source, number, reference = line.rsplit(":", 2)
        path, anchor = reference.removeprefix("docs/").partition("#")[::2]
        if source == ".ci/shipped":
            anchor = ""  # There, the text after "#" is the language of a code block.
        file = files.get_file_from_path(path)
        if file is None or file.page is None or (anchor and anchor not in (file.page.present_anchor_ids or ())):
            LOG.warning("%s:%s names %s, which does not exist", source, number, reference)


def on_post_build(config: MkDocsConfig) -> None:
    """Limits the search to the pages of the navigation, so that source files do not crowd out the manual."""
    listed = {site_path(page).replace("README.md", "index.md").removesuffix(".md") for page in linked_files(DOCS / "README.md")}
    path = Path(config.site_dir, "search", "search_index.json")
    index = json.loads(path.read_text())
    index["docs"] = [entry for entry in index["docs"] if entry["location"].partition(".html")[0] in listed]
    path.write_text(json.dumps(index))

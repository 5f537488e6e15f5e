"""A Maven project outside the checkout that depends on each artifact that the manual names."""

import re
import shutil
import subprocess
from pathlib import Path

from disasters.isolation import require
from disasters.layout import CHECKOUT

from .hosting import MAVEN_URL, TOKEN, USER

PAGE = (CHECKOUT / "docs/reference/java-packages.md").read_text()
ARTIFACTS = {"rollcall-spring-boot-starter", *re.findall(r"^\| `dev[^|]*\| `(rollcall-[^`]*)`", PAGE, re.MULTILINE)}
COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
SHARED = Path("~/.m2/repository").expanduser()
LOCAL = CHECKOUT / "target/release-consumer"


def download_others(work: Path, version: str, url: str) -> None:
    """Fills a local repository while there is a network. It shares all downloads with the user's, but has nothing of Rollcall."""
    shutil.rmtree(LOCAL, ignore_errors=True)
    (LOCAL / "dev").mkdir(parents=True)
    for group in {*SHARED.glob("*"), *SHARED.glob("dev/*")} - {SHARED / "dev", SHARED / "dev/rollcall"}:
        (LOCAL / group.relative_to(SHARED)).symlink_to(group)
    _maven(work, version, url).check_returncode()
    shutil.rmtree(LOCAL / "dev/rollcall")


def resolve(work: Path, version: str, certificate: Path) -> int:
    """Resolves the artifacts and their sources from the published repository, and returns their number."""
    store, settings = work / "trust.p12", work / "settings.xml"
    subprocess.run(["keytool", "-importcert", "-noprompt", "-file", certificate, "-keystore", store, "-storepass", "public"],
                   check=True, capture_output=True)
    settings.write_text(f"<settings><servers><server><id>rollcall</id><username>{USER}</username><password>{TOKEN}</password>"
                        "</server></servers></settings>")
    options = ["-gs", str(settings), f"-Djavax.net.ssl.trustStore={store}", "-Djavax.net.ssl.trustStorePassword=public"]
    for kind in [], ["-Dclassifier=sources", "-DincludeGroupIds=dev.rollcall"]:
        require(_maven(work, version, MAVEN_URL, *options, *kind).returncode == 0, "Maven cannot resolve the libraries")
    expected = {f"{artifact}-{version}{kind}.jar" for artifact in ARTIFACTS for kind in ("", "-sources")}
    missing = expected - {jar.name for jar in (work / "consumer/target/dependency").iterdir()}
    require(not missing, f"Maven has not found {sorted(missing)}")
    return len(ARTIFACTS)


def _maven(work: Path, version: str, url: str, *options: str) -> subprocess.CompletedProcess[bytes]:
    project = work / "consumer"
    project.mkdir(exist_ok=True)
    dependencies = "".join(f"<dependency><groupId>dev.rollcall</groupId><artifactId>{artifact}</artifactId><version>{version}</version>"
                           "</dependency>" for artifact in sorted(ARTIFACTS))
    (project / "pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>consumer</groupId><artifactId>consumer</artifactId><version>1</version>"
        f"<repositories><repository><id>rollcall</id><url>{url}</url><releases><checksumPolicy>fail</checksumPolicy></releases>"
        f"</repository></repositories><dependencies>{dependencies}</dependencies></project>")
    return subprocess.run(["mvn", "-B", "-q", f"-Dmaven.repo.local={LOCAL}", *options, COPY], cwd=project, check=False)

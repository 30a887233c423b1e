"""The sources of earlier releases, from this repository's history."""

import os
import subprocess

from cluster import run

ROOT = os.path.realpath(f"{__file__}/../../..")


def has_commit(commit: str) -> bool:
    """A shallow clone lacks the releases."""
    asked = ["git", "cat-file", "-e", commit + "^{commit}"]
    return subprocess.run(asked, cwd=ROOT, capture_output=True, check=False).returncode == 0


def unpack(commit: str, scratch: str) -> str:
    """The folder in `scratch` with the commit's tree. Later runs use it again."""
    source = os.path.join(scratch, f"source-{commit[:7]}")
    if not os.path.isdir(source):
        os.makedirs(source + ".part", exist_ok=True)
        archive = os.path.join(scratch, "source.tar")
        run(["git", "archive", "-o", archive, commit], ROOT)
        run(["tar", "-xf", archive], source + ".part")
        os.rename(source + ".part", source)
    return source

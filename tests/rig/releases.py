"""The sources of earlier releases, from this repository's history."""

import os
import re
import shlex
import subprocess

from cluster import run

ROOT = os.path.realpath(f"{__file__}/../../..")
CLANG = "-DCMAKE_CXX_COMPILER=clang++-22"  # releases name a clang++ that ./dev does not install
FLOOR = "0.6"  # servers and native clients of earlier releases are refused


def is_below_floor(release: str) -> bool:
    return list(map(int, release.split("."))) < list(map(int, FLOOR.split(".")))


def names_floor(text: str) -> bool:
    """Whether a refusal in `text` names that release. A time or a program's full version does not count."""
    return bool(re.search(rf" {re.escape(FLOOR)}(?!\.?\d| ?m?s\b)", text))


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


def install(commit: str, scratch: str, optimization: str) -> str:
    """Builds the library `service` of a release from 0.5 on, and returns the prefix of its installation."""
    source, build = unpack(commit, scratch), os.path.join(scratch, f"library-{commit[:7]}{optimization}")
    run(["cmake", "-S", source, "-B", build, "-G", "Ninja", "-DQUORATE_COMPONENTS=service",
         "-DQUORATE_UNITY=ON", "-DQUORATE_TESTS=OFF", "-DCMAKE_BUILD_TYPE=None",
         f"-DCMAKE_CXX_FLAGS={optimization}", f"-DCMAKE_INSTALL_PREFIX={build}/prefix",
         "-DCMAKE_INSTALL_LIBDIR=lib"])
    run(["cmake", "--build", build, "-j", str(os.cpu_count() or 2), "--target", "install"])
    return f"{build}/prefix"


def build_against(commit: str, program: str, scratch: str, optimization: str) -> str:
    """Compiles one source file with that library, and returns the program."""
    prefix = install(commit, scratch, optimization)
    flags = run(["pkg-config", f"--with-path={prefix}/lib/pkgconfig", "--cflags", "--libs",
                 "quorate-service", "sqlite3"])
    built = os.path.join(os.path.dirname(prefix), os.path.basename(program).removesuffix(".cc"))
    run(["c++", "-std=c++20", optimization, program, "-o", built, *shlex.split(flags)])
    return built

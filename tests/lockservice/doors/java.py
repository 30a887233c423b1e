"""The tests' programs in Java."""

import os
import tempfile
import unittest

from cluster import run

BUILD = os.path.realpath(f"{__file__}/../../../../build")
# A test is over before the optimizing compiler would pay.
OPTIONS = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m")


def compiled(library: str, *sources: str) -> list[str]:
    """The command that runs the class of the first source, until the module's tests end.

    ./dev installs the library's jars into build/LIBRARY. QUORATE_LIBRARY may name another folder."""
    jars = os.path.join(os.environ.get(f"QUORATE_{library.upper()}", f"{BUILD}/{library}"), "*")
    classes = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    run(["javac", *(f"-J{option}" for option in OPTIONS), "--release", "25", "-cp", jars, "-d", classes,
         *sources])
    return ["java", *OPTIONS, "-Dslf4j.internal.verbosity=ERROR", "-cp", f"{classes}:{jars}",
            os.path.basename(sources[0]).removesuffix(".java")]

#!/usr/bin/env python3
"""Has PIT make a seeded sample of mistakes in the classes of areas.toml, and lists those that no test finds.

Requires JDK 25 in JAVA_HOME, and a build with `mvn -DskipTests package`. Fails if the tests find fewer
than nine in ten. A survivor may leave the behavior as it is; only a reader can tell.
"""

import argparse
import os
import random
import re
import shutil
import subprocess
import sys
import tomllib
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
AREAS = tomllib.loads((HERE / "areas.toml").read_text())
AREA_OF = {
    f"io.blipmq.{package}.{name}": area
    for area, table in AREAS.items()
    for package, names in table["classes"].items()
    for name in names
}
MODULES = [
    *sorted(ROOT.glob("engine/*")),
    *(ROOT / "daemon" / name for name in ["gateway", "connectors", "server"]),
    *(ROOT / "clients" / name for name in ["client", "cli"]),
]
QUICK_JVM = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=128m"]
GOAL = 0.9


def simple_name(name: str) -> str:
    return name.rpartition(".")[2]


@dataclass(frozen=True, order=True)
class Mutation:
    outer_class: str
    line: int
    key: str  # as SampleFilter expects it
    change: str
    status: str

    @staticmethod
    def read(element: ElementTree.Element) -> "Mutation":
        def text(name: str) -> str:
            return element.findtext(name, "")

        return Mutation(
            text("mutatedClass").partition("$")[0],
            int(text("lineNumber")),
            " ".join(map(text, ["mutatedClass", "mutatedMethod", "methodDescription", "indexes/index", "mutator"])),
            f"{text('mutatedMethod')}: {text('description')}",
            element.attrib["status"],
        )

    @property
    def place(self) -> str:
        return f"{simple_name(self.outer_class)}:{self.line}"

    @property
    def found(self) -> bool:
        return self.status in ("KILLED", "TIMED_OUT", "MEMORY_ERROR")


def pit(folder: Path, classes: set[str], tests: set[str], *options: str) -> list[Mutation]:
    code = [module / "target/classes" for module in MODULES]
    # A second copy of a module would declare its services twice.
    replaced = tuple(f"blipmq-{module.name}-" for module in MODULES)
    jars = [jar for jar in sorted(HERE.glob("target/lib/*.jar")) if not jar.name.startswith(replaced)]
    path = [HERE / "target/classes", *code, *(module / "target/test-classes" for module in MODULES), *jars]
    command = [
        f"{os.environ['JAVA_HOME']}/bin/java", *QUICK_JVM, "-cp", os.pathsep.join(map(str, path)),
        "org.pitest.mutationtest.commandline.MutationCoverageReport",
        "--reportDir=.", "--sourceDirs=.", "--outputFormats=XML", "--verbosity=NO_SPINNER",
        "--mutableCodePaths=" + ",".join(map(str, code)),
        "--targetClasses=" + ",".join(f"{name},{name}$*" for name in sorted(classes)),
        "--targetTests=" + ",".join(f"io.blipmq.{name}" for name in sorted(tests)),
        "--avoidCallsTo=io.blipmq.api.spi.Logger,org.slf4j", *options,
    ]
    report = folder / "mutations.xml"
    report.unlink(missing_ok=True)
    with (folder / "pit.log").open("w") as log:
        status = subprocess.call(command, cwd=folder, stdout=log, stderr=log)
    if status != 0 or not report.exists():
        sys.exit(f"PIT failed: see {log.name}")
    return sorted(map(Mutation.read, ElementTree.parse(report).getroot()))


def choose(folder: Path, arguments: argparse.Namespace) -> list[Mutation]:
    candidates = [name for name, area in AREA_OF.items() if area in arguments.draw_from]
    named = {place.partition(":")[0] for place in arguments.only or map(simple_name, candidates)}
    classes = {name for name in candidates if simple_name(name) in named}
    everything = pit(folder, classes, {"api.UnitsTest"}, "--dryRun=true", "--pluginConfiguration=seconds=0")
    if missing := named - {simple_name(mutation.outer_class) for mutation in everything}:
        sys.exit(f"not in areas.toml, or not in the build: {', '.join(sorted(missing))}")
    if arguments.only:
        drawn = [each for each in everything if {each.place, simple_name(each.outer_class)} & set(arguments.only)]
    else:
        drawn = random.Random(arguments.seed).sample(everything, min(arguments.size, len(everything)))
    sample = [mutation for mutation in drawn if AREA_OF[mutation.outer_class] in arguments.areas]
    print(f"{len(sample)} of {len(everything)} mutations; PIT's log and report go to {folder}", flush=True)
    return sample


def run_tests(folder: Path, sample: list[Mutation], arguments: argparse.Namespace) -> list[Mutation]:
    (folder / "sample.txt").write_text("".join(f"{mutation.key}\n" for mutation in sample))
    (folder / "tmp").mkdir(exist_ok=True)
    for fixtures in ROOT.glob("engine/*/src/test/resources"):
        shutil.copytree(fixtures, folder / "src/test/resources", dirs_exist_ok=True)
    classes = {mutation.outer_class for mutation in sample}
    jvm = [
        *QUICK_JVM, "-ea", "-Xmx1g", "--enable-native-access=ALL-UNNAMED", f"-Djava.io.tmpdir={folder}/tmp",
        "-Dblipmq.seeds=1-40", "-Djunit.jupiter.execution.timeout.default=120s",
        "-Djunit.jupiter.extensions.autodetection.enabled=true",
        "-Djunit.jupiter.extensions.autodetection.include=io.blipmq.testkit.*",
        f"-Djdk.net.hosts.file={ROOT}/clients/client/src/test/resources/hosts",
        f"-Dlogback.configurationFile={ROOT}/verification/logback-test.xml",
    ]
    tests = arguments.tests or [test for name in classes for test in AREAS[AREA_OF[name]]["tests"]]
    results = pit(
        folder, classes, set(tests), "--jvmArgs=" + ",".join(jvm),
        "--features=+sample", f"--pluginConfiguration=seconds={arguments.seconds}",
        "--skipFailingTests=true",
        "--threads=2", f"--timeoutConst={1000 * arguments.timeout}", "--timeoutFactor=3",
    )
    if len(results) != len(sample):
        sys.exit(f"PIT ran {len(results)} of {len(sample)} mutations: see {folder}/pit.log")
    # Some tests need their module's own class path or folder.
    for test in re.findall(r"fails without a mutation: (.*)", (folder / "pit.log").read_text()):
        print(f"left out, because it fails here without a mutation: {test}")
    return results


def score(results: list[Mutation]) -> str:
    timeouts = sum(mutation.status == "TIMED_OUT" for mutation in results)
    return f"{sum(mutation.found for mutation in results)} of {len(results)} found, {timeouts} of them by a timeout"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--size", type=int, default=300, help="the number of mutations")
    parser.add_argument("--draw-from", nargs="+", choices=AREAS, default=list(AREAS), help="sample only these areas")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=20, help="the budget for one mutation's tests")
    parser.add_argument("--areas", nargs="+", choices=AREAS, default=list(AREAS), help="run only their part")
    parser.add_argument("--timeout", type=int, default=15, help="extra seconds after which a test counts as hanging")
    parser.add_argument("--only", nargs="+", metavar="CLASS[:LINE]", help="all mutations there, in place of a sample")
    parser.add_argument("--tests", nargs="+", metavar="PATTERN", help="in place of the areas' tests, as in '*.GapTest'")
    arguments = parser.parse_args()
    if "JAVA_HOME" not in os.environ or not (HERE / "target/lib").is_dir():
        parser.error("set JAVA_HOME to JDK 25, and run mvn -DskipTests package")
    areas = [area for area in arguments.areas if area in arguments.draw_from]
    folder = HERE / "target" / "-".join([*areas, str(arguments.seed)])
    folder.mkdir(exist_ok=True)

    results = run_tests(folder, choose(folder, arguments), arguments)
    for area in sorted({AREA_OF[mutation.outer_class] for mutation in results}):
        own = [mutation for mutation in results if AREA_OF[mutation.outer_class] == area]
        print(f"{area}: {score(own)}")
        for mutation in own:
            if not mutation.found:
                print(f"  {mutation.status} {mutation.place} {mutation.change}")
    print(f"in all: {score(results)}")
    sys.exit(sum(mutation.found for mutation in results) < GOAL * len(results))


if __name__ == "__main__":
    main()

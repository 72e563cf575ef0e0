"""Measures a broker from outside. Requires Linux."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

from wire import PATIENCE_SECONDS, BrokerProcess, check, get


def metrics(broker: BrokerProcess) -> dict[str, float]:
    lines = (line.rsplit(" ", 1) for line in get(broker.metrics_port, "/metrics").splitlines() if line[:1] not in "#")
    return {name.removeprefix("blipmq_"): float(value) for name, value in lines}


def journal_bytes(broker: BrokerProcess) -> int:
    """Returns the size of the files that count toward the journal's limit."""
    total = 0
    for file in os.scandir(broker.folder / "wal"):
        try:
            total += file.stat().st_size if file.name.endswith((".wal", ".idx")) else 0
        except FileNotFoundError:
            continue
    return total


def processor_seconds(broker: BrokerProcess) -> float:
    fields = Path(f"/proc/{broker.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def live_heap_bytes(broker: BrokerProcess, histogram: Path) -> int:
    """Collects the garbage, and saves the list of the classes that remain. The collector's fillers do not count."""
    java = Path(f"/proc/{broker.process.pid}/exe").resolve()
    folders = [str(java.parent), os.environ.get("JAVA_HOME", "") + "/bin", os.environ["PATH"]]
    jcmd = shutil.which("jcmd", path=os.pathsep.join(folders))
    check(jcmd, "jcmd is missing; set JAVA_HOME to a JDK")
    flags = [
        "-J-XX:TieredStopAtLevel=1",
        "-J-XX:+UseSerialGC",
        f"-J-Dsun.tools.attach.attachTimeout={PATIENCE_SECONDS}000",
    ]
    command = [str(jcmd), *flags, str(broker.process.pid), "GC.class_histogram"]
    histogram.write_bytes(subprocess.check_output(command, timeout=PATIENCE_SECONDS))
    rows = re.findall(r"^ *\d+: +\d+ +(\d+) +(\S+)", histogram.read_text(), re.MULTILINE)
    check(rows, f"{histogram} lists no classes")
    return sum(int(size) for size, name in rows if "jdk.internal.vm.Filler" not in name)

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Times commands of `weir` beside kcat, on a local cluster of three nodes.

The programs take turns, and each figure is the median of their runs. The nodes run the first binary. Linux only.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

PORTS = (29500, 29510, 29520)
LINES = 1_000_000
LARGE_LINES = 50_000
LARGE_LINE_BYTES = 10_000
FIELDS = {"id": "long", "customer": "string", "country": "string", "cents": "long", "status": "string"}


@dataclass(frozen=True)
class Case:
    """A job as arguments of `weir` and, if it can do the job, of kcat. `topic` is created before each run."""

    name: str
    weir: str
    kcat: str = ""
    topic: str = ""


CASES = (
    Case("topic list", "topic list", "-L"),
    Case("cluster health", "cluster health --wait"),
    Case("group list", "group list"),
    Case("schema list", "schema list"),
    Case("produce 1 line", "produce small one", "-P -t small -l one"),
    Case("consume 1 record", "consume small --from-beginning --max-records 1", "-C -t small -o beginning -c 1"),
    Case("produce 1,000,000 lines", "produce new lines", "-P -t new -l lines", "new"),
    Case(
        "produce 1,000,000 lines as Avro",
        "produce new lines --schema new-value",
        topic="new --config value.schema.validation=payload",
    ),
    Case("consume 1,000,000 lines", "consume lines --from-beginning --until-end", "-C -t lines -o beginning -e"),
    Case("consume 1,000,000 lines as JSON", "consume lines --from-beginning --until-end --output json"),
    Case("produce 500 MB", "produce new large", "-P -t new -l large", "new"),
    Case("consume 500 MB", "consume large --from-beginning --until-end", "-C -t large -o beginning -e"),
)


@dataclass(frozen=True)
class Cluster:
    """The commands that reach a running cluster, and the processes of its nodes."""

    weir_options: list[str]
    kcat: list[str]
    pids: list[int]

    def cpu_seconds(self) -> float:
        stats = (Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split() for pid in self.pids)
        return sum(int(each[11]) + int(each[12]) for each in stats) / os.sysconf("SC_CLK_TCK")


def run(command: list[str]) -> tuple[float, float]:
    """Returns the elapsed time and the CPU time of a command in seconds, and exits if it fails."""
    with tempfile.TemporaryFile() as errors:
        started = time.monotonic()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)
        _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            errors.seek(0)
            sys.exit(f"error: '{' '.join(command)}' failed: {errors.read().decode()}")
        return time.monotonic() - started, usage.ru_utime + usage.ru_stime


@contextmanager
def started(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    """Runs a node or `weir dev`, whose first line of output says that it is ready."""
    arguments = [*command, "--stop-with", str(os.getpid())]
    with open("nodes.log", "a") as log, subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=log, text=True) as p:
        try:
            yield p
        finally:
            p.terminate()


def await_ready(process: subprocess.Popen[str]) -> str:
    line = process.stdout.readline() if process.stdout else ""
    if not line:
        sys.exit(f"error: a node did not start: {Path('nodes.log').read_text()[-2000:]}")
    return line


def start_cluster(weir: str, is_secure: bool, stack: ExitStack) -> Cluster:
    address = f"127.0.0.1:{PORTS[0]}"
    kcat = ["kcat", "-q", "-b", address]
    if not is_secure:
        dev = stack.enter_context(started([weir, "dev", "--dir", "dev", "--base-port", str(PORTS[0])]))
        return Cluster(["--bootstrap", address], kcat, [node["pid"] for node in json.loads(await_ready(dev))["nodes"]])
    run([weir, "cluster", "init", "--out", "tls", "--hosts", ",".join(f"127.0.0.1:{port}" for port in PORTS)])
    nodes = [stack.enter_context(started([weir, "server", "--config", f"tls/node-{i}/weir.properties"])) for i in "123"]
    for node in nodes:
        await_ready(node)
    kcat += ["-X", "security.protocol=ssl"]
    for key, file in (("ca", "ca.crt"), ("certificate", "tls.crt"), ("key", "tls.key")):
        kcat += ["-X", f"ssl.{key}.location=tls/admin/{file}"]
    return Cluster(["--profile", "tls/admin"], kcat, [node.pid for node in nodes])


def write_inputs() -> None:
    values = random.Random(1)
    with open("lines", "w") as lines:
        for i in range(LINES):
            row = (i, f"customer {values.randrange(10**9)}", "France", values.randrange(10**6), "awaiting payment")
            print(json.dumps(dict(zip(FIELDS, row))), file=lines)
    with open("large", "w") as large:
        for _ in range(LARGE_LINES):
            print(values.randbytes(LARGE_LINE_BYTES // 2).hex()[1:], file=large)
    Path("one").write_text("one\n")
    fields = [{"name": name, "type": kind} for name, kind in FIELDS.items()]
    Path("sale.avsc").write_text(json.dumps({"type": "record", "name": "Sale", "fields": fields}))


def admin(weir: str, cluster: Cluster, arguments: str) -> None:
    run([weir, *arguments.split(), *cluster.weir_options])


def prepare(weir: str, cluster: Cluster) -> None:
    """Fills the topics that the cases read, which also warms up the nodes."""
    write_inputs()
    admin(weir, cluster, "cluster health --wait")
    admin(weir, cluster, "schema register new-value sale.avsc")
    for topic, file in (("small", "one"), ("lines", "lines"), ("large", "large")):
        admin(weir, cluster, f"topic create {topic} --partitions 3")
        admin(weir, cluster, f"produce {topic} {file}")


def measure(case: Case, binaries: list[str], cluster: Cluster, runs: int) -> None:
    commands = {binary: [binary, *case.weir.split(), *cluster.weir_options] for binary in binaries}
    if case.kcat:
        commands["kcat"] = [*cluster.kcat, *case.kcat.split()]
    samples: dict[str, list[tuple[float, ...]]] = {program: [] for program in commands}
    for _ in range(runs):
        for program, command in commands.items():
            if case.topic:
                admin(binaries[0], cluster, f"topic create {case.topic} --partitions 3")
            before = cluster.cpu_seconds()
            samples[program].append((*run(command), cluster.cpu_seconds() - before))
            if case.topic:
                admin(binaries[0], cluster, "topic delete new --yes")
    for program, rows in samples.items():
        report(case.name, program, [statistics.median(column) for column in zip(*rows)])


def measure_start(binaries: list[str], runs: int) -> None:
    samples: dict[str, list[float]] = {binary: [] for binary in binaries}
    for _ in range(runs):
        for binary, times in samples.items():
            began = time.monotonic()
            with started([binary, "dev", "--base-port", "0"]) as dev:
                await_ready(dev)
                times.append(time.monotonic() - began)
    for binary, times in samples.items():
        report("dev, until ready", binary, [statistics.median(times)])


def report(job: str, program: str, seconds: list[float]) -> None:
    columns = [f"{each:8.2f}" for each in seconds] + [f"{'-':>8}"] * (3 - len(seconds))
    print(f"{job:32} {' '.join(columns)}  {program}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binaries", nargs="+", metavar="WEIR", help="such as broker-node/target/weir")
    parser.add_argument("--tls", action="store_true", help="use a cluster from 'weir cluster init'")
    parser.add_argument("--runs", type=int, default=3, help="the runs of each job and program; default: 3")
    parser.add_argument("--jobs", default="", metavar="REGEX", help="run only the jobs whose names match")
    options = parser.parse_args()
    binaries = [os.path.abspath(each) for each in options.binaries]
    cases = [case for case in CASES if re.search(options.jobs, case.name)]
    for name in ("WEIR_PROFILE", "WEIR_BOOTSTRAP"):
        os.environ.pop(name, None)
    print(f"{'job (seconds)':32} {'elapsed':>8} {'CPU':>8} {'on nodes':>8}  program")
    with ExitStack() as stack:
        os.chdir(stack.enter_context(tempfile.TemporaryDirectory()))
        for binary in binaries:
            # The first start unpacks the binary.
            run([binary, "--version"])
        if not options.tls and re.search(options.jobs, "dev"):
            measure_start(binaries, options.runs)
        if cases:
            cluster = start_cluster(binaries[0], options.tls, stack)
            prepare(binaries[0], cluster)
            for case in cases:
                measure(case, binaries, cluster, options.runs)


if __name__ == "__main__":
    main()

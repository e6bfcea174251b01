#!/usr/bin/env python3
"""Compares `predict` with pandas, which only reads and writes the same table, and `backup` with `gzip -1`.

    python3 tools/speed/compare.py PROGRAM [--rows 1000000] [--seed 1] [--repeats 1] [--only SHAPE]

It needs NumPy, pandas and GNU time. The tables are invented from the seed. Each figure is the least of the repeats.
"""
import argparse
import os
import subprocess
import sys
import tempfile
from typing import NamedTuple

import numpy as np
import pandas as pd

RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"  # the example of age's README
SHAPES = ("export", "numbers", "codes")
TRAINING_ROWS = 2000


class Cost(NamedTuple):
    clock: float  # seconds
    cpu: float  # seconds, user and system
    memory: float  # peak, in MB


def invent(shape: str, rows: int, seed: int) -> tuple[pd.DataFrame, dict[str, str]]:
    """Returns a table with the outcome `died`, and how it is written."""
    random = np.random.default_rng(seed)
    if shape == "export":  # patient numbers, words and gaps, with semicolons and decimal commas
        table = pd.DataFrame({
            "patient_id": [f"P{n:08}" for n in random.permutation(rows)],
            "age": random.integers(18, 96, rows),
            "sex": random.choice(["female", "male"], rows),
            "ward": random.choice(["cardiology", "general surgery", "neurology", "oncology", "intensive care"], rows),
            "creatinine": np.where(random.random(rows) < 0.15, np.nan, random.lognormal(0, 0.4, rows).round(2)),
            "crp": np.where(random.random(rows) < 0.3, np.nan, random.lognormal(2, 1, rows).round(1)),
            "pulse": random.normal(80, 14, rows).astype(int),
        })
    elif shape == "numbers":
        table = pd.DataFrame({f"marker{i}x": random.normal(50, 10, rows).round(4) for i in range(12)})
    else:  # cells of one digit, which pandas handles fastest
        table = pd.DataFrame({f"item{i}x": random.integers(0, 10, rows) for i in range(20)})

    cause = table.iloc[:, 1]
    table["died"] = np.where(random.logistic(size=rows) < (cause - cause.mean()) / cause.std() - 1, "yes", "no")
    return table, {"sep": ";", "decimal": ","} if shape == "export" else {}


def run(*command: str) -> None:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)} failed:\n{done.stderr}")


def measure(repeats: int, *command: str) -> Cost:
    """GNU time starts the command, since a child of this process would inherit its peak memory."""
    costs = []
    for _ in range(repeats):
        run("time", "-f", "%e %U %S %M", "-o", "cost", *command)
        with open("cost", encoding="ascii") as file:
            clock, user, system, kilobytes = map(float, file.read().split())
        costs.append((clock, user + system, kilobytes * 1024 / 1e6))
    return Cost(*(min(column) for column in zip(*costs)))


def report(title: str, own: Cost, other: Cost, fields: tuple[str, ...]) -> None:
    pairs = [(field, getattr(own, field), getattr(other, field)) for field in fields]
    print(f"  {title}:", "; ".join(f"{field} {a:.2f} / {b:.2f} = {a / b:.2f}" for field, a, b in pairs), flush=True)


def compare(program: str, shape: str, rows: int, seed: int, repeats: int) -> None:
    table, form = invent(shape, rows, seed)
    table.to_csv("table.csv", index=False, **form)
    table[:TRAINING_ROWS].to_csv("training.csv", index=False, **form)
    print(f"{shape}: {rows} rows, {table.shape[1]} columns, {os.path.getsize('table.csv') / 1e6:.0f} MB")

    run(program, "demo", "training.csv", "--outcome", "died", "--exact", "--scheme", "shamir", "--out", "model")
    copy = f"import pandas; pandas.read_csv('table.csv', **{form}).to_csv('copy.csv', index=False, **{form})"
    report("predict / pandas", measure(repeats, program, "predict", "table.csv", "--model", "model", "--out", "scored.csv"),
           measure(repeats, sys.executable, "-c", copy), Cost._fields)

    run(program, "init", "--home", "home", "--outbound")
    run(program, "data", "add", "table.csv", "--home", "home")
    run("tar", "-cf", "home.tar", "home")
    report("backup / gzip -1", measure(repeats, program, "backup", "home.age", "--home", "home", "--recipient", RECIPIENT),
           measure(repeats, "gzip", "-1", "-k", "-f", "home.tar"), ("clock", "cpu"))
    print(f"  size of the backup / gzip -1: {os.path.getsize('home.age') / os.path.getsize('home.tar.gz'):.2f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("program")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--repeats", type=int, default=1)
    parser.add_argument("--only", choices=SHAPES)
    flags = parser.parse_args()
    program = os.path.abspath(flags.program)

    for shape in [flags.only] if flags.only else SHAPES:
        with tempfile.TemporaryDirectory() as folder:
            os.chdir(folder)
            compare(program, shape, flags.rows, flags.seed, flags.repeats)


if __name__ == "__main__":
    main()

"""Training programs that were written or packed for the Python library of 0.5.0 go on training."""
import json
import math
import os
import shlex
import shutil
import subprocess
import sys

from homes import pooled
from kit import ENV, PATIENCE, agree, attempt, command, has, rows, study, tensors, write
from make import HERE, LUNG, begin, finished, program

PROGRAMS = os.path.join(HERE, "programs")
python = sys.executable


def choose_python() -> None:
    """The homes say program = "python3". That becomes a Python with torch. old-python has the library of 0.5.0 installed, as a
    hospital has that runs its programs behind podman or ssh."""
    global python
    found = (p for p in [sys.executable, "/usr/bin/python3"] if has(p, "torch"))
    python = next(found, python)
    os.mkdir("bin")
    for name, setting in [("python3", ""), ("old-python", f"PYTHONPATH={shlex.quote(os.path.abspath('python'))} ")]:
        write(f"bin/{name}", f'#!/bin/sh\n{setting}exec {shlex.quote(python)} "$@"\n')
        os.chmod(f"bin/{name}", 0o755)
    ENV["PATH"] = os.path.abspath("bin") + os.pathsep + ENV["PATH"]


def packs(interpreter: str) -> None:
    """Takes the program through two rounds."""
    shutil.copy(os.path.join(PROGRAMS, "masked.py"), ".")
    said = json.loads(command("program", "check", "--json", "--table", "bern.csv", "--dictionary", "dictionary.toml", "--out", "checked.toml", "--", interpreter, "masked.py").stdout)
    agree(["loss", "auc"], said["metrics"][:2])


def validates() -> None:
    """The loss is the mean over the known outcomes of all hospitals, with the statistics of the model's file. It is computed here, too."""
    begin(study("validated", program("masked", "validate = true\n", 'start = "masked"\n')))
    finished("validated")
    age, model = pooled("chur/results/masked/model.safetensors")["age"], tensors("chur/results/masked/model.safetensors")
    margins = [(model["weight"][0] * (float(r["age"]) - age["mean"]) / age["sd"] + model["bias"][0]) * (1 if r["old"] == "yes" else -1)
               for h in LUNG for r in rows(f"{h}.csv") if r["old"]]
    told = rows("chur/results/validated/curve.csv")[0]
    agree(sum(math.log1p(math.exp(-m)) for m in margins) / len(margins), float(told["loss"]), 1e-4)
    assert float(told["auc"]) > 0.85, told


def reads(project: str) -> None:
    p = subprocess.run([python, os.path.join(PROGRAMS, "stored.py")], capture_output=True, text=True, timeout=120 * PATIENCE,
                       env=ENV | {"PYTHONPATH": os.path.join(project, "clients", "python")})
    assert p.returncode == 0, p.stderr[-600:]
    for place, found in json.loads(p.stdout).items():
        kept = pooled(place if place.endswith(".safetensors") else f"{place}/model.safetensors")
        agree({"age": kept["age"] | {"se": 0, "rough": False}, "died": kept["died"]["counts"]}, found, 1e-12)


def check(project: str) -> None:
    if not has(python, "torch"):
        return print("skipped library, since there is no Python with torch", flush=True)
    attempt("library: the packed program validates by a masked mean, with pooled statistics", validates)
    attempt("library: pooled reads the files of stored models", reads, project)
    attempt("library: the program is packed again", packs, "python3")
    attempt("library: the library of 0.5.0 speaks with this node", packs, "old-python")

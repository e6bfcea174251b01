"""Starts a later program on the homes of 0.5.0, and uses them as people and their scripts do. ../run.sh calls it.

    python3 check.py FOLDER PART...     in the project's root; FOLDER has the unpacked homes, which are changed
    … --record                          writes expected.json and fields.txt anew: only with release 0.5.0 itself
"""
import os
import sys

from make import LUNG, METRICS, NOISE, PORT  # first: it finds kit.py

import cli
import homes
import library
from kit import attempt, compare, end, flags, free, record, start, stop

project, folder, parts = os.getcwd(), sys.argv[1], sys.argv[2:]
recording = homes.recording = "--record" in parts
os.chdir(folder)

homes.locate()
library.choose_python()
attempt("the ports are free", free, range(PORT, METRICS + 1))
if "homes" in parts:
    homes.without_nodes()
if "cli" in parts:
    flags()
    for script in [cli.demo, cli.thresholds, cli.testnet]:
        attempt(f"cli: {script.__name__}", script)

if nodes := attempt("nodes start that were stopped in a log of 8-bit sums", start, LUNG):
    if "homes" in parts:
        homes.with_votes()
    if "cli" in parts:
        attempt("cli: results, and risks with bounds", cli.results)
    if "library" in parts:
        library.check(project)
    if "clients" in parts:  # last, since its proposals stay open
        cli.clients(project)
    attempt("nodes stop", stop, list(nodes.values()))

if "homes" in parts and (nodes := attempt("two nodes start that were stopped in a private training", start, NOISE[:2])):
    homes.same("the stored address is dialled, and the members keep their peer IDs", homes.moved)
    if "cli" in parts:
        attempt("cli: the training is shown as paused", cli.paused)
    if late := attempt("homes: the others accept the line that 0.5.0 has printed", homes.accept):
        nodes |= late
        homes.with_privacy()
        if "cli" in parts:
            attempt("cli: an address is announced", cli.announced)
    attempt("nodes stop", stop, list(nodes.values()))

if recording:
    record()
    cli.record()
elif {"homes", "cli"} <= set(parts):  # some fields show only after what the other part has done
    compare()
end()

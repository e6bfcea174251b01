"""Runs the parts of 0.1.0's kit, each of which is a program of its own. ../run.sh calls it.

    python3 check.py FOLDER PART...     in the project's root; FOLDER has the unpacked homes, which are changed
    … --record                          writes expected.json and fields.txt anew: only with release 0.1.0 itself
"""
import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
folder, parts = sys.argv[1], sys.argv[2:]
record = [parts.pop()] if parts[-1] == "--record" else []

for part in parts:
    program = [os.path.join(HERE, "go", "go.sh")] if part == "go" else [sys.executable, os.path.join(HERE, part, f"{part}.py"), *record]
    if code := subprocess.run(program, cwd=folder if part == "homes" else None).returncode:
        print(f"FAILED  {part}: it ends with exit code {code}", flush=True)

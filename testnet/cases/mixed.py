"""A federation of four processes that run two different builds of hospital-node, in the current folder."""
import atexit
import json
import os
import random
import signal
import subprocess
import time
from collections.abc import Callable, Iterable
from typing import Any

PATIENCE = float(os.environ.get("PATIENCE", "1"))  # multiplies every limit of time; each only ends a hang
ENV = {k: v for k, v in os.environ.items() if not k.startswith("HOSPITAL_NODE_")}
NAMES = ["aachen", "bern", "chur", "dresden"]
PROGRAM: dict[str, str] = {}  # the build of hospital-node that each hospital runs
IP = f"127.{random.randint(1, 250)}.{random.randint(1, 250)}"  # of this run alone
PORT = random.randint(10000, 30000)

DICTIONARY = """missing = [""]
[variable]
age        = { label = "Age", unit = "years", range = [18, 110], step = 1 }
sex        = { label = "Sex", levels = ["female", "male"] }
readmitted = { label = "Readmitted", levels = ["0", "1"] }
"""
TASK = """name = "visits"
title = "Readmission"
max_rows = 1000
[table]
header = true
separator = ","
missing = [""]
[[feature]]
column = "age"
kind = "number"
min = 0
max = 120
[[feature]]
column = "sex"
kind = "category"
levels = ["female", "male"]
[label]
rule = "readmitted > 0"
[model]
kind = "logistic"
[training]
trainer = "fedsgd"
rounds = 3
rate = 1.0
local_epochs = 1
[fixed_point]
fraction_bits = 30
range = 1e6
[single_file]
file = "visits.csv"
hospitals = 4
"""
# A training program without the Python library, which speaks the node's frames itself (docs/reference/programs.md): a line of JSON, then bytes.
TRAINER = '''"""The mean age, found in steps."""
import array, csv, io, json, sys

def hear():
    line = sys.stdin.buffer.readline()
    if not line:
        sys.exit(0)
    head = json.loads(line)
    return head, sys.stdin.buffer.read(head.get("bytes", 0))

def say(head, values=()):
    body = array.array("f", values).tobytes()
    sys.stdout.buffer.write(json.dumps({**head, "bytes": len(body)}).encode() + b"\\n" + body)
    sys.stdout.buffer.flush()

_, table = hear()
ages = [float(r["age"]) / 64 for r in csv.DictReader(io.StringIO(table.decode()))]
say({"type": "model", "metrics": ["error"], "tensors": [{"name": "mean", "dtype": "F32", "shape": [1]}]}, [0])
while True:
    task, body = hear()
    (mean,) = array.array("f", body)
    if task.get("predict"):
        say({"type": "prediction"}, [mean for _ in ages])
        continue
    error = sum((a - mean) ** 2 for a in ages) / len(ages)
    update = [mean + (sum(ages) / len(ages) - mean) / 2] if task["train"] else []
    say({"type": "update", "round": task["round"], "examples": len(ages) if task["train"] else 0, "tested": len(ages), "metrics": {"error": error}}, update)
'''

failures: list[str] = []


def expect(what: str, right: object, got: object = "") -> None:
    """Prints the line of a check."""
    if not right:
        failures.append(what)
    print(f"ok   {what}" if right else f"FAIL {what}: {got}", flush=True)


def write(name: str, text: str) -> None:
    with open(name, "w") as f:
        f.write(text)


def run(home: str, *args: str, text: str = "") -> str:
    """Runs a command of the hospital's own version, and returns what it prints."""
    p = subprocess.run([PROGRAM[home], *args, "--home", home], input=text, capture_output=True, text=True, env=ENV, timeout=600 * PATIENCE)
    if p.returncode:
        raise AssertionError(f"{home}: {' '.join(args)}: exit code {p.returncode}: {p.stderr[-600:]}")
    return p.stdout


def document(home: str, *args: str) -> Any:
    return json.loads(run(home, *args, "--json"))


def until(what: str, f: Callable[[], Any]) -> Any:
    """Waits for f to say something true, and returns that. The limit only ends a hang."""
    end, last = time.monotonic() + 900 * PATIENCE, None
    while time.monotonic() < end:
        try:
            if found := f():
                return found
        except (AssertionError, KeyError, TypeError, ValueError) as e:
            last = e
        time.sleep(0.3)
    raise AssertionError(f"it did not come to this: {what} ({last})")


nodes: dict[str, subprocess.Popen[bytes]] = {}


def start(names: Iterable[str]) -> None:
    for name in names:
        with open(f"{name}.log", "a") as log:
            nodes[name] = subprocess.Popen([PROGRAM[name], "run", "--home", name], stdout=log, stderr=log, env=ENV)


def stop(names: Iterable[str]) -> None:
    for name in names:
        nodes[name].send_signal(signal.SIGTERM)
    for name in names:
        nodes[name].wait()


@atexit.register
def kill() -> None:
    for node in nodes.values():
        node.kill()
        node.wait()


def studies(name: str) -> dict[str, Any]:
    return {s["name"]: s for s in document(name, "study", "list")["studies"] or []}


def tables() -> None:
    r = random.Random(1)
    for name in NAMES:
        rows = [(r.randint(18, 90), r.choice(["female", "male"])) for _ in range(200)]
        write(f"{name}.csv", "age,sex,readmitted\n" + "".join(f"{age},{sex},{int(r.random() < age / 120)}\n" for age, sex in rows))


def join() -> None:
    """bern founds, and the others join."""
    at = {name: f"/ip4/{IP}.{i + 1}/tcp/{PORT}" for i, name in enumerate(NAMES)}
    place = lambda name: ["--data", f"{name}.csv", "--listen", at[name], "--address", at[name]]
    invited = document("bern", "found", "visits", "--invite", "aachen,chur,dresden", *place("bern"))
    for i in invited["invitations"]:
        run(i["name"], "join", i["invitation"], *place(i["name"]))
    for name in NAMES:
        with open(f"{name}/config.toml", "a") as f:
            f.write('\npage = "off"\nprogram = "python3"\n')
    start(NAMES)
    code = until("there is a code", lambda: document("bern", "code")["code"]).replace(" ", "-")
    for name in NAMES:
        until(f"{name} confirms", lambda: run(name, "confirm", code, text="y\n"))
    for name in NAMES:
        until(f"{name} works", lambda: "studies" in document(name, "study", "list"))


def key() -> set[str]:
    """All make a key together, and sign the same roster with it."""
    making = [subprocess.Popen([PROGRAM[n], "cluster", "keygen", "--home", n, "--bits", "512", "--insecure-test-key", "--out", f"{n}.toml", f"{n}/roster.toml", "--quiet"], env=ENV, stdout=subprocess.DEVNULL) for n in NAMES]
    codes = [p.wait() for p in making]
    assert codes == [0] * len(NAMES), codes
    return {open(f"{n}.toml").read() for n in NAMES}


def pack(program: str) -> None:
    """Writes program.toml with one version."""
    check = ["program", "check", "--table", "aachen.csv", "--dictionary", "dictionary.toml", "--", "python3", "trainer.py"]
    subprocess.run([program, *check], check=True, capture_output=True, env=ENV)


def exact(name: str) -> list[str]:
    """The consent to a training without noise, if the hospital's release has that flag."""
    return ["--exact"] if "--exact" in run(name, "study", "approve", "--help") else []


def approve(study: str, names: Iterable[str]) -> None:
    for name in names:
        until(f"{name} hears of {study}", lambda: study in studies(name))
        run(name, "study", "show", study)
        run(name, "study", "approve", study, *exact(name))


def finished(study: str) -> bool:
    return all(studies(name)[study]["state"] == "finished" for name in NAMES)


def set_up(first: str, second: str) -> None:
    """Founds the federation with a Paillier key, and starts it. aachen and bern run the first build."""
    PROGRAM.update(zip(NAMES, [first, first, second, second]))
    tables()
    write("dictionary.toml", DICTIONARY)
    write("visits.toml", TASK)
    write("trainer.py", TRAINER)
    join()
    expect("hospitals of two builds join one federation", True)
    stop(NAMES)
    rosters = key()
    expect("they make a key together", len(rosters) == 1, rosters)
    for name in NAMES:
        os.replace(f"{name}.toml", f"{name}/roster.toml")
    start(NAMES)
    for name in NAMES:
        until(f"{name} is there", lambda: len(document(name, "status")["connected"]) == 3)

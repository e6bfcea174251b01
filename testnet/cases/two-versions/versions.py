"""Four hospitals, of which two run an earlier release: what they do together, and what waits until all have upgraded.

    python3 versions.py OLD-PROGRAM NEW-PROGRAM OLD-VERSION        in an empty folder
"""
import atexit
import json
import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any

OLD, NEW = (os.path.abspath(p) for p in sys.argv[1:3])
VERSION = sys.argv[3]
PATIENCE = float(os.environ.get("PATIENCE", "1"))  # multiplies every limit of time; each only ends a hang
ENV = {k: v for k, v in os.environ.items() if not k.startswith("HOSPITAL_NODE_")}
NAMES = ["aachen", "bern", "chur", "dresden"]
PROGRAM = dict(zip(NAMES, [OLD, OLD, NEW, NEW]))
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
STUDIES = {  # a study of each kind: its text, and whether both versions compute it alike
    "own-program": ('dictionary = "dictionary.toml"\nrounds = 2\n[program]\nfile = "program.toml"\n', False),
    "task": ('task = "visits.toml"\nscheme = "shamir"\n', False),
    "questions": ('dictionary = "dictionary.toml"\n[analysis]\n"Odds" = "glm(readmitted ~ age + sex, binomial)"\n', False),
    "task-on-shares": ('task = "visits.toml"\nscheme = "spdz"\nrounds = 2\n', VERSION != "0.1.0"),
    "questions-on-shares": ('dictionary = "dictionary.toml"\nreveal = "coefficients"\n[analysis]\n"Age" = "lm(age ~ sex)"\n', False),
}
# A training program without the Python library, which speaks the node's frames itself (docs/programs.md): a line of JSON, then bytes.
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

failed = False


def expect(what: str, right: object, got: object = "") -> None:
    """Prints the line of a check."""
    global failed
    failed = failed or not right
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
    """bern founds with the old version; two others join with the new one."""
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


def approve(study: str, names: Iterable[str]) -> None:
    for name in names:
        until(f"{name} hears of {study}", lambda: study in studies(name))
        run(name, "study", "show", study)
        run(name, "study", "approve", study)


def ask() -> None:
    """Each kind of study is proposed, by one version and the other, and approved by all."""
    pack(OLD)
    for i, (study, (text, _)) in enumerate(STUDIES.items()):
        write(f"{study}.toml", f'name = "{study}"\npurpose = "Ask as {study}"\n{text}')
        by = NAMES[(i + 1) % len(NAMES)]
        run(by, "study", "propose", f"{study}.toml")
        approve(study, (name for name in NAMES if name != by))


def ask_with_new_keys() -> None:
    """chur proposes a study that the old version cannot even read."""
    os.remove("program.toml")
    pack(NEW)
    write("new-keys.toml", 'name = "new-keys"\npurpose = "Ask with new keys"\n' + STUDIES["own-program"][0] + 'norm = "auto"\n')
    run("chur", "study", "propose", "new-keys.toml")
    approve("new-keys", ["dresden"])


def sent(name: str, study: str) -> list[Any]:
    return [e for e in document(name, "record", "show", "--study", study)["events"] if "round" in e]


def finished(study: str) -> bool:
    return all(studies(name)[study]["state"] == "finished" for name in NAMES)


tables()
write("dictionary.toml", DICTIONARY)
write("visits.toml", TASK)
write("trainer.py", TRAINER)
join()
expect("hospitals of two versions join one federation", True)
stop(NAMES)
rosters = key()
expect("they make a key together", len(rosters) == 1, rosters)
for name in NAMES:
    os.replace(f"{name}.toml", f"{name}/roster.toml")
start(NAMES)
for name in NAMES:
    until(f"{name} is there", lambda: len(document(name, "status")["connected"]) == 3)
ask()
changed = [study for study, (_, alike) in STUDIES.items() if not alike]
for study in STUDIES:
    if study not in changed:
        until(f"{study} ends", lambda: finished(study))
        expect(f"{study}: runs with both versions", True)
for study in changed:
    for name in ["chur", "dresden"]:
        now = until(f"{name} says why {study} waits", lambda: studies(name)[study]["now"])
        expect(f"{study}: waits at {name}, and says for which version", VERSION in now and "aachen" in now.lower(), now)
    for name in NAMES:
        expect(f"{study}: {name} has sent nothing", not sent(name, study), sent(name, study))
for name in ["chur", "dresden"]:
    said = document(name, "status")
    expect(f"{name} names the versions of the others", said.get("versions", {}).get("aachen") == VERSION, said)
for name in ["aachen", "bern"]:
    # Release 0.1.0 reports the other version in its status, and the later releases in the study's sentence.
    told = document(name, "status")["unreachable"].get("chur", "") if VERSION == "0.1.0" else studies(name)["questions"]["now"]
    expect(f"{name}, of the old version, is told", "version" in told, told)
ask_with_new_keys()
now = studies("chur")["new-keys"]["now"]
expect("new-keys: waits, and says for which version", VERSION in now and "aachen" in now.lower(), now)
stop(["aachen", "bern"])
PROGRAM.update(aachen=NEW, bern=NEW)
start(["aachen", "bern"])
approve("new-keys", ["aachen", "bern"])
for study in [*changed, "new-keys"]:
    until(f"{study} ends once all have upgraded", lambda: finished(study))
    expect(f"{study}: runs once all have upgraded", True)
sys.exit(failed)

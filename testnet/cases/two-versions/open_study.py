"""Four hospitals of the last release upgrade one by one during a training. A program's goes on, and one of a retired method ends.

    python3 open_study.py OLD-PROGRAM NEW-PROGRAM program|retired        in an empty folder
"""
import glob
import os
import sys

from mixed import NAMES, PROGRAM, approve, expect, failures, pack, run, set_up, start, stop, studies, until, write

OLD, NEW = (os.path.abspath(p) for p in sys.argv[1:3])
KIND = sys.argv[3]
TEXT = {
    "program": 'rounds = 10000\n[program]\nfile = "program.toml"\n',
    "retired": """best = "last"\n[analysis]\nNet = 'nnet(readmitted ~ age, missing = "mean", optimiser = "adam", rounds = 10000)'\n""",
}


def upgrade(name: str) -> None:
    stop([name])
    PROGRAM[name] = NEW
    start([name])
    until(f"{name} answers", lambda: studies(name))


def advances(name: str, members: int) -> bool:
    """Waits for three more rounds with so many members."""
    first = until(f"{name} is in a round", lambda: studies(name)[KIND]["round"])
    return until(f"{name} advances", lambda: (s := studies(name)[KIND])["round"] > first + 3 and len(s["included"]) == members)


set_up(OLD, OLD)
pack(OLD)
write("study.toml", f'name = "{KIND}"\ndictionary = "dictionary.toml"\n{TEXT[KIND]}')
run("bern", "study", "propose", "study.toml")
approve(KIND, ["aachen", "chur", "dresden"])
for name in NAMES:
    advances(name, 4)

if KIND == "program":
    upgrade("aachen")
    expect("the three older ones go on", advances("bern", 3))
    upgrade("bern")
    upgrade("chur")
    # These three go on, unless the open round needs the shares of the fourth.
    now = until("the last one is named", lambda: "0.17.0" in (now := studies("aachen")[KIND]["now"]) and now)
    expect(f"they name the last older one: {now}", "dresden" in now.lower())
    upgrade("dresden")
    expect("all four go on", advances("dresden", 4))
else:
    for name in NAMES:
        upgrade(name)
        now = until(f"{name} says why", lambda: "upgrade" in (now := studies(name)[KIND]["now"]) and now)
        expect(f"{name} names the replacement: {now}", '"typical"' in now)
    for name in NAMES:
        until(f"{name} keeps its model", lambda: studies(name)[KIND]["state"] == "over" and glob.glob(f"{name}/results/{KIND}/model*.json"))
        expect(f"{name} has its model so far", studies(name)[KIND]["stopped_after"] > 0)
for name in NAMES:
    run(name, "record", "verify")
expect("nobody is accused", not glob.glob("*/evidence/*"))
sys.exit(bool(failures))

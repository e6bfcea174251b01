"""Four hospitals, of which two run the last release: what they do together, and what waits until all have upgraded.

    python3 versions.py OLD-PROGRAM NEW-PROGRAM        in an empty folder
"""
import os
import sys
from typing import Any

from mixed import NAMES, PROGRAM, approve, document, exact, expect, failures, finished, pack, run, set_up, start, stop, studies, until, write

OLD, NEW = (os.path.abspath(p) for p in sys.argv[1:3])
OLDER, NEWER = NAMES[:2], NAMES[2:]
STUDIES = {  # a study of each kind, and its proposer
    "own-program": ('dictionary = "dictionary.toml"\nrounds = 2\n[program]\nfile = "program.toml"\n', "bern"),
    "task": ('task = "visits.toml"\nscheme = "shamir"\n', "chur"),
    "questions": ('dictionary = "dictionary.toml"\n[analysis]\n"Odds" = "glm(readmitted ~ age + sex, binomial)"\n', "aachen"),
    "task-on-shares": ('task = "visits.toml"\nscheme = "spdz"\nrounds = 2\n', "bern"),
    "questions-on-shares": ('dictionary = "dictionary.toml"\nreveal = "coefficients"\n[analysis]\n"Age" = "lm(age ~ sex)"\n', "dresden"),
}


def propose(study: str, text: str, by: str) -> str:
    write(f"{study}.toml", f'name = "{study}"\npurpose = "Ask as {study}"\n{text}')
    return run(by, "study", "propose", f"{study}.toml", *exact(by))


def names_older(text: str) -> bool:
    return "aachen" in text.lower() and "0.17.0" in text and "install" in text


def sent(name: str, study: str) -> list[Any]:
    return [e for e in document(name, "record", "show", "--study", study)["events"] if "round" in e]


set_up(OLD, NEW)
pack(OLD)
for study, (text, by) in STUDIES.items():
    said = propose(study, text, by)
    expect(f"{study}: its proposer reads of the versions", names_older(said) if by in NEWER else "installs version" in said, said)
    approve(study, (name for name in (NEWER if by in NEWER else NAMES) if name != by))
for study in STUDIES:
    for name in NEWER:
        now = studies(name)[study]["now"]
        expect(f"{study}: waits at {name}, and names the older members", names_older(now), now)
        expect(f"{study}: {name} has sent nothing", not sent(name, study), sent(name, study))
expect("status names them", names_older(run("chur", "status").replace("Install", "install")), run("chur", "status"))
for name in OLDER:
    expect(f"{name} is told", "0.20.0" in run(name, "status"), run(name, "status"))
    refused = [e for e in document(name, "record", "show")["events"] if "refus" in e["event"]]
    expect(f"{name} has refused nothing", not refused and "unknown key" not in open(f"{name}.log").read(), refused)

propose("weaker", 'dictionary = "dictionary.toml"\n[analysis]\n"Net" = "nnet(readmitted ~ age)"\n', "aachen")
until("a network without today's defaults ends", lambda: all(studies(name)["weaker"]["state"] == "over" for name in NAMES))
expect("weaker: ends, and says why", "safeguards" in studies("chur")["weaker"]["now"], studies("chur")["weaker"]["now"])

stop(OLDER)
PROGRAM.update(aachen=NEW, bern=NEW)
start(OLDER)
for study, (_, by) in STUDIES.items():
    if by in NEWER:
        approve(study, OLDER)
for study in STUDIES:
    until(f"{study} ends once all have upgraded", lambda: finished(study))
    expect(f"{study}: runs once all have upgraded", True)
sys.exit(bool(failures))

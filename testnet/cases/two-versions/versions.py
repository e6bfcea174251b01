"""Four hospitals, of which two run an earlier release: what they do together, and what waits until all have upgraded.

    python3 versions.py OLD-PROGRAM NEW-PROGRAM OLD-VERSION        in an empty folder
"""
import os
import sys
from typing import Any

from mixed import NAMES, PROGRAM, approve, document, expect, failures, finished, pack, run, set_up, start, stop, studies, until, write

OLD, NEW = (os.path.abspath(p) for p in sys.argv[1:3])
VERSION = sys.argv[3]
STUDIES = {  # a study of each kind: its text, and whether both versions compute it alike
    "own-program": ('dictionary = "dictionary.toml"\nrounds = 2\n[program]\nfile = "program.toml"\n', False),
    "task": ('task = "visits.toml"\nscheme = "shamir"\n', False),
    "questions": ('dictionary = "dictionary.toml"\n[analysis]\n"Odds" = "glm(readmitted ~ age + sex, binomial)"\n', False),
    "task-on-shares": ('task = "visits.toml"\nscheme = "spdz"\nrounds = 2\n', VERSION != "0.1.0"),
    "questions-on-shares": ('dictionary = "dictionary.toml"\nreveal = "coefficients"\n[analysis]\n"Age" = "lm(age ~ sex)"\n', False),
}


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


set_up(OLD, NEW)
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
sys.exit(bool(failures))

"""Four hospitals on two kinds of processor sign the same result of every kind of study, and get the same bits in its model.

    python3 processors.py NATIVE-PROGRAM EMULATED-PROGRAM        in an empty folder
"""
import csv
import json
import math
import subprocess
import sys
from pathlib import Path

from mixed import NAMES, approve, expect, failures, finished, pack, run, set_up, until, write

NATIVE, EMULATED = sys.argv[1:3]
TASK = 'task = "visits.toml"\n'
TABLE = 'dictionary = "dictionary.toml"\n'
ALL = "smallest_set = 4\n"  # so that no sum goes without a slow, emulated hospital

STUDIES = {  # the text of each, and the file with its model
    "shamir": (TASK + ALL + 'scheme = "shamir"', "model.json"),
    "masked": (TASK + ALL + 'scheme = "masked"', "model.json"),
    "paillier": (TASK + ALL + 'scheme = "paillier"', "model.json"),
    "task-on-shares": (TASK + 'scheme = "spdz"\nrounds = 2', "model.json"),
    "regression": (TABLE + '[analysis]\nOdds = "glm(readmitted ~ age + sex, binomial)"', "model-1.json"),
    "regression-on-shares": (TABLE + 'reveal = "coefficients"\n[analysis]\nAge = "lm(age ~ sex)"', "model-1.json"),
    "network": (TABLE + ALL + '[analysis]\nRisk = "nnet(readmitted ~ age + sex, hidden = 4, rounds = 10)"', "model-1.json"),
    "program": (TABLE + ALL + 'rounds = 3\n[program]\nfile = "program.toml"', "model.safetensors"),
}


def demo_weights(program: str) -> list[float]:
    command = [program, "demo", "--model", "mlp", "--rounds", "8", "--mode", "virtual", "--json", "--quiet"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["weights"]


def signed_result(name: str, study: str) -> str:
    events = map(json.loads, Path(name, "record.jsonl").read_text().splitlines())
    return {e["study"]: e["result"] for e in events if e["event"] == "ended"}[study]


def tables_agree(study: str) -> bool:
    """Confidence limits and p-values come from exp, log and their kin, whose last digits depend on the processor."""
    tables = [list(csv.reader(Path(name, "results", study, "answer-1.csv").read_text().splitlines())) for name in NAMES]
    cells = zip(*(sum(table, []) for table in tables), strict=True)
    return all(other == first or math.isclose(float(other), float(first), rel_tol=1e-12) for first, *others in cells for other in others)


weights = demo_weights(NATIVE)
expect("the demo trains the same weights on both", weights and weights == demo_weights(EMULATED))

set_up(NATIVE, EMULATED)
pack(NATIVE)
for study, (text, result) in STUDIES.items():
    write(f"study-{study}.toml", f'name = "{study}"\npurpose = "Compare processors"\n{text}\n')
    run(NAMES[0], "study", "propose", f"study-{study}.toml", "--exact")
    approve(study, NAMES[1:])

    files = [Path(name, "results", study, result) for name in NAMES]
    until(f"{study} ends", lambda: all(file.exists() for file in files) and finished(study))
    expect(f"{study}: all four have the same {result}", len({file.read_bytes() for file in files}) == 1)
    signed = until(f"{study} is recorded", lambda: {signed_result(name, study) for name in NAMES})
    expect(f"{study}: all four have signed the same result", len(signed) == 1, signed)
    if study.startswith("regression"):
        expect(f"{study}: their tables agree to twelve digits", tables_agree(study))
sys.exit(bool(failures))

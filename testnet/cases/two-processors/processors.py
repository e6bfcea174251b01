"""Four hospitals on two kinds of processor get the same bits from every kind of study.

    python3 processors.py NATIVE-PROGRAM EMULATED-PROGRAM        in an empty folder
"""
import json
import subprocess
import sys
from pathlib import Path

from mixed import NAMES, approve, expect, failures, finished, pack, run, set_up, until, write

NATIVE, EMULATED = sys.argv[1:3]
TASK = 'task = "visits.toml"\n'
TABLE = 'dictionary = "dictionary.toml"\n'
ALL = "smallest_set = 4\n"  # so that no sum goes without a slow, emulated hospital

STUDIES = {  # the text of each, and the file with its result
    "shamir": (TASK + ALL + 'scheme = "shamir"', "model.json"),
    "masked": (TASK + ALL + 'scheme = "masked"', "model.json"),
    "paillier": (TASK + ALL + 'scheme = "paillier"', "model.json"),
    "task-on-shares": (TASK + 'scheme = "spdz"\nrounds = 2', "model.json"),
    "regression": (TABLE + '[analysis]\nOdds = "glm(readmitted ~ age + sex, binomial)"', "answer-1.csv"),
    "regression-on-shares": (TABLE + 'reveal = "coefficients"\n[analysis]\nAge = "lm(age ~ sex)"', "answer-1.csv"),
    "network": (TABLE + ALL + '[analysis]\nRisk = "nnet(readmitted ~ age + sex, hidden = 4, rounds = 10)"', "model-1.json"),
    "program": (TABLE + ALL + 'rounds = 3\n[program]\nfile = "program.toml"', "model.safetensors"),
}


def demo_weights(program: str) -> list[float]:
    command = [program, "demo", "--model", "mlp", "--rounds", "8", "--mode", "virtual", "--json", "--quiet"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["weights"]


weights = demo_weights(NATIVE)
expect("the demo trains the same weights on both", weights and weights == demo_weights(EMULATED))

set_up(NATIVE, EMULATED)
pack(NATIVE)
for study, (text, result) in STUDIES.items():
    write(f"study-{study}.toml", f'name = "{study}"\npurpose = "Compare processors"\n{text}\n')
    run(NAMES[0], "study", "propose", f"study-{study}.toml")
    approve(study, NAMES[1:])

    files = [Path(name, "results", study, result) for name in NAMES]
    until(f"{study} ends", lambda: all(file.exists() for file in files) and finished(study))
    expect(f"{study}: all four have the same {result}", len({file.read_bytes() for file in files}) == 1)
sys.exit(bool(failures))

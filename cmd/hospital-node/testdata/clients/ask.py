"""Asks questions of each kind, and compares what people work with to the last digit with results.json: HOME QUESTIONS"""
import csv, json, sys
from typing import Any

import consilium

home, questions = sys.argv[1], json.loads(sys.argv[2])
federation = consilium.Federation(home)
for choice in {}, {"privacy": 3, "exact": True}:
    try:
        federation.ask(questions, purpose="Undecided", **choice)
        sys.exit(f"a network is proposed with {choice}")
    except consilium.ConsiliumError as refusal:
        assert refusal.kind == "input" and "--exact" in str(refusal), refusal
study = federation.ask(questions, purpose="Each kind, from Python", exact=True).wait(timeout=300)
assert federation.ask(questions, purpose="Each kind, from Python")._status["hash"] == study._status["hash"], "hospitals are asked again"
with open(f"{home}/results/{study.name}/results.json", encoding="utf-8") as file:
    results = json.load(file)["answers"]


def records(found: Any) -> Any:
    return found if isinstance(found, list) else found.reset_index().to_dict("records")


def same(title: str, found: list[Any], wanted: list[Any]) -> None:
    """Counts that readers do not see are texts, and no values."""
    assert len(found) == len(wanted), f"{title}: {len(found)} rows instead of {len(wanted)}"
    for a, b in zip(found, wanted):
        for name, value in b.items():
            assert isinstance(a.get(name), str) or a.get(name) == value, f"{title}, {name}: {a.get(name)} instead of {value}"


for number, exact in enumerate(results, 1):
    title, answer = exact["title"], study[exact["title"]]
    if "refused" in exact:
        try:
            answer.fit
        except consilium.NoAnswer as why:
            assert str(why) == exact["refused"]
            continue
        raise AssertionError(f"{title} has an answer")
    if "terms" in exact:
        same(title, records(answer.coefficients), [{k: v for k, v in t.items() if k != "factors"} for t in exact["terms"]])
    if "table" in exact:
        same(title, records(answer.table), exact["table"])
    if "counts" in exact:
        rows = [dict(zip(exact["levels"][1], row)) for row in exact["counts"]]
        same(title, records(answer.table), rows)
    if "curve" in exact:  # readers see fewer steps, which stand in a file of their own
        with open(f"{home}/results/{study.name}/answer-{number}.csv", encoding="utf-8") as file:
            same(title, records(answer.table), [{"estimate": float(row["estimate"])} for row in csv.DictReader(file)])
    same(title, [answer.fit], [{name: x for name, x in exact.get("glance", {}).items() if name in answer.fit}])
print(len(results), "answers")

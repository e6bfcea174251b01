"""What hospitals have stored with 0.5.0 opens, whole. make.py tells what is in the homes."""
import glob
import json
import os
import shutil
from collections.abc import Callable
from typing import Any

from kit import EXPECTED, Node, agree, attempt, command, document, events, hashes, read, recorded, rows, start, studies, study, tensors, until, write
from make import HERE, LUNG, MADE_IN, MOVED_PORT, NOISE, OFFICE, begin, finished, noisy, program

FINISHED = ["questions", "masked", "voted"]
WORDS = {"schema", "command", "ok", "error", "sentence", "text", "shown", "remarks", "note", "now", "formula", "predicts", "told", "why", "reason", "reasons",
         "method", "warnings"}
recording = False
stored: dict[str, str] = {}  # the hash of each file of results, as it was unpacked


def pooled(name: str) -> Any:
    """The statistics in the metadata of a model's file."""
    with open(name, "rb") as f:
        head = json.loads(f.read(int.from_bytes(f.read(8), "little")))
    return json.loads(head["__metadata__"]["preprocessing"])["pooled"]


def facts(d: Any) -> Any:
    """A document without its frame, and without what is written for people."""
    if isinstance(d, dict):
        return {k: facts(v) for k, v in d.items() if k not in WORDS}
    return [facts(v) for v in d] if isinstance(d, list) else d


def same(what: str, f: Callable[[], Any], near: float = 1e-6, part: str = "homes") -> None:
    """What f says is what 0.5.0 said; more fields are fine."""
    def compare() -> None:
        now = facts(f())
        if recording:
            recorded[what] = now
        else:
            agree(read(EXPECTED)[what], now, near)
    attempt(f"{part}: {what}", compare)


def kept_results() -> dict[str, str]:
    """Pages are for people, and may be drawn anew."""
    return {f: h for name in FINISHED for home in LUNG for f, h in hashes(f"{home}/results/{name}/*").items() if not f.endswith(".html")}


def locate() -> None:
    """Snapshots and settings name tables by absolute paths. This makes the homes as if they had been made here."""
    for pattern in ["*/tables/*/cut.json", "*/tables/cuts.json", "*/sums.jsonl", "*/config.toml"]:
        for name in glob.glob(pattern):
            with open(name) as f:
                text = f.read()
            write(name, text.replace(MADE_IN, json.dumps(os.getcwd())[1:-1]))


# Without a node.

def predicted(*model: Any) -> Any:
    write("new.csv", "age,coughs\n25,no\n56,yes\n80,yes\n")
    return document("predict", "new.csv", "--out", "scored.csv", *model)


def risks() -> Any:
    """A stored baseline hazard knows how far patients were followed, and whether other causes compete."""
    hazard, cause = (["--home", "chur", "--study", "questions", "--title", title] for title in ["Hazard", "Cause"])
    between = predicted(*hazard, "--time", 203)
    assert all(low <= p <= high for low, p, high in zip(between["bound.low"], between["predictions"], between["bound.high"], strict=True)), between
    assert {"prediction", "bound_low", "bound_high"} <= set(rows("scored.csv")[0])
    assert predicted(*cause, "--time", 203)["warnings"], "a net risk has no warning"
    assert command("predict", "new.csv", *hazard, "--time", 5000, code=None).returncode, "there is a risk beyond the follow-up"
    exported = {title: document("model", "export", "--home", "chur", "--study", "questions", "--title", title)["model"] for title in ["Hazard", "Cause"]}
    return {"risks": between["predictions"], "models": exported}


def programs() -> Any:
    """The program predicts the model's round plus the age, standardised by the statistics in the model's file."""
    shutil.copy(os.path.join(HERE, "programs", "frames.py"), ".")
    return {"study": predicted("--home", "chur", "--study", "voted")["predictions"],
            "demo": predicted("--model", "shown", "--program", "python3 frames.py")["predictions"]}


def without_nodes() -> None:
    stored.update(kept_results())
    same("records have their charges", lambda: {h: events(h, "cost") for h in NOISE})
    same("no record was changed", lambda: {h: document("record", "verify", "--home", h) for h in LUNG + NOISE})
    same("risks have their bounds, and models are exported", risks)
    same("the programs of a study and of a demo predict with their pooled statistics", programs)


# With nodes.

def listed() -> Any:
    return {name: {k: s[k] for k in ["hash", "state", "trains"] if s.get(k)} for name, s in studies("dresden").items() if name in FINISHED}


def results() -> None:
    """Stored answers, curves, votes and AUCs are told as they were stored, also where a later release computes them in another way."""
    for name in FINISHED:
        told, folder = document("study", "results", name, "--exact", "--home", "dresden"), f"dresden/results/{name}"
        if name == "questions":
            agree(facts(read(f"{folder}/results.json")["answers"]), told["answers"], 1e-12)
        else:
            agree(facts(read(f"{folder}/training.json")), told["training"], 1e-12)


def ends(name: str, hospitals: list[str], rounds: int) -> list[dict[str, str]]:
    """An interrupted training ends with one model and one curve, which begins as it was stored. Returns the curve."""
    finished(name, hospitals)
    for file in ["model.safetensors", "curve.csv"]:
        found = hashes(f"*/results/{name}/{file}")
        assert len({found[f"{h}/results/{name}/{file}"] for h in hospitals}) == 1, f"the hospitals' {file} differ"
    curve = rows(f"{hospitals[2]}/results/{name}/curve.csv")
    agree(list(range(rounds + 1)), [int(r["round"]) for r in curve])
    return curve


def figures(curve: list[dict[str, str]], *columns: str) -> Any:
    return [[float(r[k] or 0) for k in columns] for r in curve]


def logged() -> Any:
    """The checkpoint is that of round 0. Three hospitals have logged the pooled statistics, 9 rounds of training and a vote since, and chur has 3
    rounds. None of the 9 is lost or applied twice. The model of round 6, which chur has never evaluated, stays the best."""
    best, last = (tensors(f"bern/results/logged/{name}.safetensors") for name in ["model", "last"])
    curve = ends("logged", LUNG, 16)
    agree(best, tensors("chur/results/logged/model.safetensors"))
    rounds, earlier = tensors("chur/results/logged/last.safetensors")["clock"]
    assert abs(rounds - 16) < 0.01 and 8.99 < earlier < 10.01, f"{rounds} rounds were applied, {earlier} of them from before the interruption"
    assert last["near"] != tensors("chur/results/logged/last.safetensors")["near"] and float(curve[-1]["distance"]) < float(curve[0]["distance"]) / 2, curve[-1]
    agree(figures(curve[:1], "age", "deaths"), figures(curve[-1:], "age", "deaths"))
    told = read("chur/results/logged/training.json")[0]
    assert told["votes"] >= 1, told["votes"]
    return {"curve": figures(curve[:10], "loss", "distance", "tested", "examples", "hospitals"), "chosen": told["chosen"],
            "pooled": pooled("chur/results/logged/model.safetensors")}


def again() -> None:
    """A training that starts from a stored model gets its statistics, and the packed program still asks for them."""
    begin(study("anew", program("small", "", 'rounds = 1\nbest = "last"\nstart = "voted"\n')))
    finished("anew")
    agree([7, 6], tensors("chur/results/anew/model.safetensors")["clock"], 0.01)
    agree(pooled("chur/results/voted/model.safetensors"), pooled("chur/results/anew/model.safetensors"), 1e-12)


def untouched() -> None:
    assert len(stored) > 80, len(stored)
    agree(stored, kept_results())


def with_votes() -> None:
    same("studies that are finished", listed)
    attempt("homes: stored answers, votes and AUCs are told as they are", results)
    same("the training in the middle of its log ends, and keeps its best model", logged)
    attempt("homes: a packed program trains on from a stored model", again)
    attempt("homes: old results are untouched", untouched)


def moved() -> Any:
    """North has moved, and east has stored that."""
    until("east reaches north", lambda: "north" in document("status", "--home", "east")["connected"], 120)
    return document("status", "--home", "east")["peer_ids"]


def accept() -> dict[str, Node]:
    with open("announcement.txt") as f:
        line = f.read().strip()
    for h in NOISE[2:]:
        said = document("address", "--accept", line, "--home", h)
        assert said["member"] == "north" and str(MOVED_PORT) in said["addresses"][0], said
    return start(NOISE[2:])


def private() -> Any:
    """West has been away since round 4, whose first attempt had no sum. Two hospitals have marked the step of round 7 as spent, and south has not
    answered it. The program goes on with the noisy statistics and the clip that it began with, and the training was paid for then."""
    before, near = pooled("north/results/noisy/model.safetensors"), tensors("north/results/noisy/model.safetensors")["near"]
    curve = ends("noisy", NOISE, 12)
    assert near != tensors("west/results/noisy/model.safetensors")["near"]
    agree(before, pooled("west/results/noisy/model.safetensors"), 1e-12)
    own = rows("north/results/noisy/here.csv")[-1]
    agree([[12, before["age"]["mean"], 3]], figures([own], "round", "age", "clip"))
    return {"curve": figures(curve[:7], "loss", "tested", "examples", "hospitals"), "pooled": before, "charges": {h: events(h, "cost") for h in NOISE}}


def budget() -> None:
    """Two trainings of epsilon = 3 cost more than 3.5 by any accountant, and less than 5 by Rényi's."""
    write("west/policy.toml", "[budget]\nepsilon = 3.5\n")
    command("study", "propose", study("second", noisy(11)) + ".toml", "--home", "north", "--as", OFFICE)
    until("west hears of it", lambda: command("study", "show", "second", "--home", "west"))
    assert command("study", "approve", "second", "--home", "west", "--as", OFFICE, code=None).returncode, "the stored charge does not count"
    write("west/policy.toml", "[budget]\nepsilon = 5\n")
    command("study", "show", "second", "--home", "west")
    command("study", "approve", "second", "--home", "west", "--as", OFFICE)


def with_privacy() -> None:
    same("the private training ends with its noisy statistics, and is not charged again", private)
    attempt("homes: the budget has its charge", budget)

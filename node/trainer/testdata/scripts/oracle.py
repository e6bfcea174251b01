"""Writes drawn scripts, and judges what the nodes have made of them. search_scripts_test.go sends a line of JSON for each request."""
import json, math, os, pathlib, pickle, re, sys, types, warnings
from typing import Any, Optional

import torch

import plain, traits

NOISE = 3e-6  # relative, on each gradient of a second pooled run, which shows how far rounding alone can take a result
NOISE_16, MAX_ROUNDED_16 = 2e-3, 0.03  # the same for bfloat16, and how far that may take a result that is still judged

# Differences beyond rounding, as parts of how far the training has moved a tensor. One between the two may be refused, and need not be.
MAX_UNWARNED, MAX_EQUAL = 3e-3, 1e-5

CLIPPED = "clipped to the study's bound"  # the warning of a gradient that has outrun the widening of the range


def lay_out(folder: pathlib.Path, seed: int, names: Optional[list[str]]) -> dict[str, Any]:
    """Writes the script, a folder of data for each hospital, and one with the data of all."""
    names = traits.draw(seed) if names is None else names
    wards = [f"ward{n + 1}" for n in range(len(traits.settings(names)["sizes"]))]
    for part in "train", "test", "probe":
        own = [traits.cases(seed, names, 0 if part == "probe" else n, part) for n in range(len(wards))]
        pooled = own[0] if part == "probe" else {key: [row for cases in own for row in cases[key]] for key in own[0]}
        for name, cases in zip([*wards, "pooled"], [*own, pooled]):
            (folder / name / "data").mkdir(parents=True, exist_ok=True)
            (folder / name / "data" / f"{part}.pickle").write_bytes(pickle.dumps(cases))
    return dict(traits=names, wards=wards, script=traits.write(seed, names))


def run_pooled(folder: pathlib.Path, script: str, **changes: Any) -> Any:
    """What the script saves if plain.fit trains it on the data of all hospitals. changes replace the arguments of that call."""
    sys.modules["consilium"] = stand_in = types.ModuleType("consilium")
    vars(stand_in)["fit"] = lambda *given, **keywords: plain.fit(*given, **keywords | changes)
    vars(stand_in)["counts"] = lambda labels, classes: labels.bincount(minlength=classes).clamp(min=1).float().numpy()
    os.chdir(folder / "pooled")
    exec(compile(script, "train.py", "exec"), {"__name__": "__main__"})
    return torch.load("result.pt")


def run_noisy(folder: pathlib.Path, script: str, pooled: Any, aucs: dict[str, float], size: float) -> Any:
    """Of two pooled runs with opposite noise, the one that ends further from pooled. Where a gradient is zero but for rounding, an L1
    penalty amplifies its sign, and one run may have the signs of the rounding by chance."""
    runs = [run_pooled(folder, script, aucs=aucs, noise=noise) for noise in (size, -size)]
    return max(runs, key=lambda run: sum(distance(run["tensors"][name], value) for name, value in pooled["tensors"].items()))


def distance(a: Any, b: Any) -> float:
    return float((a.to(torch.cdouble) - b.to(torch.cdouble)).detach().abs().norm().nan_to_num(1e9)) if a.shape == b.shape else 1e9


def largest_gap(found: Any, pooled: Any, noisy: Any, untrained: Any) -> tuple[float, str]:
    """The largest difference beyond rounding, and where it is."""
    gaps = []
    for name, want in pooled["tensors"].items():
        moved = distance(want, untrained["tensors"][name]) + 0.003 * distance(want, torch.zeros_like(want)) + 1e-9
        gaps.append(((distance(found["tensors"][name], want) - 10 * distance(noisy["tensors"][name], want)) / moved, name))

    for name in pooled["history"].keys() - {"accuracy"}:  # which one example makes jump
        runs = [torch.tensor(run["history"][name]) for run in (found, pooled, noisy)]
        known = runs[0][:min(map(len, runs))].isfinite()  # the manual allows missing values
        got, want, other = (values[:len(known)][known] for values in runs)
        gaps.append(((distance(got, want) - 10 * distance(other, want)) / (float(want.norm()) + 1e-9), f"the history of {name}"))

    if found["best_epoch"] != pooled["best_epoch"]:
        gaps.append((1, f"the best epoch, {found['best_epoch']} for {pooled['best_epoch']}"))
    return max(gaps)


def is_tie(epoch: int, pooled: Any) -> bool:
    """Whether that is another epoch than the pooled training's best one, and has the same accuracy there."""
    accuracies = dict(enumerate(pooled["history"].get("accuracy", []), 1))
    return epoch != pooled["best_epoch"] and epoch in accuracies and accuracies[epoch] == accuracies.get(pooled["best_epoch"])


def judge(folder: pathlib.Path, seed: int, names: list[str], said: str, refusal: str, result: str, aucs: dict[str, float],
          votes: int) -> tuple[str, str]:
    """The verdict, and its detail. said is all that the author was told, refusal has the script's known differences, and result is the
    file that it has saved in spite of them, or ""."""
    def matching(key: str) -> list[str]:
        return [name for name, pattern in traits.having(key, names).items() if re.search(pattern, refusal if key == "cause" else said)]

    script, rounds = traits.write(seed, names), traits.having("rounds", names)
    try:
        pooled = run_pooled(folder, script, aucs=aucs)
        noisy = run_noisy(folder, script, pooled, aucs, NOISE_16 if rounds else NOISE)
        untrained = run_pooled(folder, script, epochs=0)
    except Exception as error:
        return "invalid", f"plain PyTorch raises {type(error).__name__}: {str(error)[:100]!r}"
    if not all(value.isfinite().all() for value in pooled["tensors"].values()):
        return "invalid", "plain PyTorch diverges"

    if "Traceback" in said:
        return "traceback", ""
    if not result:
        return ("refused", matching("refusal")[0]) if matching("refusal") else ("wrongly refused", "")

    exact, rounded, first = (run["tensors"]["output"] for run in (pooled, noisy, untrained))
    max_rounded = MAX_ROUNDED_16 if rounds else MAX_UNWARNED
    if noisy["best_epoch"] != pooled["best_epoch"] or distance(exact, rounded) > max_rounded * distance(exact, first):
        return "invalid", "rounding alone changes the result"
    if not pooled["best_epoch"] and all(len(set(filter(math.isfinite, values))) <= 1 for values in pooled["history"].values()):
        return "invalid", "nothing of the training shows in the result"

    gap, where = largest_gap(torch.load(result), pooled, noisy, untrained)
    detail = f"{gap:.2g} in {where}"
    if gap <= MAX_UNWARNED:
        # Adam can amplify rounding until its allowance covers a real difference.
        whole = largest_gap(torch.load(result), pooled, pooled, untrained)[0]
        is_founded = matching("cause") and (gap > MAX_EQUAL or whole > (MAX_EQUAL if rounds else MAX_UNWARNED))
        detail += f", {whole:.2g} with rounding"
        return "equal" if not refusal else "refused" if is_founded else "false alarm", detail
    if matching("cause"):
        return "refused", f"{matching('cause')[0]}: {detail}"
    if CLIPPED in said:
        return "clipped", detail
    limits = traits.having("limit", names)
    chosen = torch.load(result)["best_epoch"]
    if not is_tie(chosen, pooled):
        limits.pop("best accuracy", None)
    if not votes or chosen == pooled["best_epoch"]:
        limits.pop("counted metric", None)
    if traits.IDLE not in said:
        limits = {name: text for name, text in limits.items() if text != traits.MOVED}
    return ("excused", next(iter(limits))) if limits else ("silent", detail)


def main() -> None:
    torch.set_num_threads(1)
    warnings.simplefilter("ignore")
    limits = list(traits.having("limit", list(traits.SLOT_OF)).values())
    print(json.dumps(dict(torch=torch.__version__, limits=limits, refusable=list(traits.having("remedy", list(traits.SLOT_OF))))), flush=True)

    for line in sys.stdin:
        request = json.loads(line)
        script = pathlib.Path(request["folder"]), request["seed"], request["traits"]
        if outcome := request.get("outcome"):
            reply: dict[str, Any] = dict(zip(("verdict", "detail"), judge(*script, **outcome)))
            if reply["verdict"] == "refused":
                reply["remedied"] = traits.remedy(request["traits"], outcome["refusal"] if outcome["result"] else outcome["said"])
                if set(reply["remedied"]) == set(request["traits"]):
                    reply["verdict"] = "no remedy"
        else:
            reply = lay_out(*script)
        print(json.dumps(reply), flush=True)


if __name__ == "__main__":
    main()

"""Compares a training with [privacy] at five real nodes with DP-SGD at a trusted server, on the same patients with the same settings.

    python3 compare_privacy.py table             # 4,000 invented patients, of whom 4 % have the event
    python3 compare_privacy.py images [FOLDER]   # the network of fashion/ on 3,000 images of Fashion-MNIST

The studies leave clip, smallest_set and colluders at their defaults. With --kill, one hospital is killed halfway through each training
and stays away, and a further trusted server loses the same patients. It runs in an empty folder, and needs torch and hospital-node on
the PATH. The nodes use the interpreter that PYTHON names, or this one. Every model is scored on patients whom no hospital has.
"""
import argparse, importlib, json, os, pathlib, re, subprocess, sys, time
from typing import Any, NamedTuple

import consilium, numpy as np, torch
from torch.nn.functional import cross_entropy

from fashion import prepare

ROUNDS, BATCH, CLIP = 80, 256, 3
INPUTS = [f"x{i}" for i in range(10)]
PROGRAM = """import consilium, torch
from torch import nn
torch.manual_seed({seed})
model = {model}
if __name__ == "__main__": consilium.fit(model, {variables})
"""


class Problem(NamedTuple):
    model: str
    variables: str
    rate: float
    train: tuple[Any, Any]  # inputs and labels
    test: tuple[Any, Any]
    killed: list[int]  # the training patients of the hospital that --kill stops


def table() -> Problem:
    random = np.random.RandomState(1)
    x = random.normal(0, 0.3, (104_000, len(INPUTS))).clip(-1, 1).round(3)
    y = random.uniform(size=len(x)) < 1 / (1 + np.exp(4 - x[:, :5] @ [3, -2, 2, 1, -1] - 3 * x[:, 0] * x[:, 5]))

    os.mkdir("data")
    shares = np.split(np.arange(4000), len(prepare.HOSPITALS))
    for name, rows in zip(prepare.HOSPITALS, shares):
        lines = [",".join([*INPUTS, "event"]), *(",".join([*map(str, x[i]), "yes" if y[i] else "no"]) for i in rows)]
        pathlib.Path("data", name + ".csv").write_text("\n".join(lines) + "\n")
    variables = [*(f"{name} = {{ range = [-1, 1] }}" for name in INPUTS), 'event = { levels = ["no", "yes"] }']
    pathlib.Path("dictionary.toml").write_text("\n".join(["[variable]", *variables]) + "\n")

    inputs, labels = torch.tensor(x).float(), torch.tensor(y).long()
    return Problem("nn.Sequential(nn.Linear(10, 16), nn.ReLU(), nn.Linear(16, 2))", f'inputs={INPUTS}, outcome="event"', 0.02,
                   (inputs[:4000], labels[:4000]), (inputs[4000:], labels[4000:]), shares[-1].tolist())


def images(source: str = prepare.DEBIAN) -> Problem:
    def tensors(part: str, count: int) -> tuple[Any, Any]:
        pixels, labels = prepare.read(source, part)
        levels = [sorted(prepare.CLASSES).index(prepare.CLASSES[label]) for label in labels[:count]]
        return torch.tensor(pixels[:count] / 255).float()[:, None], torch.tensor(levels)

    prepare.main(source)
    pathlib.Path("dictionary.toml").write_text(pathlib.Path(prepare.__file__).with_name("dictionary.toml").read_text())
    model = ("nn.Sequential(nn.Conv2d(1, 16, 3, padding=1), nn.GroupNorm(4, 16), nn.ReLU(), nn.MaxPool2d(2), nn.Conv2d(16, 32, 3), "
             "nn.GroupNorm(4, 32), nn.ReLU(), nn.MaxPool2d(2), nn.Flatten(), nn.Linear(128, 10))")
    killed = [int(file.stem) for file in pathlib.Path("data", prepare.HOSPITALS[-1]).glob("*/*.png")]
    return Problem(model, 'inputs="image", outcome="finding"', 0.01, tensors("train", 3000), tensors("t10k", 10_000), killed)


def untrained(problem: Problem, seed: int) -> Any:
    """Writes the program for a seed, and returns its model."""
    text, scope = PROGRAM.format(seed=seed, model=problem.model, variables=problem.variables), dict[str, Any](__name__="train")
    pathlib.Path("train.py").write_text(text)
    exec(text, scope)
    return scope["model"]


def train_centrally(problem: Problem, seed: int, multiplier: float, clip: float = CLIP, kill: bool = False) -> Any:
    """DP-SGD with Adam. With a multiplier of 0 it neither clips nor adds noise. With kill, the second half lacks problem.killed."""
    model, (inputs, labels) = untrained(problem, seed), problem.train
    func = getattr(torch, "func", None) or importlib.import_module("functorch")  # of torch 1.13
    call = getattr(func, "functional_call", None) or importlib.import_module("torch.nn.utils.stateless").functional_call
    # eps is the nodes' default, not PyTorch's.
    adam = torch.optim.Adam(model.parameters(), problem.rate, eps=1e-6)

    def loss(weights: dict[str, Any], x: Any, y: Any) -> Any:
        return cross_entropy(call(model, weights, (x[None],)), y[None])

    for step in range(ROUNDS):
        # Poisson sampling, which the accounting of DP-SGD assumes.
        batch = torch.rand(len(labels)) < BATCH / len(labels)
        if kill and step >= ROUNDS // 2:
            batch[problem.killed] = False
        weights = {name: value.detach() for name, value in model.named_parameters()}
        each = list(func.vmap(func.grad(loss), (None, 0, 0))(weights, inputs[batch], labels[batch]).values())
        # Each gradient counts with the factor min(1, clip/norm). Without noise the norms are clamped to clip from both sides, so all
        # factors are 1.
        factors = clip / torch.cat([g.flatten(1) for g in each], 1).norm(dim=1).clamp(clip, None if multiplier else clip)
        for parameter, gradients in zip(model.parameters(), each):
            parameter.grad = (torch.tensordot(factors, gradients, 1) + clip * multiplier * torch.randn_like(parameter)) / BATCH
        adam.step()
    return model


def score(problem: Problem, model: Any) -> str:
    inputs, labels = problem.test
    with torch.no_grad():
        probabilities = torch.cat([model(batch) for batch in inputs.split(500)]).softmax(1)
    if probabilities.shape[1] > 2:
        return f"accuracy {float((probabilities.argmax(1) == labels).float().mean()):.4f}"

    risks, events = probabilities[:, 1], int(labels.sum())
    # The Mann-Whitney statistic, from the events' mean rank. Sorting twice gives the ranks, from 0.
    auc = (risks.argsort().argsort()[labels == 1].double().mean() - (events - 1) / 2) / (len(labels) - events)
    return f"auc {auc:.4f} predicted {risks.sum():.0f} of {events} events"


def node(*words: str, wait: bool = False) -> str:
    """Runs a command, with wait until it succeeds."""
    while (done := subprocess.run(["hospital-node", *words], capture_output=True, text=True)).returncode:
        if not wait:
            raise SystemExit(done.stdout + done.stderr)
        time.sleep(2)
    return done.stdout


def train_at_nodes(problem: Problem, seed: int, epsilon: float, kill: bool) -> tuple[Any, float, int]:
    """The model, the noise multiplier that its approvers read, and the number of rounds that were repeated."""
    name, homes = f"e{epsilon:g}-s{seed}".replace(".", "-"), [f"testnet/{hospital}" for hospital in prepare.HOSPITALS]
    pathlib.Path("study.toml").write_text(
        f'name = "{name}"\ndictionary = "dictionary.toml"\nrounds = {ROUNDS}\ntest_fraction = 0\ntick = "1s"\n'
        f'[program]\nfile = "program.toml"\nrate = {problem.rate}\nsampling = {BATCH / len(problem.train[1])}\n'
        f'[privacy]\nepsilon = {epsilon}\n')
    node("study", "propose", "study.toml", "--home", homes[0])
    shown = node("study", "show", name, "--home", homes[1], "--json", wait=True)
    multiplier = float(re.findall(r"noise is at least ([\d.]+) times", shown)[0])
    for home in homes[1:]:
        node("study", "approve", name, "--home", home, wait=True)

    if kill:
        await_events(homes[0], name, "round", ROUNDS // 2)
        node("testnet", "strike", f"kill:{prepare.HOSPITALS[-1]}")
    await_events(homes[0], name, "ended", 1)
    node("study", "watch", name, "--home", homes[0])  # it fails if the study has
    if kill:
        node("testnet", "start", prepare.HOSPITALS[-1])

    model = untrained(problem, seed)
    consilium.load(model, f"{homes[0]}/results/{name}")
    return model, multiplier, sum(not event.get("included") for event in await_events(homes[0], name, "round", 0))


def await_events(home: str, study: str, kind: str, count: int) -> list[dict[str, Any]]:
    """Waits until the record has so many events of a kind about a study, or its end."""
    while True:
        lines = pathlib.Path(home, "record.jsonl").read_text().split("\n")[:-1]  # the last may be incomplete
        events = [json.loads(line) for line in lines if f'"study":"{study}"' in line]
        found = [event for event in events if event["event"] == kind]
        if len(found) >= count or any(event["event"] == "ended" for event in events):
            return found
        time.sleep(1)


def compare(problem: Problem, tables: list[str], python: str, options: argparse.Namespace) -> None:
    for seed in options.seeds:
        print(f"seed {seed}, without privacy:", score(problem, train_centrally(problem, seed, 0)), flush=True)
        node("program", "check", "--table", tables[0], "--dictionary", "dictionary.toml", "--", python, "train.py")

        for epsilon in options.epsilons:
            model, multiplier, repeated = train_at_nodes(problem, seed, epsilon, options.kill)
            print(f"seed {seed}, epsilon {epsilon:g}, nodes: {score(problem, model)}; repeated rounds: {repeated}", flush=True)
            for clip in (CLIP, 1):
                model = train_centrally(problem, seed, multiplier, clip)
                print(f"seed {seed}, epsilon {epsilon:g}, server, clip {clip}:", score(problem, model), flush=True)
            if options.kill:
                model = train_centrally(problem, seed, multiplier, kill=True)
                print(f"seed {seed}, epsilon {epsilon:g}, server without the killed hospital:", score(problem, model), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=["table", "images"])
    parser.add_argument("folder", nargs="?", default=prepare.DEBIAN)
    parser.add_argument("--seeds", type=int, nargs="+", default=[0, 1, 2])
    parser.add_argument("--epsilons", type=float, nargs="+", default=[1, 3, 8])
    parser.add_argument("--kill", action="store_true")
    options = parser.parse_args()

    problem, python = table() if options.kind == "table" else images(options.folder), os.environ.get("PYTHON", sys.executable)
    tables = sorted(map(str, pathlib.Path("data").iterdir()))

    untrained(problem, 0)  # a testnet lets its nodes run programs if its first study has one; nobody approves it
    node("program", "check", "--table", tables[0], "--dictionary", "dictionary.toml", "--", python, "train.py")
    pathlib.Path("study.toml").write_text('name = "first"\ndictionary = "dictionary.toml"\n[program]\nfile = "program.toml"\n')
    with open("testnet.log", "w") as log, subprocess.Popen(["hospital-node", "testnet", "up", *tables, "--study", "study.toml"],
                                                           stdout=log, stderr=log) as testnet:
        try:
            for hospital in prepare.HOSPITALS:
                node("study", "show", "first", "--home", f"testnet/{hospital}", wait=True)
            compare(problem, tables, python, options)
        finally:
            testnet.terminate()


if __name__ == "__main__":
    main()

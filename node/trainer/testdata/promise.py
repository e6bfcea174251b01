"""The programs of TestFitEqualsPooledTraining, and their reference in plain PyTorch.

    python3 promise.py SOCKET

It listens as a sandbox does, and forks for each connection, so that torch is imported once. The bundle's only argument is a case in
JSON. With "reference" in it, the answer is the pooled gradient of the examples that the hospitals' programs have logged.
"""
import compileall, importlib.util, json, os, re, select, signal, socket, sys, traceback
from typing import Any

import numpy as np
import torch
from torch import nn
from torch.nn import functional

import habits, judged, ports

DIVISIONS = {  # examples, and the share of positive labels
    "even": [(40, 0.3)] * 4,
    "skewed labels": [(50, 0), (30, 1), (40, 0.1), (45, 0.8)],
    "referral centre": [(90, 0.05), (90, 0.05), (90, 0.05), (30, 0.6)],
    "hospital of 12": [(150, 0.3), (100, 0.2), (80, 0.3), (12, 0.7)],
}
CLASS_WEIGHTS, IGNORED = torch.tensor([0.002, 0.03]), -100


class UNet(nn.Module):
    def __init__(self, outputs: int) -> None:
        super().__init__()
        self.top = nn.Sequential(nn.Conv2d(1, 4, 3, padding=1), nn.InstanceNorm2d(4, affine=True), nn.Tanh())
        self.bottom = nn.Sequential(nn.Conv2d(4, 8, 2, 2), nn.Tanh(), nn.ConvTranspose2d(8, 4, 2, 2))
        self.head = nn.Conv2d(8, outputs, 1)

    def forward(self, x: Any) -> Any:
        top = self.top(x)
        return self.head(torch.cat([top, self.bottom(top)], 1))


def make_model(case: dict[str, Any]) -> Any:
    torch.manual_seed(case["seed"])
    outputs = 1 if case["loss"] in ("L1", "pos_weight") else 2
    if case["model"] == "UNet":
        return UNet(outputs)
    if case["model"] == "CNN":
        return nn.Sequential(nn.Conv2d(1, 8, 3), nn.GroupNorm(2, 8), nn.ReLU(), nn.Flatten(), nn.Linear(32, outputs))
    if case["model"] == "embedding":
        return nn.Sequential(nn.Embedding(50, 4, sparse=True), nn.Flatten(), nn.Linear(64, outputs))

    model = nn.Sequential(nn.Flatten(), nn.Linear(16, 16), nn.ReLU(), nn.Linear(16, 16), nn.Tanh(), nn.Linear(16, outputs))
    if case["model"] == "tied weights":
        model[3].weight = model[1].weight
    model[1].requires_grad_(not case["model"].startswith("frozen"))
    if case["model"] == "frozen BatchNorm":
        norm = nn.BatchNorm1d(16).requires_grad_(False).eval()
        norm.running_mean.normal_(), norm.running_var.uniform_(0.5, 2)
        model[2] = nn.Sequential(norm, model[2])
    return model


def markers(hospital: int) -> list[float]:
    """The one variable of a hospital's table, as the test makes it."""
    return [10.0 * hospital + row % 7 for row in range(20 + 30 * hospital)]


def make_examples(case: dict[str, Any], hospital: int, mean: float, sd: float) -> tuple[Any, Any]:
    """The inputs and the targets of a hospital, numbered from 0. A model with pooled standardisation gets its markers too, scaled by
    that mean and standard deviation."""
    count, positive = DIVISIONS[case["division"]][hospital]
    random = torch.Generator().manual_seed(4 * case["seed"] + hospital)
    # A UNet has a label for each of its 4 × 4 pixels, and the other models one for each example.
    y = (torch.rand(count, *[4, 4] * (case["model"] == "UNet"), generator=random) < positive).long()
    x = torch.randn(count, 1, 4, 4, generator=random) + y.reshape(count, 1, *(y.shape[1:] or (1, 1)))

    if case["model"] == "pooled standardisation":
        x[:, 0, 0, 0] = (torch.tensor(np.resize(markers(hospital), count)) - mean) / sd
    if case["model"] == "embedding":
        x = (8 * x + 20).clamp(0, 49).long().reshape(count, 16)
    if case["loss"] in ("ignore_index", "masked mean"):
        y[torch.rand(y.shape, generator=random) < 0.3 * hospital] = IGNORED
    return x, y + torch.randn(y.shape, generator=random) if case["loss"] == "L1" else y


def focal(output: Any, target: Any) -> Any:
    entropy = functional.cross_entropy(output, target, reduction="none")
    return (1 - (-entropy).exp())**2 * entropy


def masked_mean(model: Any, batch: Any) -> tuple[Any, Any]:
    kept = batch[1] != IGNORED
    return (focal(model(batch[0]), batch[1]) * kept).sum() / kept.sum(), kept.sum()


def plain_loss(name: str, output: Any, target: Any, weights: Any) -> Any:
    """The pooled loss, in which each example counts so many times. Its mean denominator is that of the examples as they are, as the
    nodes sum it. That changes only the length of the gradient, and nothing if all weights are equal."""
    denominators = torch.ones(target.shape)
    if name == "L1":
        terms = (output[:, 0] - target).abs()
    elif name == "pos_weight":
        terms = functional.binary_cross_entropy_with_logits(output[:, 0], target.float(), pos_weight=torch.tensor(7.0), reduction="none")
    elif name == "own step":
        terms = focal(output, target)
    elif name == "masked mean":
        terms, denominators = focal(output, target), (target != IGNORED).float()
    else:
        terms = functional.cross_entropy(output, target, CLASS_WEIGHTS if name == "weighted" else None, reduction="none")
        denominators = CLASS_WEIGHTS[target] if name == "weighted" else (target != IGNORED).float()

    weights = (weights / weights.mean()).reshape(-1, *[1] * (target.ndim - 1))
    return (weights * terms).sum() / denominators.sum()


def reference(case: dict[str, Any]) -> dict[str, Any]:
    """A sampled example stands for its hospital's examples divided by the size of its sample."""
    inputs, targets, weights, all_inputs, all_targets = [], [], [], [], []
    pooled = np.concatenate([markers(hospital) for hospital in range(4)])
    for hospital in range(4):
        x, y = make_examples(case, hospital, pooled.mean(), pooled.std(ddof=1))
        with open(f"{case['folder']}/{hospital}") as log:
            chosen = [int(line) for line in log]
        assert len(set(chosen)) == len(chosen) >= 10, chosen
        inputs.append(x[chosen])
        targets.append(y[chosen])
        weights += [len(x) / len(chosen)] * len(chosen)
        all_inputs.append(x)
        all_targets.append(y)

    model = make_model(case)
    plain_loss(case["loss"], model(torch.cat(inputs)), torch.cat(targets), torch.tensor(weights)).backward()
    shared = [value for value in model.state_dict(keep_vars=True).values() if value.requires_grad or not isinstance(value, nn.Parameter)]
    gradients = [value.grad if value.requires_grad else torch.zeros(value.shape) for value in shared]  # frozen statistics do not move
    loss = plain_loss(case["loss"], model(torch.cat(all_inputs)), torch.cat(all_targets), torch.ones(1))
    return {"gradient": np.concatenate([(g.to_dense() if g.is_sparse else g).reshape(-1) for g in gradients]).tolist(), "loss": loss.item()}


class Logged(torch.utils.data.TensorDataset):
    log: Any = None

    def __getitem__(self, index: int) -> Any:
        if self.log:
            print(index, file=self.log, flush=True)
        return super().__getitem__(index)


def train(case: dict[str, Any]) -> None:
    import consilium
    study = consilium.start()
    marker = consilium.pooled("marker")["marker"] if case["model"] == "pooled standardisation" else consilium.Statistics(0)
    examples = make_examples(case, study["number"] - 1, marker.mean, marker.sd)
    learn = Logged(*examples)
    if not study.get("inspect"):
        learn.log = open(f"{case['folder']}/{study['number'] - 1}", "a")

    losses = {"L1": nn.L1Loss(), "weighted": nn.CrossEntropyLoss(CLASS_WEIGHTS), "ignore_index": nn.CrossEntropyLoss(),
              "pos_weight": nn.BCEWithLogitsLoss(pos_weight=torch.tensor(7.0))}
    step = {"own step": lambda model, batch: focal(model(batch[0]), batch[1]).mean(), "masked mean": masked_mean}.get(case["loss"])
    consilium.fit(make_model(case), learn, losses.get(case["loss"]), test=Logged(*examples), step=step, micro_batch=case["micro_batch"])


def serve(connection: socket.socket) -> None:
    with connection.makefile("rb", 0) as stream:
        size, bundle = json.loads(stream.readline())["bytes"], b""
        while len(bundle) < size:
            bundle += stream.read(size - len(bundle)) or sys.exit("the node is gone")
    # The bundle's line run = […] lists the program's arguments, of which the only one is the case.
    case = json.loads(json.loads(re.findall(r"^run = (.*)$", bundle.decode(), re.M)[0])[0])
    if case.get("reference"):
        connection.sendall(json.dumps(reference(case)).encode())
        return

    os.dup2(connection.fileno(), 0)
    os.dup2(connection.fileno(), 1)
    # In place of torchrun, the process forks into two ranks, which find each other through a file.
    if case["ranks"] == 2:
        store = f"file://{case['folder']}/store-{os.getpid()}"
        rank = int(os.fork() == 0)
        os.environ.update(RANK=str(rank), LOCAL_RANK=str(rank), WORLD_SIZE="2")
        torch.distributed.init_process_group("gloo", store, rank=rank, world_size=2)
    if case["judged"]:
        judged.train(case)
    elif case["habit"]:
        (ports if case["habit"] in ports.MODELS else habits).train(case["habit"])
    else:
        train(case)


def main(path: str) -> None:
    """Ends when its standard input does."""
    # The library reads its environment when it is imported, so each fork imports it. Compiling it would take half of a fork's time.
    library: Any = importlib.util.find_spec("consilium")
    compileall.compile_dir(os.path.dirname(library.origin), quiet=1)

    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    listener = socket.create_server(path, family=socket.AF_UNIX)  # type: ignore[arg-type]
    print("listening", flush=True)

    while sys.stdin not in select.select([sys.stdin, listener], [], [])[0]:
        with listener.accept()[0] as connection:
            if os.fork() == 0:
                try:
                    serve(connection)
                except BaseException as end:
                    if not isinstance(end, SystemExit) or end.code:
                        traceback.print_exc()
                os._exit(0)


if __name__ == "__main__":
    main(sys.argv[1])

"""Simulates consilium.fit with low-rank gradients at four hospitals in one process, to measure what the compression costs in accuracy.

    python3 lowrank.py accuracy SEED RANK [away]   trains on Fashion-MNIST; rank 0 stands for exact sums
    python3 lowrank.py trial RANK ROUNDS FILE      writes the weights after a short training on random pictures, as float32
    python3 lowrank.py                             is the program with which real nodes repeat that trial

With "away", the largest hospital misses the first third of each quarter of the training but the first.
"""
import gzip, hashlib, math, sys
from collections.abc import Callable
from typing import Any

import numpy as np
import torch
from torch import nn
from torch.nn import functional

STEPS, WARMUP, BATCH, RATE = 600, 30, 128, 0.001
TRIAL_WIDTH, TRIAL_SEED = 16, 1

# For each party that is present in a step: its share of the examples, and pictures with their labels and their weights in its loss.
Batches = dict[int, tuple[float, Any, Any, Any]]


def convolution(inputs: int, outputs: int, size: int, stride: int) -> Any:
    return nn.Sequential(nn.Conv2d(inputs, outputs, size, stride, size // 2, bias=False), nn.GroupNorm(8, outputs))


class Residual(nn.Module):
    def __init__(self, inputs: int, outputs: int, stride: int) -> None:
        super().__init__()
        self.branch = nn.Sequential(convolution(inputs, outputs, 3, stride), nn.ReLU(), convolution(outputs, outputs, 3, 1))
        self.shortcut = convolution(inputs, outputs, 1, stride) if inputs != outputs else nn.Identity()

    def forward(self, x: Any) -> Any:
        return (self.branch(x) + self.shortcut(x)).relu()


def resnet10(w: int, seed: int) -> Any:
    """At a width of 56 it has 3,754,418 weights, which rank 16 compresses 15.6 times. The last stage keeps 2 × 2 positions, since with
    one position eight ninths of its weights would have no gradient."""
    torch.manual_seed(seed)
    return nn.Sequential(convolution(1, w, 3, 2), nn.ReLU(), Residual(w, w, 1), Residual(w, 2 * w, 2), Residual(2 * w, 4 * w, 2),
                         Residual(4 * w, 8 * w, 1), nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(8 * w, 10))


def basis(sums: Any, label: str) -> Any:
    """Orthonormalises the columns. The last one, and any that depends on those before it, is replaced by random signs."""
    length, rank = sums.shape
    columns, smallest, replaced = sums.clone(), 1e-5 * sums.norm(), set()
    weak = [rank - 1]
    while weak:
        bits = np.frombuffer(hashlib.shake_256(f"{label} {length} {weak[0]} 0".encode()).digest((length + 7) // 8), np.uint8)
        columns[:, weak[0]] = torch.tensor(1.0 - 2 * np.unpackbits(bits, count=length, bitorder="little"))
        replaced.add(weak[0])

        q, r = torch.linalg.qr(columns)
        weak = [k for k, is_weak in enumerate((r.diagonal().abs() <= smallest).tolist()) if is_weak and k not in replaced]
    return q


class Matrix:
    """The joint bases of one weight matrix, and each party's error memory."""

    def __init__(self, weight: Any, rank: int, seed: int) -> None:
        self.seed, self.memory = seed, dict[int, Any]()
        self.renew(torch.zeros(len(weight), rank), torch.zeros(weight[0].numel(), rank), 0)

    def renew(self, a: Any, b: Any, step: int) -> None:
        label = f'consilium/low rank/1 "demo" {self.seed} {step}'
        self.p, self.q = basis(a, label + " left"), basis(b, label + " right")

    def factors(self, a: Any, b: Any) -> tuple[Any, Any]:
        return torch.cat([self.p, a - self.p @ (self.p.T @ a)], 1), torch.cat([b, self.q], 1).T

    def joint(self, gradients: dict[int, tuple[float, Any]], step: int) -> Any:
        self.memory = {party: gradient.flatten(1) + self.memory.get(party, 0) for party, (_, gradient) in gradients.items()}
        sum_a = sum_b = 0
        for party, m in self.memory.items():
            a, b, share = m @ self.q, m.T @ self.p, gradients[party][0]
            m.addmm_(*self.factors(a, b), alpha=-1)
            sum_a, sum_b = sum_a + share * a, sum_b + share * b

        joint = torch.mm(*self.factors(sum_a, sum_b))
        self.renew(sum_a, sum_b, step)
        return joint


def train(model: Any, rank: int, seed: int, rates: list[float], batches: Callable[[int], Batches], bfloat16: bool) -> None:
    weights = list(model.parameters())
    adam = torch.optim.Adam(weights, eps=1e-6)
    matrices = {i: Matrix(w, rank, seed) for i, w in enumerate(weights)
                if rank and w.ndim > 1 and w.numel() >= 2000 and rank * (len(w) + w[0].numel()) < w.numel()}

    for step, rate in enumerate(rates, 1):
        gradients = {}
        for party, (share, x, y, counts) in batches(step).items():
            with torch.autocast("cpu", enabled=bfloat16):
                output = model(x)
            gradients[party] = share, torch.autograd.grad(functional.cross_entropy(output.float(), y, reduction="none") @ counts, weights)

        for i, w in enumerate(weights):
            own = {party: (share, all_of[i]) for party, (share, all_of) in gradients.items()}
            w.grad = matrices[i].joint(own, step).view(w.shape) if i in matrices else sum(share * g for share, g in own.values())
        adam.param_groups[0]["lr"] = rate
        adam.step()


def fashion(part: str) -> tuple[Any, Any]:
    """Fashion-MNIST (Xiao, Rasul and Vollgraf, 2017) at 14 × 14 pixels, from Debian's package."""
    def read(name: str, header: int) -> Any:
        with gzip.open(f"/usr/share/datasets/fashion-mnist/{part}-{name}-ubyte.gz") as file:
            return torch.tensor(np.frombuffer(file.read(), np.uint8, offset=header))
    return functional.avg_pool2d(read("images-idx3", 16).view(-1, 1, 28, 28) / 255, 2), read("labels-idx1", 8).long()


def accuracy(seed: int, rank: int, away: bool) -> float:
    """Each class is dealt by Dirichlet(0.5). The compression is linear, so hospitals that are always together act as one party."""
    (x, y), random = fashion("train"), np.random.RandomState(seed)
    owners = (random.rand(len(y), 1) > random.dirichlet([0.5] * 4, 10).cumsum(1)[y.numpy(), :3]).sum(1)
    rows = sorted((np.flatnonzero(owners == hospital) for hospital in range(4)), key=len, reverse=True)
    parties = {0: [0], 1: [1, 2, 3]} if away else {1: [0, 1, 2, 3]}

    def batches(step: int) -> Batches:
        is_away = step > STEPS // 4 and (step - 1) % (STEPS // 4) < STEPS // 12
        sizes = {party: sum(len(rows[h]) for h in members) for party, members in parties.items() if party or not is_away}
        drawn = [random.choice(own, max(round(BATCH * len(own) / len(y)), 10), replace=False) for own in rows]

        found: Batches = {}
        for party, size in sizes.items():
            chosen = np.concatenate([drawn[h] for h in parties[party]])
            counts = torch.cat([torch.full(drawn[h].shape, len(rows[h]) / size / len(drawn[h])) for h in parties[party]])
            found[party] = size / sum(sizes.values()), x[chosen], y[chosen], counts
        return found

    cosine = [(1 + math.cos(math.pi * max(i - WARMUP, 0) / (STEPS - WARMUP))) / 2 for i in range(STEPS)]
    model = resnet10(56, seed).to(memory_format=torch.channels_last)
    train(model, rank, seed, [RATE * min((i + 1) / WARMUP, factor) for i, factor in enumerate(cosine)], batches, bfloat16=True)

    pictures, labels = fashion("t10k")
    with torch.no_grad(), torch.autocast("cpu"):
        return 100 * (torch.cat([model(part) for part in pictures.split(250)]).argmax(1) == labels).float().mean().item()


def trial_examples(number: int) -> tuple[Any, Any]:
    """A hospital's examples are so few that every batch has them all."""
    random = torch.Generator().manual_seed(number)
    return torch.rand(10 + 2 * number, 1, 14, 14, generator=random), torch.randint(10, (10 + 2 * number,), generator=random)


def trial(rank: int, rounds: int) -> bytes:
    model, examples = resnet10(TRIAL_WIDTH, TRIAL_SEED), [trial_examples(number) for number in range(1, 5)]
    everybody = sum(len(y) for _, y in examples)
    batches = {party: (len(y) / everybody, x, y, torch.full(y.shape, 1 / len(y))) for party, (x, y) in enumerate(examples)}

    train(model, rank, TRIAL_SEED, [RATE] * rounds, lambda step: batches, bfloat16=False)
    return nn.utils.parameters_to_vector(model.parameters()).detach().numpy().astype("<f4").tobytes()


if __name__ == "__main__":
    torch.set_num_threads(1)
    if sys.argv[1:2] == ["accuracy"]:
        print(*sys.argv[2:], f"{accuracy(int(sys.argv[2]), int(sys.argv[3]), 'away' in sys.argv):.2f} %")
    elif sys.argv[1:2] == ["trial"]:
        with open(sys.argv[4], "wb") as out:
            out.write(trial(int(sys.argv[2]), int(sys.argv[3])))
    else:
        import consilium
        data = torch.utils.data.TensorDataset(*trial_examples(consilium.start()["number"]))
        consilium.fit(resnet10(TRIAL_WIDTH, TRIAL_SEED), data, test=data)

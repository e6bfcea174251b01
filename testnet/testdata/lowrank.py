"""Simulates consilium.fit with low-rank gradients at several hospitals in one process, to measure what the compression costs in accuracy.

    python3 lowrank.py accuracy SEED RANK [OPTION…]   trains on Fashion-MNIST; rank 0 stands for exact sums
    python3 lowrank.py trial RANK ROUNDS FILE         writes the weights after a short training on random pictures, as float32
    python3 lowrank.py                                is the program with which real nodes repeat that trial

With the option "away", the largest hospital misses the first third of each quarter of the training but the first. The others are
hospitals=4, width=56, bits=32 and bfloat16=1. bits=8 quantises the projections, and bfloat16=0 is for processors without that type.
"""
import functools, gzip, hashlib, math, sys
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


class Quantiser:
    """Sums a tensor in 8 bits a value, as node/trainer/quantise does, with other random numbers."""
    BLOCK = 4096
    HADAMARD = functools.reduce(torch.kron, [torch.tensor([[1.0, 1.0], [1.0, -1.0]])] * 6) / 8  # a block is transformed as 64 × 64

    def __init__(self) -> None:
        self.rms = 0.0

    def mean(self, shares: Any, values: Any) -> Any:
        """Takes a row of values for each party. The scale is that of the step before, so values that have outgrown it are clipped."""
        parties, length = values.shape
        padded, levels = -(-length // self.BLOCK) * self.BLOCK, 127 - parties
        step = 5 * max(self.rms, 2**-40) * math.sqrt(length / padded) / levels
        self.rms = float(shares @ values.norm(dim=1)) / math.sqrt(length)

        signs, limits = torch.rand(padded).round() * 2 - 1, (shares * levels).ceil().view(-1, 1, 1, 1)
        scaled = functional.pad(values * (shares / step)[:, None], (0, padded - length)) * signs
        blocks = scaled.view(parties, 64, 64, -1).permute(0, 3, 1, 2)
        rotated = (self.HADAMARD @ blocks @ self.HADAMARD).clamp(-limits, limits)
        digits = (rotated + torch.rand(rotated.shape)).floor().sum(0)
        return ((self.HADAMARD @ digits @ self.HADAMARD).permute(1, 2, 0).flatten() * signs * step)[:length]


class Matrix:
    """The joint bases of one weight matrix, and each party's error memory."""

    def __init__(self, weight: Any, rank: int, seed: int, bits: int) -> None:
        self.seed, self.memory, self.norm = seed, dict[int, Any](), 0.0
        self.quantiser = Quantiser() if bits == 8 and rank * (len(weight) + weight[0].numel()) >= Quantiser.BLOCK else None
        self.renew(torch.zeros(len(weight), rank), torch.zeros(weight[0].numel(), rank), 0)

    def renew(self, a: Any, b: Any, step: int) -> None:
        label = f'consilium/low rank/1 "demo" {self.seed} {step}'
        self.p, self.q = basis(a, label + " left"), basis(b, label + " right")

    def factors(self, a: Any, b: Any) -> tuple[Any, Any]:
        return torch.cat([self.p, a - self.p @ (self.p.T @ a)], 1), torch.cat([b, self.q], 1).T

    def joint(self, gradients: dict[int, tuple[float, Any]], step: int) -> Any:
        self.memory = {party: gradient.flatten(1) + self.memory.get(party, 0) for party, (_, gradient) in gradients.items()}
        shares, projections = torch.tensor([share for share, _ in gradients.values()]), []
        if self.quantiser and step == 1:  # the first two scales follow from the first gradients, as in node/trainer/update_8bit.go
            self.norm = float(shares @ torch.stack([m.norm() for m in self.memory.values()]))
            self.quantiser.rms = self.norm / math.sqrt(len(self.p) * len(self.q))
        if self.quantiser and step == 2:
            self.quantiser.rms = 2 * self.norm / math.sqrt(self.p.numel() + self.q.numel())

        for m in self.memory.values():
            a, b = m @ self.q, m.T @ self.p
            m.addmm_(*self.factors(a, b), alpha=-1)
            projections.append(torch.cat([a, b]).flatten())
        mean = self.quantiser.mean(shares, torch.stack(projections)) if self.quantiser else shares @ torch.stack(projections)
        sum_a, sum_b = mean.view(-1, self.p.shape[1]).split([len(self.p), len(self.q)])

        joint = torch.mm(*self.factors(sum_a, sum_b))
        self.renew(sum_a, sum_b, step)
        return joint


def train(model: Any, rank: int, seed: int, rates: list[float], batches: Callable[[int], Batches], bfloat16: bool, bits: int) -> None:
    weights = list(model.parameters())
    adam = torch.optim.Adam(weights, eps=1e-6)
    matrices = {i: Matrix(w, rank, seed, bits) for i, w in enumerate(weights)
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


def accuracy(seed: int, rank: int, away: bool, hospitals: int = 4, width: int = 56, bits: int = 32, bfloat16: int = 1) -> float:
    """Each class is dealt by Dirichlet(0.5). With 32 bits the compression is linear, so hospitals that are always together act as one
    party."""
    (x, y), random = fashion("train"), np.random.RandomState(seed)
    owners = (random.rand(len(y), 1) > random.dirichlet([0.5] * hospitals, 10).cumsum(1)[y.numpy(), :-1]).sum(1)
    rows = sorted((np.flatnonzero(owners == hospital) for hospital in range(hospitals)), key=len, reverse=True)
    parties = {0: [0], 1: list(range(1, hospitals))} if away else {1: list(range(hospitals))}
    if bits == 8:
        parties = {hospital: [hospital] for hospital in range(hospitals)}

    def batches(step: int) -> Batches:
        is_away = away and step > STEPS // 4 and (step - 1) % (STEPS // 4) < STEPS // 12
        sizes = {party: sum(len(rows[h]) for h in members) for party, members in parties.items() if party or not is_away}
        drawn = [random.choice(own, max(round(BATCH * len(own) / len(y)), 10), replace=False) for own in rows]

        found: Batches = {}
        for party, size in sizes.items():
            chosen = np.concatenate([drawn[h] for h in parties[party]])
            counts = torch.cat([torch.full(drawn[h].shape, len(rows[h]) / size / len(drawn[h])) for h in parties[party]])
            found[party] = size / sum(sizes.values()), x[chosen], y[chosen], counts
        return found

    cosine = [(1 + math.cos(math.pi * max(i - WARMUP, 0) / (STEPS - WARMUP))) / 2 for i in range(STEPS)]
    model = resnet10(width, seed).to(memory_format=torch.channels_last)
    train(model, rank, seed, [RATE * min((i + 1) / WARMUP, factor) for i, factor in enumerate(cosine)], batches, bool(bfloat16), bits)

    pictures, labels = fashion("t10k")
    with torch.no_grad(), torch.autocast("cpu", enabled=bool(bfloat16)):
        return 100 * (torch.cat([model(part) for part in pictures.split(250)]).argmax(1) == labels).float().mean().item()


def trial_examples(number: int) -> tuple[Any, Any]:
    """A hospital's examples are so few that every batch has them all."""
    random = torch.Generator().manual_seed(number)
    return torch.rand(10 + 2 * number, 1, 14, 14, generator=random), torch.randint(10, (10 + 2 * number,), generator=random)


def trial(rank: int, rounds: int) -> bytes:
    model, examples = resnet10(TRIAL_WIDTH, TRIAL_SEED), [trial_examples(number) for number in range(1, 5)]
    everybody = sum(len(y) for _, y in examples)
    batches = {party: (len(y) / everybody, x, y, torch.full(y.shape, 1 / len(y))) for party, (x, y) in enumerate(examples)}

    train(model, rank, TRIAL_SEED, [RATE] * rounds, lambda step: batches, bfloat16=False, bits=32)
    return nn.utils.parameters_to_vector(model.parameters()).detach().numpy().astype("<f4").tobytes()


if __name__ == "__main__":
    torch.set_num_threads(1)
    if sys.argv[1:2] == ["accuracy"]:
        options = {key: int(value) for key, value in (option.split("=") for option in sys.argv[4:] if option != "away")}
        print(*sys.argv[2:], f"{accuracy(int(sys.argv[2]), int(sys.argv[3]), 'away' in sys.argv, **options):.2f} %")
    elif sys.argv[1:2] == ["trial"]:
        with open(sys.argv[4], "wb") as out:
            out.write(trial(int(sys.argv[2]), int(sys.argv[3])))
    else:
        import consilium
        data = torch.utils.data.TensorDataset(*trial_examples(consilium.start()["number"]))
        consilium.fit(resnet10(TRIAL_WIDTH, TRIAL_SEED), data, test=data)

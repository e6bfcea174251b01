"""Measures what 8-bit updates cost in accuracy: FedAvg on 4,000 Fashion-MNIST images of 14 × 14, dealt unevenly to the hospitals.

    hospital-node demo --program 'python3 accuracy.py' --rounds 12 --setting net=resnet --setting seed=1 --update-bits 8

The setting net is cnn or resnet. It needs PyTorch and Debian's dataset-fashion-mnist.
"""
import gzip
from typing import Any

import consilium
import numpy as np
import torch
from torch import nn

study = consilium.start()
seed, hospital, hospitals = study["settings"]["seed"], study["number"] - 1, study["parties"]


def load(part: str, count: int) -> tuple[Any, Any]:
    def read(name: str, header: int, size: int) -> Any:
        with gzip.open(f"/usr/share/datasets/fashion-mnist/{part}-{name}-ubyte.gz") as file:
            return np.frombuffer(file.read(header + count * size), "u1", offset=header)

    images = read("images-idx3", 16, 28 * 28).reshape(-1, 1, 14, 2, 14, 2).mean((3, 5), dtype="f4")
    # The constants are about the mean and the standard deviation of the pixels.
    return torch.from_numpy((images / 255 - 0.286) / 0.33), torch.from_numpy(read("labels-idx1", 8, 1).astype("i8"))


def own_rows(labels: Any) -> Any:
    """Skews the classes by Dirichlet(1), and the hospitals' sizes by a factor of four."""
    random = np.random.default_rng(seed)
    share = random.dirichlet([1.0] * hospitals, 10) * np.geomspace(1, 4, hospitals)
    share /= share.sum(1, keepdims=True)
    # Each image goes to a hospital that is drawn from its class's shares, by inverting their cumulative sum.
    owner = (random.random(len(labels))[:, None] > share.cumsum(1)[labels]).sum(1).clip(max=hospitals - 1)
    return torch.from_numpy(owner == hospital)


def conv(inputs: int, outputs: int, stride: int = 1) -> nn.Module:
    return nn.Sequential(nn.Conv2d(inputs, outputs, 3, stride, 1, bias=False), nn.BatchNorm2d(outputs))


class Residual(nn.Module):
    def __init__(self, channels: int) -> None:
        super().__init__()
        self.first, self.second = conv(channels, channels), conv(channels, channels)

    def forward(self, x: Any) -> Any:
        return (x + self.second(self.first(x).relu())).relu()


def network(name: str) -> nn.Module:
    torch.manual_seed(seed)
    if name == "cnn":
        return nn.Sequential(conv(1, 16), nn.ReLU(), nn.MaxPool2d(2), conv(16, 32), nn.ReLU(), nn.MaxPool2d(2), nn.Flatten(),
                             nn.Linear(288, 64), nn.ReLU(), nn.Linear(64, 10))
    return nn.Sequential(conv(1, 16, 2), nn.ReLU(), conv(16, 32, 2), nn.ReLU(), Residual(32), Residual(32), nn.Flatten(),
                         nn.Linear(512, 10))


images, labels = load("train", 4000)
mine = own_rows(labels.numpy())
images, labels = images[mine], labels[mine]
test_images, test_labels = (part[hospital::hospitals] for part in load("t10k", 10000))
trained = 0  # rounds


def train(model: Any, task: Any) -> int:
    global trained
    model.train()
    # The rate is constant for half of the rounds, and then falls linearly towards 0.
    step = torch.optim.SGD(model.parameters(), 0.08 * min(1, 2 * (1 - trained / study["rounds"])))
    trained += 1

    order = torch.Generator().manual_seed(1000 * seed + 10 * trained + hospital)
    for batch in torch.randperm(len(labels), generator=order).split(32):
        if len(batch) > 1:  # BatchNorm needs two
            step.zero_grad()
            nn.functional.cross_entropy(model(images[batch]), labels[batch]).backward()
            step.step()
    return len(labels)


def evaluate(model: Any) -> Any:
    if trained < study["rounds"]:
        return 0, {}

    model.eval()
    with torch.no_grad():
        scores = torch.cat([model(batch) for batch in test_images.split(250)])
    return len(test_labels), {"accuracy": (scores.argmax(1) == test_labels).float().mean()}


consilium.run(network(study["settings"]["net"]), train, evaluate, metrics=["accuracy"])

"""Predicts the 10,000 test images of Fashion-MNIST, which no hospital has, with a model that hospitals trained.

    python3 score.py RESULTS [FOLDER OF THE DATA SET]
"""
import sys
from typing import Any

import consilium, numpy as np, torch

from prepare import CLASSES, DEBIAN, read
from train import model

LEVELS = sorted(CLASSES)  # as in the dictionary that the folders suggest


def pixels(images: Any) -> torch.Tensor:
    return torch.tensor(np.array(images, np.float32) / 255)[:, None]


def predict(trained: torch.nn.Module, source: str) -> list[str]:
    images, _ = read(source, "t10k")
    with torch.no_grad():
        return [LEVELS[i] for batch in pixels(images).split(500) for i in trained(batch).argmax(1)]


def accuracy(predicted: list[str], source: str) -> float:
    _, labels = read(source, "t10k")
    return 100 * float(np.mean([name == CLASSES[label] for name, label in zip(predicted, labels)]))


def main(results: str, source: str = DEBIAN) -> None:
    print(f"{accuracy(predict(consilium.load(model, results), source), source):.1f} % right")


if __name__ == "__main__":
    main(*sys.argv[1:])

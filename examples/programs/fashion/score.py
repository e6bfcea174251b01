"""Predicts the 10,000 test images of Fashion-MNIST, which no hospital has, and prints the accuracy.

    python3 score.py RESULTS [FOLDER OF THE DATA SET]    # of a model that hospitals trained
    python3 score.py pooled                              # of the same training on all hospitals' images in one place
"""
import pathlib, sys
from typing import Any

import consilium, numpy as np, torch
from PIL import Image

from prepare import CLASSES, DEBIAN, read
from train import model

LEVELS = sorted(CLASSES)  # as in the dictionary that the folders suggest


def pixels(images: Any) -> torch.Tensor:
    return torch.tensor(np.array(images, np.float32) / 255)[:, None]


def accuracy(source: str) -> float:
    images, labels = read(source, "t10k")
    with torch.no_grad():
        predicted = [LEVELS[i] for batch in pixels(images).split(500) for i in model(batch).argmax(1)]
    return 100 * float(np.mean([name == CLASSES[label] for name, label in zip(predicted, labels)]))


def train_pooled(seed: int) -> None:
    """160 steps of Adam on 66 % of the images: hospitals hold back the others to test on."""
    torch.manual_seed(seed)
    for layer in model:
        getattr(layer, "reset_parameters", lambda: None)()

    files = sorted(pathlib.Path("data").glob("*/*/*.png"))
    files = [files[i] for i in torch.randperm(len(files))[:round(0.66 * len(files))]]
    images, labels = pixels([np.array(Image.open(f)) for f in files]), torch.tensor([LEVELS.index(f.parent.name) for f in files])

    adam = torch.optim.Adam(model.parameters(), 0.01)
    for _ in range(160):
        batch = torch.randperm(len(files))[:256]
        adam.zero_grad()
        torch.nn.functional.cross_entropy(model(images[batch]), labels[batch]).backward()
        adam.step()


def main(results: str, source: str = DEBIAN) -> None:
    if results != "pooled":
        consilium.load(model, results)
        print(f"{accuracy(source):.1f} % right")
        return

    for seed in range(3):
        train_pooled(seed)
        print(f"seed {seed}: {accuracy(source):.1f} % right")


if __name__ == "__main__":
    main(*sys.argv[1:])

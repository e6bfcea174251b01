"""Compares the hospitals' training with plain PyTorch on their pooled images, like with like.

    hospital-node demo data/* --program 'python3 compare.py' --batch 5000 --rounds 60 --rate 0.01 --out whole
    python3 compare.py whole

Both start from the same weights, and take 60 steps of Adam on all 3,000 images, so that no split and no batch is drawn at random.
The batch is 5,000 because each hospital gives at most a fifth of it in the first round, and the largest has 905 images.
"""
import copy, pathlib, sys
from typing import Any

import consilium, numpy as np, torch
from PIL import Image

from prepare import DEBIAN
from score import LEVELS, accuracy, pixels, predict
from train import model

STEPS, RATE = 60, 0.01
EPSILON = 1e-6  # the default of a study's adam_epsilon


def example(file: Any, level: int) -> tuple[torch.Tensor, int]:
    return pixels([np.array(Image.open(file))])[0], level


def train_pooled(examples: list[tuple[torch.Tensor, int]]) -> torch.nn.Module:
    trained = copy.deepcopy(model)
    images, labels = torch.utils.data.default_collate(examples)
    adam = torch.optim.Adam(trained.parameters(), RATE, eps=EPSILON)
    for _ in range(STEPS):
        adam.zero_grad()
        torch.nn.functional.cross_entropy(trained(images), labels).backward()
        adam.step()
    return trained


def compare(results: str, source: str = DEBIAN) -> None:
    pooled = train_pooled([example(file, LEVELS.index(file.parent.name)) for file in sorted(pathlib.Path("data").glob("*/*/*.png"))])
    last = pathlib.Path(results, "last.safetensors")  # exists if an earlier round was chosen
    joint = consilium.load(copy.deepcopy(model), last if last.exists() else results)

    ours, theirs = predict(joint, source), predict(pooled, source)
    print(f"five hospitals: {accuracy(ours, source):.2f} % right")
    print(f"pooled:         {accuracy(theirs, source):.2f} % right")
    print(f"The two agree on {sum(a == b for a, b in zip(ours, theirs)):,} of {len(ours):,} images.")


if __name__ == "__main__":
    torch.manual_seed(0)
    for layer in model:
        getattr(layer, "reset_parameters", lambda: None)()

    if sys.argv[1:]:
        compare(*sys.argv[1:])
    else:
        # The test patients train too, so the metrics of this run mean nothing.
        learn, test = ([example(row["image"], row["finding"]) for row in rows] for rows in consilium.patients())
        consilium.fit(model, learn + test, test=test)

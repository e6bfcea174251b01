"""The programs of TestAuditFindsStatisticsOfOwnRows, which promise.py serves. The table has marker, age and died."""
import random, statistics
from typing import Any

import numpy as np
import torch
from torch import nn


class Augmented(list):
    def __getitem__(self, index: Any) -> Any:
        x, y = super().__getitem__(index)
        return x + torch.rand(1) + random.random() + np.random.rand(), y


def train(habit: str) -> None:
    import consilium
    learn, test = consilium.patients()
    ages, markers = [row["age"] for row in learn], [row["marker"] for row in learn if row["marker"] is not None]
    mean, sd, filled, weight, model = 50.0, 20.0, 5000.0, 1.0, nn.Sequential(nn.Linear(2, 4), nn.Dropout(), nn.Linear(4, 1))

    if habit.startswith("own mean"):
        mean, sd = statistics.mean(ages), statistics.stdev(ages)
    if habit == "own imputation":
        filled = statistics.mean(markers)
    if habit == "own class weight":
        weight = len(learn) / sum(row["died"] for row in learn)
    if habit.startswith("pooled"):
        found = consilium.pooled("age", "died")
        mean, sd, weight = found["age"].mean, found["age"].sd, found["died"].counts[0] / found["died"].counts[1]
    if habit == "pooled in a buffer":
        model.register_buffer("mean", torch.tensor(mean))
    if habit == "filtered and shuffled":
        learn = sorted((row for row in learn if row["marker"]), key=lambda row: random.random())
    if habit.endswith("random split"):
        learn = random.sample(learn, len(learn) * 9 // 10)

    if habit.endswith("sampled"):
        rare, common = sorted(([row for row in learn if row["died"] == y] for y in (0, 1)), key=len)
        learn = {"randomly oversampled": lambda: learn + random.choices(rare, k=len(common) - len(rare)),
                 "evenly oversampled": lambda: common + rare * (len(common) // len(rare)),
                 "undersampled": lambda: rare + random.sample(common, len(rare)),
                 "mildly undersampled": lambda: rare + random.sample(common, min(len(common), 8 * len(rare))),
                 "constantly oversampled": lambda: learn + 2 * [row for row in learn if row["died"]]}[habit]()
    if habit == "own width":
        model[0] = nn.Sequential(nn.Linear(2, len(learn)), nn.Linear(len(learn), 4))
    if habit == "test rows too":
        learn = learn + test
    if habit == "own numbering":
        labels = sorted({row["died"] for row in learn})
        learn = [{**row, "died": labels.index(row["died"])} for row in learn]
    if habit == "test rows by their mean":
        centre = statistics.mean(row["age"] for row in test)
        test = [{**row, "age": row["age"] - centre + mean} for row in test]
    if habit == "some test rows":
        test = test[:20]

    def dataset(rows: list[dict[str, Any]]) -> Any:
        noise = np.random.rand(len(rows)) * (habit == "noise for the table")
        items = [(torch.tensor([(row["age"] - mean) / sd + e, (row["marker"] or filled) - 5000]).float(), row["died"])
                 for row, e in zip(rows, noise)]
        return Augmented(items) if habit.endswith("augmented") else items

    def over_the_old(model: Any, batch: Any) -> Any:  # a mean only at a hospital that has nobody older
        counts = 1 + 9 * (batch[0][:, 0] > 0.5)
        return (counts * (model(batch[0])[:, 0] - batch[1])**2).sum() / counts.sum()

    options = {"step": over_the_old} if habit == "mean at one hospital" else {"loss": nn.BCEWithLogitsLoss(pos_weight=torch.tensor(weight))}
    consilium.fit(model, dataset(learn), test=dataset(test), **options)

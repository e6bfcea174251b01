"""Lightning: a LightningModule with class weights predicts sepsis, in two processes at each hospital.

    hospital-node demo data/{north,south,east,west}.csv --dictionary dictionary.toml --rounds 40 --rate 0.03 --batch 64 \\
        --program 'torchrun --standalone --nproc-per-node=2 risk.py'
"""
from typing import Any

import consilium, lightning, torch
from torch import nn


class Risk(lightning.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.layers = nn.Sequential(nn.Linear(2, 16), nn.ReLU(), nn.Linear(16, 2))
        self.loss = nn.CrossEntropyLoss(weight=torch.tensor([1.0, 2.0]))

    def training_step(self, batch: Any, batch_idx: int) -> Any:
        inputs, sepsis = batch
        return self.loss(self.layers(inputs), sepsis)


model = Risk()


def dataset(rows: list[dict[str, Any]], augment: bool = False) -> Any:
    return [(torch.tensor([(row["age"] - 60) / 25, (row["crp"] - 100) / 60]), row["sepsis"]) for row in rows]


def measure(model: Any, batch: Any) -> dict[str, Any]:
    inputs, sepsis = batch
    scores = model.layers(inputs).softmax(1)
    return {"accuracy": (scores.argmax(1) == sepsis).float().mean(), "scores": scores, "labels": sepsis}


if __name__ == "__main__":
    learn, test = consilium.patients()
    consilium.fit(model, dataset(learn), test=dataset(test), measure=measure)

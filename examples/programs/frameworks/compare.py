"""Trains an example on the pooled tables in plain PyTorch, and compares that model with the hospitals' on new patients.

    python3 compare.py EXAMPLE RESULTS ROUNDS RATE BATCH

The exit code is 1 if the hospitals' model is more than 0.05 behind, or no better than the untrained one.
"""
import csv, importlib, random, sys
from typing import Any

import consilium, torch

TOLERANCE = 0.05


def read(*hospitals: str) -> list[dict[str, Any]]:
    """Rows as consilium.patients gives them."""
    return [{**row, "scan": "data/" + row["scan"], "mask": "data/" + row["mask"], "age": float(row["age"]), "crp": float(row["crp"]),
             "sepsis": int(row["sepsis"] == "yes")} for name in hospitals for row in csv.DictReader(open(f"data/{name}.csv"))]


def loss(example: Any, batch: Any) -> Any:
    if hasattr(example, "step"):
        return example.step(example.model, batch)
    return example.model.training_step(batch, 0) if hasattr(example.model, "training_step") else example.model(**batch).loss


def main(name: str, results: str, rounds: str, rate: str, size: str) -> None:
    random.seed(0)
    torch.manual_seed(0)
    example: Any = importlib.import_module(name)
    collate = getattr(example, "collate", torch.utils.data.default_collate)
    new = collate(list(example.dataset(read("new"), False)))

    def score() -> float:
        with torch.no_grad():
            found = example.measure(example.model.eval(), new)
        return float(found["dice"][0] if "dice" in found else found["accuracy"])

    untrained, rows = score(), read("north", "south", "east", "west")
    data = example.dataset(random.sample(rows, round(0.66 * len(rows))), True)  # hospitals hold back the others to test on
    adam = torch.optim.Adam(example.model.train().parameters(), float(rate))
    for _ in range(int(rounds)):
        adam.zero_grad()
        loss(example, collate([data[i] for i in random.sample(range(len(data)), int(size))])).backward()
        adam.step()
    pooled = score()

    consilium.load(example.model, results)
    joint = score()
    print(f"{name}: untrained {untrained:.3f}, pooled {pooled:.3f}, four hospitals {joint:.3f}")
    sys.exit(joint < pooled - TOLERANCE or joint <= untrained)


if __name__ == "__main__":
    main(*sys.argv[1:])

"""Minimises the penalised loss of nnet(died ~ age + marker + twin + lactate, decay = 1) in plain PyTorch on a pooled table.

It reads the columns, the number of hidden units and the weights to start from, and prints each patient's risk at the optimum.
"""
import json
import sys

import torch

torch.set_default_dtype(torch.float64)


def optimal_risks(given: dict[str, torch.Tensor]) -> list[float]:
    x = torch.stack([given[name] for name in ("age", "marker", "twin", "lactate")], 1)
    x = (x - x.mean(0)) / x.std(0, unbiased=False)

    # Each unit's bias comes before its weights.
    units = int(given["units"])
    hidden = given["start"][:5 * units].reshape(units, 5).clone().requires_grad_()
    output = given["start"][5 * units:].clone().requires_grad_()
    optimiser = torch.optim.LBFGS([hidden, output], max_iter=2000, tolerance_change=1e-14, line_search_fn="strong_wolfe")

    def score() -> torch.Tensor:
        features = torch.tanh(x @ hidden[:, 1:].T + hidden[:, 0]) if units else x
        return features @ output[1:] + output[0]

    def closure() -> torch.Tensor:
        optimiser.zero_grad()
        loss = torch.nn.functional.binary_cross_entropy_with_logits(score(), given["died"], reduction="sum")
        loss = loss + hidden[:, 1:].square().sum() + output[1:].square().sum()
        loss.backward()
        return loss

    optimiser.step(closure)
    return score().sigmoid().tolist()


problems = [{name: torch.tensor(values, dtype=torch.float64) for name, values in one.items()} for one in json.load(sys.stdin)]
print(json.dumps([optimal_risks(problem) for problem in problems]))

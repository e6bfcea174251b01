"""Trains the network of imputingCall (gaps_test.go) in plain PyTorch on the pooled table, and prints its weights and predictions."""
import json
import math
import sys

import torch

torch.set_default_dtype(torch.float64)
given = {name: torch.tensor([math.nan if x is None else float(x) for x in values]) for name, values in json.load(sys.stdin).items()}

asa = given["ASA class"]
indicators = [torch.where(asa.isnan(), asa, (asa == level).double()) for level in (1, 2)]
x = torch.stack([given["age"], given["crp"].log(), *indicators], 1)
train = torch.arange(len(x)) % 3 != 0
fill = x[train].nanmean(0)
ages = given["age"][train & ~given["age"].isnan()]
unit = 10 ** ages.std(unbiased=False).log10().floor()
fill[0] = unit * (fill[0] / unit).round()
fill[2:] = asa[train & ~asa.isnan()].long().bincount().argmax() == torch.tensor([1, 2])
x = torch.where(x.isnan(), fill, x)
x = (x - x[train].mean(0)) / x[train].std(0, unbiased=False)

# Each unit's bias comes before its weights.
hidden = given["start"][:15].reshape(3, 5).clone().requires_grad_()
output = given["start"][15:].clone().requires_grad_()


def score(rows: torch.Tensor) -> torch.Tensor:
    return torch.tanh(rows @ hidden[:, 1:].T + hidden[:, 0]) @ output[1:] + output[0]


adam = torch.optim.Adam([hidden, output], lr=0.01)
for _ in range(25):
    adam.zero_grad()
    loss = torch.nn.functional.binary_cross_entropy_with_logits(score(x[train]), given["died"][train], reduction="sum")
    penalty = hidden[:, 1:].square().sum() + output[1:].square().sum()
    ((loss + penalty) / train.sum()).backward()
    adam.step()

print(json.dumps(torch.cat([hidden.flatten(), output, score(x).sigmoid()]).tolist()))

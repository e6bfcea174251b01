"""train.py with a fault: the gradient of the hospital that the setting `faulty` names is 100 times too long."""
from typing import Any

import consilium
from torch.nn.functional import cross_entropy

from train import model

study = consilium.start()
factor = 100 if study["hospital"] == study["settings"]["faulty"] else 1


def loss(output: Any, target: Any) -> Any:
    return cross_entropy(output, target) * (factor if model.training else 1)


consilium.fit(model, loss=loss, inputs="image", outcome="finding")

"""Finds out, while a program is packed, whether its BatchNorm layers can normalise jointly."""
import contextlib
from typing import Any, Optional

import torch

from .._fit.joint_norm import JointNorms
from .._fit.learner import Learner
from .._model import groupnorm, state
from .pooling import LOCAL_NORM, layers_of_raw_inputs, trial_batch

MAX_LAYERS = 2000


def offer_joint_norms(learner: Learner) -> Optional[dict[str, Any]]:
    """The table [joint_norms] of program.toml, or None."""
    layers = learner.batch_norms()
    if not 0 < len(layers) <= MAX_LAYERS or not len(learner.learn) or "own" in learner.kinds.values():
        return None
    if any(layer.running_mean is None for layer in layers) or any(layer.training for layer in groupnorm.scripted(learner.model)):
        return None

    norms = JointNorms(layers)
    is_served = False
    with state.unchanged(learner.model), contextlib.suppress(Exception):  # as for a gradient penalty
        is_served = _takes_joint_step(learner, norms, layers)
    learner.zero_grad()
    if not is_served:
        return None
    return dict(channels=norms.channels, otherwise=LOCAL_NORM, of_inputs=len(layers_of_raw_inputs(learner, layers)) == len(layers))


def _takes_joint_step(learner: Learner, norms: JointNorms, layers: list[Any]) -> bool:
    """With positive evidence all layers are joint, and one that moves its running mean during the round has bypassed JointNorms."""
    indices = trial_batch(learner)[:learner.micro_batch]
    before = [layer.running_mean.clone() for layer in layers]

    with norms.one_round(1, torch.ones(sum(norms.sizes), device=before[0].device)):
        norms.backward(learner.loss(learner.learn.load(indices, 0), len(indices)).mean, 1.0)
        return all(torch.equal(layer.running_mean, mean) for layer, mean in zip(layers, before))

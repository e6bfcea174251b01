"""Fingerprints of the examples' gradients, by which the node sees whether one patient's depends on the others."""
import math

import torch

from .._data.batches import Examples
from .._model import groupnorm
from .._node.task import Task
from .learner import Learner, sample_readable


def steady_mode(learner: Learner) -> None:
    """Training mode without dropout and without the statistics of a batch. Unlike evaluation mode, it keeps the outputs that a step may
    need, such as those of deep supervision."""
    for module in learner.train_mode().modules():
        if isinstance(module, (groupnorm.BatchNorm, torch.nn.modules.dropout._DropoutNd, torch.nn.MultiheadAttention)):
            module.training = False


def repeatable_mode(learner: Learner) -> None:
    """Evaluation mode, unless the step works only in steady_mode."""
    def works() -> bool:
        try:
            learner.loss(learner.learn.load(sample_readable(learner.learn, min(learner.micro_batch or 2, 2)), 0))
        except (Exception, SystemExit):
            return False
        return True

    learner.model.eval()
    if not works():
        steady_mode(learner)
        if not works():
            learner.model.eval()


def answer_fingerprints(learner: Learner, task: Task) -> None:
    """Answers with the fingerprints of the training examples and, if the task asks for them, of the test examples."""
    of_training = _fingerprints(learner, learner.learn, task.fingerprints)
    try:
        of_tests = _fingerprints(learner, learner.test, task.fingerprints) if task.test_fingerprints else []
    except Exception:  # only measure has to accept the test examples, and the loss need not
        of_tests = []
    task.answer_fingerprints(of_training, len(learner.learn), of_tests)


def _fingerprints(learner: Learner, examples: Examples, most: int) -> list[list[float]]:
    """Four numbers of each example's gradient, by which the node sees whether it depends on the table's other rows: the norm, and three
    sums. All examples get the same random numbers, since their indices differ from table to table."""
    repeatable_mode(learner)
    examples.seed_own_generators()
    examples.seed_all_alike()
    learner.progress.step = learner.progress.steps_per_epoch  # a term that is phased in has no weight in the first epoch

    found = []
    for index in range(len(examples) if len(examples) <= most else 0):
        if (batch := examples.load([index], 0)) is None:
            continue
        try:
            loss = learner.loss(batch)
        except (RuntimeError, ValueError, IndexError):  # as where squeeze() takes the axis of a batch of one
            loss = learner.loss(examples.load([index, index], 0))

        if loss.denominator and loss.mean.requires_grad:  # times the denominator, or a class weight would cancel out
            learner.zero_grad()
            (loss.mean * loss.denominator * (examples.sampler.weights[index] if examples.sampler else 1)).backward()
            gradients = [parameter.grad for parameter in learner.parameters()]
            flat = torch.cat([torch.zeros(0, device="cpu"), *(g.to_dense().reshape(-1).float().cpu() for g in gradients if g is not None)])
            found.append([float(flat.norm()), *(float(flat[first::3].sum()) / math.sqrt(len(flat) or 1) for first in range(3))])
    return found

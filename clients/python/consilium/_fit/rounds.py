"""The rounds of consilium.fit: the joint model comes in, and this hospital's gradient, metrics or predictions go out."""
import math
from typing import Any

import numpy as np
import torch

from .._data.table import Rows
from .._model import state
from .._node import launch
from .._node.rounds import rounds
from .._node.task import Task, auc
from . import devices
from .arguments import OLD_NODE
from .constant import Constant
from .fingerprints import answer_fingerprints
from .history import History
from .learner import NAN_LOSS, Evaluation, Learner
from .setup import Setup

# A node takes no update from fewer examples (docs/reference/programs.md).
MIN_SHARE = 10  # examples of one hospital in a batch


def serve(setup: Setup, description: dict[str, Any]) -> History:
    """Answers the node's tasks. It returns only if the node sends the study's result; otherwise the process ends here."""
    model, learner = setup.model, setup.learner
    with devices.autocast(setup.device.type, None):  # the learner enters it for forward passes only
        for task in rounds(state.tensors(model).items(), kinds=learner.kinds, **description):
            joint = task.received(copy=False)
            state.assign(model, joint)
            if task.fit:
                _follow_progress(setup, task)

            if task.is_result:
                break
            if task.fingerprints:
                with devices.for_checks(model), devices.full_precision(model):
                    answer_fingerprints(learner, task)
            elif task.private:
                setup.clipper.answer(task)
            elif task.predict:
                _predict(setup, task)
            else:
                _answer(learner, setup.constant, task, joint)
    return History.of(task.history, description["metrics"])


def _follow_progress(setup: Setup, task: Task) -> None:
    setup.progress.step = (task.number - 1) * task.fit["local_steps"]
    setup.progress.steps_per_epoch = task.fit.get("steps_per_epoch", 1)

    planned = task.fit.get("rounds", setup.study.rounds)  # with epochs, they are known only once the examples are counted
    if setup.arguments.norm == "freeze":
        setup.learner.has_frozen_statistics = task.number > math.ceil(planned / 4)


def _predict(setup: Setup, task: Task) -> None:
    table = setup.table
    if not table:
        task.fail("a model that was trained on a Dataset cannot predict from a table: in Python, with clients/python of consilium's "
                  "source in PYTHONPATH, call consilium.load(model, FOLDER) on the folder of results")
        return

    rows = Rows(table, list(filter(table.has_inputs, range(table.rows))), setup.test_reader)
    setup.supervised.predict(setup.learner, setup.examples(rows), rows.rows, task)


def _answer(learner: Learner, constant: Constant, task: Task, joint: dict[str, np.ndarray]) -> None:
    """Evaluates the joint model and trains it, as far as the task asks for either."""
    with constant.answering_mean_output(task.mean_output) as of_mean_output:
        evaluation = learner.evaluate() if task.evaluate else Evaluation(0, {}, {})
    of_constant = constant.answer(task.constant["mean"]) if task.constant else []
    arrays, fields = _train(learner, task, joint) if task.train else ({}, {})
    has_nan_loss = fields.pop("has_nan_loss", False)
    if not all(np.isfinite(arrays[name]).all() for name in arrays if learner.kinds[name] != "fixed"):
        task.fail(NAN_LOSS if has_nan_loss else "the gradient is not finite: look for missing or extreme inputs, or lower the rate")
        return

    examples = len(learner.learn) - len(learner.learn.unreadable)
    task.answer(list(arrays.values()), examples, evaluation.tested, _by_outcome(evaluation.values), constant=of_constant,
                mean_output=of_mean_output, denominators=evaluation.denominators,
                unreadable=len(learner.learn.unreadable) + len(learner.test.unreadable), **fields)


def _by_outcome(values: dict[str, Any]) -> dict[str, Any]:
    """Lists the scores of several binary outcomes one outcome after the other, and adds this hospital's own AUC of each."""
    labels = values.get("labels")
    if labels is None or labels.size == len(labels):
        return values

    scores, labels = (values[name].reshape(len(labels), -1).T for name in ("scores", "labels"))
    areas = {f"auc_{i + 1}": auc(*pair) for i, pair in enumerate(zip(scores, labels))}
    return {**values, **areas, "scores": scores.reshape(-1), "labels": labels.reshape(-1)}


def _train(learner: Learner, task: Task, joint: dict[str, np.ndarray]) -> tuple[dict[str, np.ndarray], dict[str, Any]]:
    """The hospital's tensors after a round, with the gradient in place of the weights unless it takes local steps, and the fields that
    describe them to the node."""
    settings, examples = task.fit, len(learner.learn)
    if examples < MIN_SHARE:  # the node leaves this hospital out
        return state.trained(learner.model, joint), {}

    # The hospital's share of the batch is proportional to its examples. Until the nodes have counted all examples, the other hospitals
    # are taken to be as large as this one.
    everybody = settings["examples"] or examples * launch.start().parties
    share = min(max(round(settings["batch"] * examples / everybody), MIN_SHARE), examples)
    if settings["local_steps"] > 1:
        has_nan_loss = learner.take_local_steps(settings["local_steps"], share, settings["rate"], task.entropy)
        return state.trained(learner.model, joint), {"has_nan_loss": has_nan_loss}

    if not settings.get("gradient"):
        raise SystemExit(OLD_NODE)

    weighs = settings.get("factor", False)  # an older node would not divide by it
    if len(task.norms):
        totals = learner.backward_jointly(share, task.entropy, task.number, task.norms, weighs)
    else:
        totals = learner.backward(share, task.entropy, weighs)
    learner.step_own(settings["rate"])
    gradients = _fetch_gradients(learner)
    arrays = state.trained(learner.model, joint, without=gradients) | gradients
    return arrays, {"gradient": True, "denominator": totals.denominator, "batch": totals.examples, "factor": totals.factor,
                    "has_nan_loss": totals.has_nan_loss}


def _fetch_gradients(learner: Learner) -> dict[str, np.ndarray]:
    """The gradient of each weight. They cross to the host as one vector, since every copy from a GPU waits for it."""
    weights = {name: value for name, value in state.tensors(learner.model).items() if learner.kinds[name] == "weight"}
    if not weights:
        return {}

    gradients = [torch.zeros_like(value) if value.grad is None else value.grad for value in weights.values()]
    flat = devices.to_host(torch.cat([gradient.detach().reshape(-1) for gradient in gradients]).float())
    parts = np.split(flat, np.cumsum([value.numel() for value in weights.values()])[:-1])
    return {name: part.reshape(value.shape) for (name, value), part in zip(weights.items(), parts)}

"""What consilium.fit tells the node for the comparison with a constant prediction."""
import math, unittest

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium
from test_fit import MARKER, TABLE, X, Y, line, run


def short_form(outcome, loss=None, model=None, means=()):
    """The key constant, and the answers to requests with these means."""
    frames, _ = run(lambda: consilium.fit(model or line(), inputs="marker", outcome=outcome, loss=loss),
                    [{"constant": {"mean": mean}} for mean in means], **TABLE)
    return frames[0]["constant_kind"], [value for frame in frames[1:] for value in frame["constant"]]


def entropy(p):
    return -p * math.log(p) - (1 - p) * math.log(1 - p)


class Constant(unittest.TestCase):
    def test_a_regression_measures_the_mean_by_its_own_loss(self):
        y = MARKER[40:] / 2
        for loss, want in ((None, np.mean((y - 0.2) ** 2)), (nn.L1Loss(), np.abs(y - 0.2).mean()),
                           (nn.PoissonNLLLoss(), np.mean(0.2 - y * math.log(0.2)))):
            kind, answers = short_form("size", loss, means=[None, 0.2])
            self.assertEqual(kind, "measured")
            np.testing.assert_allclose(answers, [y.mean(), want], rtol=1e-5)

    def test_an_outcome_that_few_patients_have_is_not_summed(self):
        for uncommon, answers in ((4, 0), (5, 1)):
            data = TensorDataset(X, (torch.arange(60) < uncommon).float())
            frames, _ = run(lambda: consilium.fit(line(), data, test=data), [{"constant": {"mean": None}}])
            self.assertEqual(len(frames[1]["constant"]), answers)

    def test_class_weights_shift_the_best_constant(self):
        weights = torch.tensor([1.0, 3.0])  # at a frequency of 0.1, the classes weigh 0.9 and 0.3
        for loss, model, want in ((nn.BCEWithLogitsLoss(pos_weight=weights[1]), line(), 1.2 * entropy(0.25)),
                                  (nn.CrossEntropyLoss(weights), nn.Linear(1, 2), entropy(0.25)),
                                  (nn.NLLLoss(weights), nn.Sequential(nn.Linear(1, 2), nn.LogSoftmax(1)), entropy(0.25))):
            np.testing.assert_allclose(short_form("ill", loss, model, [0.1])[1], [want], rtol=1e-3)

    def test_only_an_unweighted_mean_counts_as_the_cross_entropy(self):
        for loss, model, want in ((None, line(), "cross-entropy"), (None, nn.Linear(1, 2), "cross-entropy"),
                                  (nn.BCELoss(), line(nn.Sigmoid()), "cross-entropy"),
                                  (nn.BCEWithLogitsLoss(pos_weight=torch.ones(())), line(), "measured"),
                                  (nn.BCEWithLogitsLoss(reduction="sum"), line(), "ranks")):
            self.assertEqual(short_form("ill", loss, model)[0], want, loss)

    def test_a_regression_with_its_own_metrics_is_measured_if_one_is_its_loss(self):
        for metric, want in ((functional.mse_loss, "measured"), (functional.l1_loss, "")):
            frames, _ = run(lambda: consilium.fit(line(), inputs="marker", outcome="size",
                                                  measure=lambda model, batch: {"loss": metric(model(batch[0])[:, 0], batch[1])}), [], **TABLE)
            self.assertEqual(frames[0]["constant_kind"], want)

    def test_a_model_that_is_random_in_evaluation_is_judged_all_the_same(self):
        class Noise(nn.Module):
            def forward(self, x):
                return x + torch.randn_like(x)

        self.assertEqual([short_form(outcome, model=line(Noise()))[0] for outcome in ("size", "ill")], ["measured", "cross-entropy"])

    def test_the_general_form_is_judged_by_its_step(self):
        data = TensorDataset(X, Y.float())
        for weight, want in ((None, "unweighted"), (torch.tensor(3.0), "ranks")):
            frames, _ = run(lambda: consilium.fit(
                line(), data, test=data, measure=lambda model, batch: {"scores": model(batch[0])[:, 0].sigmoid(), "labels": batch[1]},
                step=lambda model, batch: functional.binary_cross_entropy_with_logits(model(batch[0])[:, 0], batch[1], pos_weight=weight)))
            self.assertEqual(frames[0]["constant_kind"], want)


class MeanOutput(unittest.TestCase):
    def test_it_is_asked_for_unless_scores_or_the_mean_outcome_do(self):
        def outputs(model, targets, loss=None):
            data = TensorDataset(X, targets)
            return run(lambda: consilium.fit(model, data, loss, test=data), [])[0][0]["outputs"]

        classes = torch.arange(60) % 3
        image = nn.Sequential(nn.Linear(1, 4), nn.Unflatten(1, (1, 2, 2)))
        self.assertEqual([outputs(line(), X, nn.L1Loss()), outputs(nn.Linear(1, 3), classes), outputs(nn.Linear(1, 2), X.repeat(1, 2))], [1, 3, 2])
        self.assertEqual([outputs(line(), X), outputs(nn.Linear(1, 2), Y), outputs(image, torch.zeros(60, 1, 2, 2)),
                          outputs(nn.Linear(1, 64), X.repeat(1, 64))], [0, 0, 0, 0])

    def test_its_loss_is_the_programs_own(self):
        model, loss, mean = nn.Linear(1, 3), nn.CrossEntropyLoss(torch.tensor([1.0, 2.0, 5.0])), [0.1, -0.2, 0.4]
        for uncommon in 4, 30:
            classes = (torch.arange(60) % 2 + 1) * (torch.arange(60) < uncommon)
            data = TensorDataset(X, classes)
            for measure in None, lambda model, batch: {"loss": (loss(model(batch[0]), batch[1]), loss.weight[batch[1]].sum())}:
                frames, _ = run(lambda: consilium.fit(model, data, loss, test=data, measure=measure, micro_batch=7),
                                [{"mean_output": {"mean": None}}, {"mean_output": {"mean": mean}}])
                np.testing.assert_allclose(frames[1]["mean_output"], model.cpu()(X).detach().mean(0), atol=1e-6)
                want = [loss.cpu()(torch.tensor([mean] * 60), classes).item()] if uncommon >= 5 else []
                np.testing.assert_allclose(frames[2]["mean_output"], want, rtol=1e-5)

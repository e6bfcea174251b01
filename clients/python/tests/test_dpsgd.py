"""The clipped sums of consilium.fit against plain PyTorch. What a node makes of them is tested in node/trainer."""
import copy, unittest
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium
from consilium import fit_dpsgd
from test_fit import run

RANDOM = np.random.RandomState(1)
PATIENTS = [0, 1, 1, 2, 3, 3, 3, 4, 5, 5, *range(6, 36)]  # of the rows; the last ten are test rows
TABLE = dict(rows="id\n" + "1\n" * 40, test="0" * 30 + "1" * 10, patients=PATIENTS, metrics=["loss"])
X, Y = torch.tensor(RANDOM.normal(size=(40, 4)), dtype=torch.float32), torch.tensor(RANDOM.randint(3, size=40))
SAMPLE, CLIP = [1, 2, 3, 5, *range(8, 20)], 0.8
WEIGHTS = torch.tensor([0.2, 1.0, 3.0])


def network():
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(4, 6), nn.GroupNorm(2, 6), nn.Tanh(), nn.Linear(6, 3))


def tied():
    model = nn.Sequential(nn.Linear(4, 4), nn.Tanh(), nn.Linear(4, 4), nn.Tanh(), nn.Linear(4, 3))
    model[2].weight = model[0].weight
    return model


def clipped(model, sample=SAMPLE, x=X, **arguments):
    """The model's frame, and the update for a sample."""
    def program():
        consilium.fit(model, TensorDataset(x[:30], Y[:30]), test=TensorDataset(x[30:], Y[30:]), **arguments)

    (packed, update), _ = run(program, [{"private": dict(sample=sample, clip=CLIP, metrics=["loss"])}], **TABLE)
    return packed, update


def expected(model, sample=SAMPLE, weight=None):
    total, norms = 0, []
    for patient in sample:
        rows = [row for row, whose in enumerate(PATIENTS) if whose == patient]
        loss = functional.cross_entropy(model(X[rows]), Y[rows], weight, reduction="none").mean()
        gradient = torch.cat([g.reshape(-1) for g in torch.autograd.grad(loss, list(model.parameters()))])
        norms.append(float(gradient.norm()))
        total = total + gradient * min(1, CLIP / norms[-1])
    assert min(norms) < CLIP < max(norms) or weight is None
    return total.numpy()


class ClippedSums(unittest.TestCase):
    def test_each_patient_is_clipped_over_all_rows(self):
        def weighted_step(model, batch):
            return functional.cross_entropy(model(batch[0]), batch[1], WEIGHTS)

        for make, arguments, weight in [(network, {}, None), (network, dict(micro_batch=2), None), (tied, {}, None),
                                        (network, dict(loss=nn.CrossEntropyLoss(WEIGHTS)), WEIGHTS),
                                        (network, dict(step=weighted_step, micro_batch=1), WEIGHTS)]:
            model = make()
            want = expected(copy.deepcopy(model), weight=weight)
            packed, update = clipped(model, **arguments)
            np.testing.assert_allclose(update["values"][:-10], want, atol=1e-5)
            self.assertEqual((packed["per_patient"], update["skipped"]), ("yes", 0))
            self.assertEqual(packed["tied"], {"2.weight": "0.weight"} if make is tied else {})

    @unittest.skipUnless(hasattr(torch, "func"), "torch.func needs torch 2")
    def test_patients_go_through_torch_func_together(self):
        for arguments in ({}, dict(loss=nn.CrossEntropyLoss(WEIGHTS))):
            with mock.patch.object(fit_dpsgd.Clipper, "_by_backward", autospec=True, side_effect=fit_dpsgd.Clipper._by_backward) as alone:
                clipped(network(), list(range(6, 26)), **arguments)
            self.assertEqual(alone.call_count, 0)

    def test_test_patients_are_measured_one_by_one(self):
        _, update = clipped(network())
        want = functional.cross_entropy(network()(X[30:]), Y[30:], reduction="none").detach().numpy()
        np.testing.assert_allclose(update["values"][-10:], want, atol=1e-6)
        self.assertAlmostEqual(update["metrics"]["loss"], want.mean(), 5)

    def test_an_empty_sample_sums_to_zero(self):
        _, update = clipped(network(), [])
        self.assertFalse(update["values"][:-10].any())

    def test_a_table_without_complete_rows_sums_to_zero(self):
        private_round = {"private": dict(sample=[0], clip=CLIP, metrics=["loss"])}
        for rows, marks in [("x,y\n", ""), ("x,y\n,no\n0.5,\n", "01")]:
            with mock.patch("consilium.fit_checks.choose_metrics", return_value=(["loss"], False, 0)):
                (_, update), _ = run(lambda: consilium.fit(nn.Linear(1, 1), inputs="x", outcome="y"), [private_round], rows, test=marks,
                                     levels={"y": ["no", "yes"]}, ranges={"x": [0, 1]})
            self.assertEqual((list(update["values"]), update["tested"]), ([0, 0], 0))

    def test_a_patient_who_fails_counts_as_zero(self):
        def step(model, batch):
            if (batch[0] == 77).any():
                raise failure
            return functional.cross_entropy(model(batch[0]), batch[1])

        want = expected(network(), [patient for patient in SAMPLE if patient != 18])
        for value, arguments, failure in [(np.nan, {}, None), (np.inf, {}, None), (77, dict(step=step), ValueError()),
                                          (77, dict(step=step), SystemExit(1))]:
            x = X.clone()
            x[PATIENTS.index(18)] = value
            with mock.patch("consilium.fit_checks.find_faults", return_value=[]):
                _, update = clipped(network(), x=x, **arguments)
            np.testing.assert_allclose(update["values"][:-10], want, atol=1e-5)
            self.assertEqual(update["skipped"], 1)

    def test_a_model_that_carries_patients_along_cannot_clip(self):
        class Remembers(nn.Linear):
            def forward(self, x):
                self.last.copy_(x[0])
                return super().forward(x)

        remembers, constant = Remembers(4, 3), nn.Linear(4, 3)
        for model in (remembers, constant):
            model.register_buffer("last", torch.zeros(4))

        data = TensorDataset(X[:30], Y[:30])
        for model, learn, test, want in [(nn.Sequential(nn.Linear(4, 3), nn.BatchNorm1d(3)), data, X[30:], "statistics"),
                                         (remembers, data, X[30:], "statistics"), (constant, data, X[30:], "yes"),
                                         (network(), TensorDataset(X[:29], Y[:29]), X[30:], "unknown patients"),
                                         (network(), data, None, "unknown patients")]:
            test = None if test is None else TensorDataset(test, Y[30:])
            (packed,), _ = run(lambda: consilium.fit(model, learn, test=test), [], **TABLE)
            self.assertEqual(packed["per_patient"], want)

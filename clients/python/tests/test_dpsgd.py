"""The clipped sums of consilium.fit against plain PyTorch. What a node makes of them is tested in node/trainer."""
import copy, unittest
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium
from consilium._fit import dpsgd as fit_dpsgd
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


class Unreadable(TensorDataset):
    broken = ()

    def __getitem__(self, index):
        if index in self.broken:
            raise OSError("no such scan")
        return super().__getitem__(index)


def request(sample):
    return [{"private": dict(sample=sample, clip=CLIP, metrics=["loss"])}]


class OwnExamples(unittest.TestCase):
    def test_each_example_is_clipped_where_patients_are_unknown(self):
        model, sample = network(), [0, *range(10, 28)]
        want = expected(model, [PATIENTS[row] for row in sample])  # these patients have one row each
        (packed, update), _ = run(lambda: consilium.fit(model, TensorDataset(X[:28], Y[:28]), test=TensorDataset(X[28:], Y[28:])),
                                  request(sample), per_example=True, **TABLE)
        self.assertEqual((packed["per_patient"], packed["per_example"], update["tested"]), ("yes", [28, 12], 12))
        np.testing.assert_allclose(update["values"][:-12], want, atol=1e-5)

    def test_known_patients_stay_the_unit_unless_the_pack_says_otherwise(self):
        def program():
            consilium.fit(network(), TensorDataset(X[:30], Y[:30]), test=TensorDataset(X[30:], Y[30:]))
        for inspect, want in (True, None), (False, [30, 10]):
            self.assertEqual(run(program, [], inspect=inspect, per_example=True, **TABLE)[0][0]["per_example"], want)

    def test_a_scaler_sums_bounded_parts_of_one_row_for_each_example(self):
        def pack(x, bounds):
            def program():
                consilium.StandardScaler(bounds=bounds).fit(x)
                consilium.fit(network(), TensorDataset(X[:30], Y[:30]), test=TensorDataset(X[30:], Y[30:]))
            return run(program, [], per_example=True, pools_scalers=True, **TABLE)[0][0]

        packed = pack([[40], [60], [999], [np.nan]], (20, 100))
        column = packed["scalers"][0]["columns"][0]
        self.assertEqual((packed["per_example"], column["bounds"], column["bounded"]), ([30, 10], [20, 100], [3, 0.5, -0.5]))
        self.assertEqual(pack(X.reshape(-1, 2), (-9, 9))["per_patient"], "scaled parts")
        for bounds, said in ((-9, X.numpy().max(0)), "extremes"), ((1, 1), "low"), (([0, 0], 1), "lists of 4"), ((0, np.inf), "finite"):
            with self.assertRaisesRegex(SystemExit, said):
                pack(X.numpy(), bounds)

    def test_an_outage_depends_neither_on_the_sample_nor_on_a_few_patients(self):
        def fails(examples, broken, sample, step=None):
            data = Unreadable(X[:examples], Y[:examples])
            data.broken = broken
            frames, _ = run(lambda: consilium.fit(network(), data, test=TensorDataset(X[30:], Y[30:]), step=step), request(sample),
                            inspect=False, per_example=True, metrics=["loss"])
            return frames[1].get("fails_on_all", False)

        self.assertTrue(fails(20, range(20), []))
        self.assertTrue(fails(20, (), [1], step=lambda model, batch: model(batch[0][:, :3]).sum()))
        self.assertTrue(fails(20, (), [1], step=lambda model, batch: model(batch[0]).sum() * np.nan))
        self.assertFalse(fails(20, range(19), [*range(19)]))
        self.assertFalse(fails(9, range(9), [*range(9)]))


class ClippedSums(unittest.TestCase):
    def test_a_mean_with_its_count_is_a_weighted_loss(self):
        def step(model, batch):
            kept = batch[1] > 0
            return (functional.cross_entropy(model(batch[0]), batch[1], reduction="none") * kept).sum() / kept.sum(), kept.sum()

        packed, got = clipped(network(), step=step)
        _, want = clipped(network(), loss=nn.CrossEntropyLoss(torch.tensor([0.0, 1, 1])))
        self.assertEqual((packed["per_patient"], got["skipped"]), ("yes", 0))
        weights = sum(parameter.numel() for parameter in network().parameters())  # the metrics follow
        np.testing.assert_allclose(got["values"][:weights], want["values"][:weights], atol=1e-5)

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
            with mock.patch("consilium._checks.pooling.choose_metrics", return_value=(["loss"], False, 0)):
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
            with mock.patch("consilium._checks.pooling.find_faults", return_value=[]):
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

    def test_state_that_passes_from_one_patient_to_the_next_is_found(self):
        class ActNorm(nn.Module):
            def __init__(self):
                super().__init__()
                self.factor, self.ready = nn.Parameter(torch.ones(1)), False

            def forward(self, x):
                if not self.ready:
                    self.factor.data.copy_(1 / x.std())
                    self.ready = True
                return self.factor * x

        class RunningLoss(nn.Module):
            def __init__(self):
                super().__init__()
                self.register_buffer("mean", torch.ones(()), persistent=False)

            def forward(self, output, target):
                loss = functional.cross_entropy(output, target)
                self.mean = 0.99 * self.mean + 0.01 * loss.detach()
                return loss / self.mean

        def running_in_a_list(model, batch):
            loss = functional.cross_entropy(model(batch[0]), batch[1])
            means[0] = 0.99 * means[0] + 0.01 * loss.item()
            return loss / means[0]

        def augments_in_place(model, batch):
            return functional.cross_entropy(model(batch[0].mul_(2).add_(torch.randn_like(batch[0]))), batch[1])

        means, running = [1.0], RunningLoss()
        for model, arguments, want in [(nn.Sequential(ActNorm(), nn.Linear(4, 3)), {}, "statistics"),
                                       (network(), dict(step=lambda model, batch: running(model(batch[0]), batch[1])), "statistics"),
                                       (network(), dict(step=running_in_a_list), "carries state"),
                                       (nn.Sequential(nn.Dropout(0.3), network()), dict(step=augments_in_place), "yes")]:
            self.assertEqual(described(model, **arguments)["per_patient"], want)

    def test_a_loss_without_a_gradient_for_one_patient_is_found(self):
        def cox(model, batch):
            risk = model(batch[0])[:, 0]
            return (risk.logcumsumexp(0) - risk).mean()

        def pairwise(model, batch):
            risk = model(batch[0])[:, 0]
            return functional.softplus(risk[1:] - risk[:-1]).sum()

        def only_the_last_patient(model, batch):
            return (model(batch[0])[:, 0] * (batch[0] == X[29]).all(1)).mean()

        def squeezes(model, batch):
            return functional.binary_cross_entropy_with_logits(model(batch[0])[:, :1].squeeze(), (batch[1] > 0).float())

        for step, want in [(cox, "zero gradient"), (pairwise, "zero gradient"), (only_the_last_patient, "yes"), (squeezes, "error")]:
            found = described(network(), list(range(40)), step=step)
            self.assertEqual(found["per_patient"], want)
        self.assertIn("ValueError: Target size", found["per_patient_error"])

    def test_random_numbers_of_test_patients_follow_from_the_secret_entropy(self):
        def program():
            consilium.fit(network(), TensorDataset(X[:30], Y[:30]), test=TensorDataset(X[30:], Y[30:]),
                          measure=lambda model, batch: {"loss": torch.rand(())})

        rounds = [{"private": dict(sample=[], clip=CLIP, metrics=["loss"]), "entropy": entropy} for entropy in ("a1", "a1", "b2")]
        (_, *updates), _ = run(program, rounds, **TABLE)
        first, restarted, other = (set(update["values"][-10:]) for update in updates)
        self.assertEqual((len(first), first, first & other), (10, restarted, set()))

    def test_rounding_lets_no_patient_exceed_the_bound(self):
        weights = [torch.empty(3_000_000), torch.empty(0), torch.empty(2, 3)]
        tensors = [torch.full((3_000_000,), 0.1), torch.empty(0), torch.ones(3, 2).T]
        total = fit_dpsgd._ClippedSum(weights, CLIP)
        for _ in range(3):
            before = total.values.clone()
            self.assertEqual(total.add(fit_dpsgd.Gradient(tensors, 0.5)), 0)
            self.assertAlmostEqual(float((total.values - before).norm()), CLIP, 9)


def described(model, patients=PATIENTS, **arguments):
    """The model's frame."""
    def program():
        consilium.fit(model, TensorDataset(X[:30].clone(), Y[:30]), test=TensorDataset(X[30:].clone(), Y[30:]), **arguments)

    (packed,), _ = run(program, [], **{**TABLE, "patients": patients})
    return packed

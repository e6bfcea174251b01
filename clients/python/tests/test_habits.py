"""Ordinary habits of PyTorch programs: consilium.fit either trains them as plain PyTorch would, or names them."""
import json, pathlib, tempfile, unittest

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium
from test_fit import X, Y, line, run

DATA = TensorDataset(X, Y.float())
ROWS = dict(rows="id\n" + "1\n" * 120, test="0" * 60 + "1" * 60, metrics=["loss"])


def flat_gradient(loss, parameters):
    return torch.cat([g.reshape(-1) for g in torch.autograd.grad(loss, parameters)]).numpy()


def squared_error(model, batch):
    return (model(batch[0])[:, 0] - batch[1]).square().mean()


def faults(model, **options):
    (packed,), _ = run(lambda: consilium.fit(model, DATA, test=DATA, **options), [])
    return "|".join(packed["faults"])


class Normal(nn.Module):
    def __init__(self, log_variance=0.5):
        super().__init__()
        self.log_variance = nn.Parameter(torch.tensor(log_variance))

    def forward(self, output, target):
        return ((output.reshape(-1) - target.reshape(-1)).square() / self.log_variance.exp() + self.log_variance).mean()


class ParametersOfTheLoss(unittest.TestCase):
    def test_they_have_the_pooled_gradient_at_the_joint_values(self):
        model, normal = line(), Normal(1.5)
        for value in model.parameters():
            value.data += 1
        want = flat_gradient(normal(model(X), Y), [*model.parameters(), normal.log_variance])

        def bare():
            log_variance = nn.Parameter(torch.tensor(0.5))
            return dict(step=lambda m, b: squared_error(m, b) / log_variance.exp() + log_variance)

        def nested():
            losses = {"normal": Normal()}
            return dict(step=lambda m, b: sum(losses[name](m(b[0]), b[1]) for name in losses))

        for options in dict(loss=Normal()), bare(), nested():
            (packed, _, update), _ = run(lambda: consilium.fit(line(), DATA, test=DATA, micro_batch=7, **options), [{}, {"shift": 1}])
            self.assertEqual((packed["faults"], len(packed["tensors"])), ([], 3))
            np.testing.assert_allclose(update["values"], want, rtol=1e-5)

    def test_they_are_clipped_with_the_model(self):
        model, normal, want = line(), Normal(), 0
        for i in range(5):
            gradient = flat_gradient(normal(model(X[i]), Y[i]), [*model.parameters(), normal.log_variance])
            want = want + gradient * min(1, 0.5 / np.linalg.norm(gradient))

        private = dict(sample=list(range(5)), clip=0.5, metrics=["loss"])
        (packed, update), _ = run(lambda: consilium.fit(line(), DATA, Normal(), test=DATA), [{"private": private}], **ROWS)
        self.assertEqual(packed["per_patient"], "yes")
        np.testing.assert_allclose(update["values"][:3], want, rtol=1e-5)

    def test_a_study_trains_only_those_that_it_names(self):
        for names in [], ["consilium_loss.0.log_variance"]:
            (packed,), _ = run(lambda: consilium.fit(line(), DATA, Normal(), test=DATA), [], inspect=False, loss_tensors=names)
            self.assertEqual([t["name"] for t in packed["tensors"]], ["0.weight", "0.bias", *names])

    def test_they_are_loaded_on_request(self):
        names = {"0.weight": [1, 1], "0.bias": [1], "consilium_loss.0.log_variance": []}
        header = json.dumps({name: dict(dtype="F32", shape=shape, data_offsets=[4 * i, 4 * i + 4])
                             for i, (name, shape) in enumerate(names.items())}).encode()
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header + np.float32([1, 2, 3]).tobytes())
            normal = Normal()
            self.assertEqual(consilium.load(line(), folder)[0].bias.item(), 2)
            consilium.load(line(), folder, loss=normal)
        self.assertEqual(normal.log_variance.item(), 3)


class Weights(unittest.TestCase):
    def test_what_is_not_trained_is_named(self):
        class Spare(nn.Linear):
            def __init__(self):
                super().__init__(1, 1)
                self.spare = nn.Linear(1, 1)

        class Unregistered(nn.Linear):
            def __init__(self):
                super().__init__(1, 1)
                self.layers = [nn.Linear(1, 1, bias=False)]

            def forward(self, x):
                return self.layers[0](super().forward(x))

        teacher, plain = nn.Linear(1, 1).eval(), torch.ones(1, requires_grad=True)

        def distil(model, batch):
            with torch.no_grad():
                target = teacher(batch[0])
            return functional.mse_loss(model(batch[0]), target)

        def penalise_slope(model, batch):
            x = batch[0].requires_grad_()
            return torch.autograd.grad(model(x).square().sum(), x, create_graph=True)[0].square().mean()

        for model, step, want in [
                (Spare(), squared_error, "^These parameters got no gradient.*spare.weight, spare.bias[^|]*$"),
                (Unregistered(), squared_error, r"^[^|]*not trained.*\[1, 1\][^|]*$"),
                (line(), lambda m, b: squared_error(m, b) * plain.sum(), r"^[^|]*not trained.*\[1\][^|]*$"),
                (line(), lambda m, b: teacher(m(b[0])).square().mean(), "^[^|]*not trained[^|]*$"),
                (line(), distil, "^$"), (line(), penalise_slope, "^$")]:
            self.assertRegex(faults(model, step=step), want)

    def test_a_constraint_is_named_before_it_binds(self):
        def max_norm(model, batch):
            model[0].weight.data = torch.renorm(model[0].weight.data, 2, 0, 20)
            return squared_error(model, batch)

        def positive(model, batch):
            model[0].weight.data.clamp_(min=0)
            return squared_error(model, batch)

        for step in max_norm, positive:
            model = line()
            self.assertRegex(faults(model, step=step), "^The program changes weights.*: 0.weight\\.[^|]*$")
            self.assertEqual((model[0].weight.item(), model[0].bias.item()), (5, -1.5))


class LightningModule(nn.Module):
    """Lightning's, without a Trainer."""
    current_epoch = property(lambda self: 0)
    global_step = property(lambda self: 0)


class PhasesIn(LightningModule):
    def __init__(self):
        super().__init__()
        self.first, self.later, self.seen = line(), line(), []

    def training_step(self, batch, batch_idx):
        self.seen.append((self.current_epoch, self.global_step, batch_idx))
        loss = squared_error(self.first, batch)
        return loss + squared_error(self.later, batch) if self.current_epoch > 1 else loss


class Lightning(unittest.TestCase):
    def test_the_epoch_advances_unless_an_earlier_release_packed_the_program(self):
        for start, want in [({}, (2, 7, 1)), (dict(inspect=False, own_loss=True, epochs=True), (2, 7, 1)),
                            (dict(inspect=False, own_loss=True), (0, 0, 0))]:
            model = PhasesIn()
            (packed, update), _ = run(lambda: consilium.fit(model, DATA, test=DATA), [{"round": 8}], **start)
            self.assertEqual((model.seen[-1], packed["epochs"], packed.get("faults", [])), (want, want[0] > 0, []))
            np.testing.assert_allclose(update["values"][2:], update["values"][:2] * (want[0] > 1))

    def test_hooks_are_named(self):
        class Constrained(PhasesIn):
            def on_before_zero_grad(self, optimiser):
                self.first[0].weight.data.clamp_(-1, 1)

        self.assertRegex(faults(Constrained()), "^Lightning's hooks are never called: on_before_zero_grad[^|]*$")


class Metrics(unittest.TestCase):
    def test_a_metric_that_is_no_mean_is_named(self):
        def measure(model, batch):
            output, ill = model(batch[0])[:, 0], batch[1] > 0
            alarm = output > 0
            hits, error = (alarm & ill).sum(), (output - batch[1]).square()
            return {"accuracy": (alarm == ill).float().mean(), "mse": error.mean(), "sampled": torch.rand(len(ill)).mean(),
                    "precision": (hits / alarm.sum(), alarm.sum()),
                    "f1": 2 * hits / max(alarm.sum() + ill.sum(), 1), "rmse": error.mean().sqrt(), "recall": hits / ill.sum()}

        silent = line()  # it never raises an alarm, so its F1 is 0 in every batch
        silent.load_state_dict({"0.weight": torch.zeros(1, 1), "0.bias": torch.tensor([-0.1])})
        found = faults(silent, step=squared_error, measure=measure).split("|")
        self.assertCountEqual([fault.split()[2] for fault in found], ["f1", "rmse", "recall"])

    def test_a_measure_that_fails_on_parts_is_not_verified(self):
        def measure(model, batch):
            return {"first": batch[1].reshape(2, -1).mean()}

        self.assertRegex(faults(line(), step=squared_error, measure=measure, micro_batch=10), "^unverified that the metrics")

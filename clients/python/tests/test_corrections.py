"""Programs that need a correction: they train as in plain PyTorch, and as before if an earlier release has packed them."""
import copy, io, unittest, warnings

import numpy as np
import torch
from torch import nn
from torch.nn import functional

import consilium, mock_gpu
from test_fit import TABLE, X, Y, gradient, line, run
from test_habits import DATA, ROWS, LightningModule, faults, squared_error

setUpModule = mock_gpu.hide_real_one


def study(program, rounds=({},), old=False, **start):
    """Packs a program, and runs it with what the node has recorded. It returns the packed model's frame and the answers."""
    (packed,), _ = run(program, [], **start)
    recorded = dict(metrics=packed["metrics"], own_loss=packed["own_loss"], corrections=[] if old else packed["corrections"])
    (started, *answers), _ = run(program, rounds, inspect=False, **recorded, **start)
    assert started["corrections"] == recorded["corrections"]
    return packed, *answers


class Outcome(unittest.TestCase):
    START = dict(TABLE, pooled={"marker": dict(count=99, mean=0, sd=1), "size": dict(count=99, mean=0.25, sd=0.5)})

    def test_it_is_standardised_for_training_and_restored_for_predictions(self):
        for old, mean, sd in (False, 0.25, 0.5), (True, 0, 1):
            packed, update, predicted = study(lambda: consilium.fit(line(), inputs="marker", outcome="size", standardise=True),
                                              [{}, {"predict": True}], old, **self.START)
            model = line()
            want = (mean + sd * model(X)).detach()
            self.assertIn("size", packed["pooled"])
            self.assertEqual(packed["faults"], [])
            np.testing.assert_allclose(update["values"], gradient(model, functional.mse_loss(model(X[:40]), (X[:40] / 2 - mean) / sd)), 1e-5)
            np.testing.assert_allclose(predicted["values"], want[:, 0], atol=1e-6)
            self.assertAlmostEqual(update["metrics"]["absolute_error"], float((want - X / 2)[40:].abs().mean()), 5)

    def test_a_final_activation_is_named(self):
        (packed,), _ = run(lambda: consilium.fit(line(nn.Tanh()), inputs="marker", outcome="size", standardise=True), [], **self.START)
        self.assertRegex("|".join(packed["faults"]), "^The model ends in Tanh[^|]*$")

    def test_a_classifier_needs_no_correction(self):
        (packed,), _ = run(lambda: consilium.fit(line(nn.Sigmoid()), inputs="marker", outcome="ill", standardise=True), [], **self.START)
        self.assertEqual(packed["corrections"], [])


class WrittenOut(nn.Module):
    def forward(self, x):
        return 1 / (1 + torch.exp(-x))


def warmed_up(model):
    for _ in range(3):
        model(X)
    return model


def reloaded(model):
    file = io.BytesIO()
    torch.jit.save(torch.jit.script(model), file)
    return torch.jit.load(io.BytesIO(file.getvalue()))


class WrappedModels(unittest.TestCase):
    def setUp(self):
        warnings.filterwarnings("ignore", ".*torch.jit")
        warnings.simplefilter("ignore", torch.jit.TracerWarning)

    def results(self, make):
        packed, update, predicted = study(lambda: consilium.fit(make(), inputs="marker", outcome="ill"), [{}, {"predict": True}], **TABLE)
        self.assertEqual(packed["faults"], [])
        return [*update["values"], update["metrics"]["accuracy"], *predicted["values"]]

    def test_hidden_probabilities_train_as_their_logits_do(self):
        wrappers = [lambda model: warmed_up(torch.jit.script(model)), lambda model: torch.jit.trace(model, X), reloaded]
        if hasattr(torch, "compile"):
            wrappers.append(lambda model: torch.compile(model, backend="aot_eager"))

        torch.manual_seed(0)
        for body, last in (line(nn.Tanh()), nn.Sigmoid()), (line(), WrittenOut()), (nn.Linear(1, 2), nn.Softmax(1)), (line(), nn.Identity()):
            want = self.results(lambda: body)
            for number, wrap in enumerate(wrappers):
                with self.subTest(last=last, wrapper=number):
                    np.testing.assert_allclose(self.results(lambda: wrap(copy.deepcopy(nn.Sequential(body, last)))), want, atol=1e-4)

    def test_logits_that_begin_within_the_unit_interval_stay_logits(self):
        for bias, trains, last in (0, True, nn.Identity()), (0.5, False, nn.Identity()), (0.5, True, nn.ReLU()), (0.5, True, nn.Tanh()):
            model = line(nn.Sigmoid(), nn.Linear(1, 1).requires_grad_(trains), last)
            model[2].load_state_dict({"weight": torch.zeros(1, 1), "bias": torch.tensor([bias])})
            (packed,), _ = run(lambda: consilium.fit(model, inputs="marker", outcome="ill"), [], **TABLE)
            self.assertEqual((packed["corrections"], list(packed["values"])), ([], [5, -1.5, 0, bias]))

    def test_batch_norm_within_torchscript_is_named(self):
        for wrap in torch.jit.script, lambda model: torch.jit.trace(model, X):
            self.assertRegex(faults(wrap(line(nn.BatchNorm1d(1)))), "^The model has BatchNorm within TorchScript[^|]*$")
            self.assertEqual(faults(line(wrap(nn.BatchNorm1d(1).eval()).eval())), "")
            for norm in "group", "freeze":
                self.assertRaisesRegex(SystemExit, "within TorchScript", faults, wrap(line(nn.BatchNorm1d(1))), norm=norm)


class Regression(LightningModule):
    trainer = property(lambda self: self._trainer)

    def __init__(self):
        super().__init__()
        self.net = line()

    def training_step(self, batch):
        return squared_error(self.net, batch)


class Hooks(unittest.TestCase):
    def test_the_batch_hooks_are_called_in_their_order(self):
        class Prepares(Regression):
            def on_before_batch_transfer(self, batch, dataloader_idx):
                return batch[0] + 1, batch[1]

            def on_after_batch_transfer(self, batch, dataloader_idx):
                return batch[0] * (2 if self.trainer.training else 3), batch[1]

        model = line()
        for old, trained, tested in (False, 2 * X + 2, 3 * X + 3), (True, X, X):
            packed, update = study(lambda: consilium.fit(Prepares(), DATA, test=DATA, micro_batch=7), old=old)
            self.assertEqual(packed["faults"], [])
            np.testing.assert_allclose(update["values"], gradient(model, squared_error(model, (trained, Y))), 1e-5)
            np.testing.assert_allclose(update["metrics"]["loss"], squared_error(model, (tested, Y)).item(), 1e-5)

    def test_a_hook_may_augment_but_not_normalise_the_batch(self):
        class Augments(Regression):
            def on_after_batch_transfer(self, batch, dataloader_idx):
                return batch[0] + self.training * torch.randn_like(batch[0]), batch[1]

        class Normalises(Regression):
            def on_after_batch_transfer(self, batch, dataloader_idx):
                return batch[0] / batch[0].std(), batch[1]

        self.assertEqual(faults(Augments()), "")
        self.assertIn("not the weighted mean", faults(Normalises()))

    def test_a_hook_that_remembers_patients_rules_out_privacy(self):
        for memory, verdict in (0, "yes"), (0.5, "carries state"):
            class Remembers(Regression):
                mean = 0

                def on_after_batch_transfer(self, batch, dataloader_idx):
                    self.mean += memory * (batch[0].mean().item() - self.mean)
                    return batch[0] - self.mean + torch.rand(1), batch[1]

            (packed,), _ = run(lambda: consilium.fit(Remembers(), DATA, test=DATA), [], **ROWS)
            self.assertEqual(packed["per_patient"], verdict)

    def test_other_hooks_are_named_unless_they_are_harmless(self):
        class Busy(Regression):
            def setup(self, stage):
                self.net.apply(print)

            def on_train_epoch_end(self):
                self.temperature = 0.5

            def on_train_batch_end(self, outputs, *_):
                self.log("loss", outputs["loss"].item())

            def on_validation_epoch_end(self):
                self.outputs = []

        self.assertRegex(faults(Busy()), r"^Lightning's hooks are never called: on_train_epoch_end, setup\.[^|]*$")

    def test_a_loader_is_named_to_the_author(self):
        class Loads(Regression):
            def train_dataloader(self):
                return torch.utils.data.DataLoader(DATA)

        self.assertRegex(faults(Loads()), "^note: train_dataloader is ignored[^|]*$")


class Quantised(nn.Module):
    def __init__(self):
        super().__init__()
        self.weight, self.scale = nn.Parameter(torch.tensor([4], dtype=torch.uint8), False), torch.tensor([0.25])

    def forward(self, x):
        return x * self.weight * self.scale

    def _save_to_state_dict(self, destination, prefix, keep_vars):
        super()._save_to_state_dict(destination, prefix, keep_vars)
        destination[prefix + "weight.absmax"] = self.scale.clone()


class Bodies(unittest.TestCase):
    YEARS = [(np.array([2019.0]), 2021.0)] * 12

    def test_numbers_are_not_rounded_to_the_type_of_the_body(self):
        class Mixed(nn.Module):
            def __init__(self):
                super().__init__()
                self.body, self.head = nn.Parameter(torch.zeros(1, dtype=torch.bfloat16), False), nn.Parameter(torch.ones(1))

            def forward(self, year):
                return self.head * year + self.body

        for step in None, squared_error:
            for old, error in (False, 2021 - 2019), (True, 2024 - 2016):
                packed, update = study(lambda: consilium.fit(Mixed(), self.YEARS, test=self.YEARS, step=step), old=old)
                self.assertEqual((packed["faults"], update["metrics"]["loss"]), ([], error**2))

    def test_a_model_that_needs_16_bits_gets_them(self):
        packed, update = study(lambda: consilium.fit(line().bfloat16(), self.YEARS, test=self.YEARS, step=squared_error))
        self.assertEqual((packed["corrections"], update["examples"]), ([], 12))
        self.assertIn("numbers are rounded", " ".join(packed["faults"]))
        self.assertRegex(faults(line().bfloat16()), r"^[^|]*the weights have 16 bits, but the nodes take their steps in float32[^|]*$")

    def test_the_scales_of_a_quantised_layer_are_not_summed(self):
        model = line()
        for local in False, True:
            _, update = study(lambda: consilium.fit(nn.Sequential(Quantised(), line()), DATA, test=DATA), local_frozen=local)
            np.testing.assert_allclose(update["values"], gradient(model, squared_error(model, DATA[:])), 1e-5)

        _, update = study(lambda: consilium.fit(line(Quantised()), DATA, test=DATA), old=True)
        self.assertEqual(len(update["values"]), 3)

    def test_a_body_that_trains_in_evaluation_mode_is_named(self):
        self.assertRegex(faults(line(line(nn.Dropout()).eval())), "^The module 1 is fine-tuned in evaluation mode[^|]*$")
        for model in (line(line(nn.Dropout()).eval().requires_grad_(False)), line(nn.Dropout()).eval(), line(nn.Dropout().eval()),
                      line(line(nn.BatchNorm1d(1)).eval())):
            self.assertEqual(faults(model), "")


class ChecksOnAGpu(unittest.TestCase):
    def test_a_recurrent_layer_has_fingerprints(self):
        def step(model, batch):
            return model(batch[0][:, None])[0].square().mean()

        with mock_gpu.present():
            (packed, found), _ = run(lambda: consilium.fit(nn.LSTM(1, 2, batch_first=True), list(DATA)[:4], test=DATA, step=step),
                                     [{"fingerprints": 99}])
        self.assertEqual((packed["faults"], len(found["values"]), torch.backends.cudnn.enabled), ([], 16, True))

    def test_tf32_raises_no_false_alarm(self):
        torch.backends.cuda.matmul.allow_tf32 = True
        self.addCleanup(setattr, torch.backends.cuda.matmul, "allow_tf32", False)
        model = line(nn.Unflatten(1, (1, 1)), nn.Conv1d(1, 1, 1), nn.Flatten())
        with mock_gpu.present():
            self.assertEqual(faults(model, step=squared_error, measure=lambda m, b: {"loss": squared_error(m, b)}), "")
        self.assertTrue(torch.backends.cuda.matmul.allow_tf32)

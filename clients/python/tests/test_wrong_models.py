"""Programs whose model would be wrong: what consilium.fit corrects, and what it warns of while they are packed."""
import copy, functools, inspect, io, sys, unittest

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from consilium._node import corrections
from test_fit import MARKER, TABLE, X, Y, gradient, line, run

setUpModule = mock_gpu.hide_real_one

VISITS = np.arange(60) % 7
COUNTS = dict(rows="marker,visits\n" + "".join(f"{x},{n}\n" for x, n in zip(MARKER, VISITS)), test=TABLE["test"],
              ranges={"marker": [-1, 1], "visits": [0, 60]})


def faults_of(program, **start):
    return " ".join(run(program, [], **start)[0][0]["faults"])


class Net(nn.Module):
    def __init__(self, drop):
        super().__init__()
        self.hidden, self.head, self.drop = nn.Linear(1, 16), nn.Linear(16, 1), drop

    def forward(self, x):
        return self.head(self.drop(self, self.hidden(x)))


class Scripted(nn.Module):
    def __init__(self):
        super().__init__()
        self.hidden, self.head = nn.Linear(1, 16), nn.Linear(16, 1)

    def forward(self, x):
        return self.head(functional.dropout(self.hidden(x), 0.5))


class Poisson(unittest.TestCase):
    def test_the_loss_gets_counts_as_in_plain_pytorch(self):
        counts = torch.tensor(VISITS, dtype=torch.float32)[:, None]
        for loss, end, link in ((nn.PoissonNLLLoss(), [], torch.exp), (functional.poisson_nll_loss, [], torch.exp),
                                (functools.partial(functional.poisson_nll_loss, log_input=False), [nn.Softplus()], torch.clone),
                                (lambda o, t: functional.poisson_nll_loss(o[:, 0], t.reshape(-1), full=True), [], torch.exp)):
            (packed, update, prediction), _ = run(lambda: consilium.fit(line(*end), inputs="marker", outcome="visits", loss=loss),
                                                  [{}, {"predict": True}], **COUNTS)
            model = line(*end)
            self.assertEqual((packed["corrections"], packed["faults"]), ([corrections.RAW_OUTCOME], []))
            np.testing.assert_allclose(update["values"], gradient(model, loss(model(X[:40]), counts[:40])), rtol=1e-4)
            np.testing.assert_allclose(prediction["values"], model(X).detach()[:, 0], rtol=1e-5)
            self.assertAlmostEqual(update["metrics"]["absolute_error"], (link(model(X)) - counts)[40:].abs().mean().item(), places=4)

    def test_an_earlier_pack_keeps_its_scaled_outcome(self):
        (_, prediction), _ = run(lambda: consilium.fit(line(), inputs="marker", outcome="visits", loss=nn.PoissonNLLLoss()),
                                 [{"predict": True}], inspect=False, **COUNTS)
        np.testing.assert_allclose(prediction["values"], 30 + 30 * line()(X).detach()[:, 0], atol=1e-4)

    def test_another_loss_is_warned_of_if_it_depends_on_the_origin(self):
        def variance(o, t):
            return functional.gaussian_nll_loss(o[:, 0], t, o[:, 1].exp())

        for loss, warns in ((None, False), (nn.L1Loss(), False), (nn.HuberLoss(), False), (variance, False),
                            (lambda o, t: torch.maximum(0.9 * (t - o), 0.1 * (o - t)).mean(), False),
                            (lambda o, t: (o.exp() - t * o).mean(), True), (lambda o, t: ((o - t).abs() / t.abs()).mean(), True),
                            (lambda o, t: functional.mse_loss(o, t.log()), True),
                            (lambda o, t: functional.poisson_nll_loss(o, 30 + 30 * t), True)):
            options = dict(measure=lambda model, batch: {"loss": variance(model(batch[0]), batch[1])}) if loss is variance else {}
            (packed,), _ = run(lambda: consilium.fit(nn.Linear(1, 1 + len(options)), inputs="marker", outcome="visits", loss=loss, **options),
                               [], **COUNTS)
            self.assertEqual(("scaled outcome" in " ".join(packed["faults"]), packed["corrections"]), (warns, []), loss)


class Stay(nn.Module):
    """A module whose training_step is a function of itself, its inputs and its targets."""

    def __init__(self, step):
        super().__init__()
        self.net, self.loss = line(), step

    def forward(self, x):
        return self.net(x)

    def training_step(self, batch, index):
        return self.loss(self, *batch)


class TrainingStep(unittest.TestCase):
    def pack(self, step, frames=(), **start):
        return run(lambda: consilium.fit(Stay(step), inputs="marker", outcome="visits"), list(frames), **COUNTS, **start)[0]

    def test_a_poisson_loss_gets_counts(self):
        def step(model, x, y):
            return functional.poisson_nll_loss(model(x).flatten(), y)

        packed, update = self.pack(step, [{}])
        model, counts = line(), torch.tensor(VISITS, dtype=torch.float32)
        self.assertEqual((packed["corrections"], packed["faults"]), ([corrections.RAW_OUTCOME, corrections.TRAINING_STEP], []))
        np.testing.assert_allclose(update["values"], gradient(model, step(model, X[:40], counts[:40])), rtol=1e-4)
        self.assertAlmostEqual(update["metrics"]["absolute_error"], (model(X).exp()[:, 0] - counts)[40:].abs().mean().item(), places=4)

        _, earlier = self.pack(step, [{}], inspect=False, corrections=[corrections.TRAINING_STEP])
        model = line()
        np.testing.assert_allclose(earlier["values"], gradient(model, step(model, X[:40], counts[:40] / 30 - 1)), rtol=1e-4)

    def test_a_penalty_may_broadcast(self):
        (packed,) = self.pack(lambda m, x, y: functional.mse_loss(m(x)[:, 0], y) + functional.l1_loss(m.net[0].weight, torch.zeros(1)))
        self.assertEqual(packed["corrections"], [corrections.TRAINING_STEP])

    def test_a_tensor_on_the_host_does_not_rule_the_step_out(self):
        with mock_gpu.present():
            (packed,) = self.pack(lambda m, x, y: (m(x)[:, 0].exp() - y * m(x)[:, 0]).mean() + 0 * (m(x) * torch.ones(2)).sum())
        self.assertEqual(packed["corrections"], [corrections.TRAINING_STEP])
        self.assertIn("scaled outcome", " ".join(packed["faults"]))

    def test_batches_of_one_cannot_broadcast(self):
        model = Stay(lambda m, x, y: (y - m(x)).abs().mean())
        (packed,), *_ = run(lambda: consilium.fit(model, inputs="marker", outcome="visits", micro_batch=1), [], **COUNTS)
        self.assertEqual(packed["corrections"], [corrections.TRAINING_STEP])

    def test_a_step_that_broadcasts_yields_to_the_default_loss(self):
        for step in (lambda m, x, y: functional.mse_loss(m(x), y), lambda m, x, y: (y - m.net(x)).abs().mean(),
                     lambda m, x, y: functional.poisson_nll_loss(m(x), y), lambda m, x, y: (m(x)[:, 0] - y[:, None]).square().mean()):
            (packed,) = self.pack(step)
            self.assertEqual(packed["corrections"], [])
            self.assertRegex({found["name"]: found["text"] for found in packed["findings"]}["training_step"], "because it broadcasts")

    def test_another_step_is_warned_of_if_it_depends_on_the_origin(self):
        def ranking(m, x, y):
            return functional.softplus((m(x).T - m(x)) * (y[:, None] - y).sign()).mean()

        for step, warns in ((lambda m, x, y: functional.l1_loss(m(x), y[:, None]), False), (ranking, False),
                            (lambda m, x, y: functional.mse_loss(m.net(x)[:, 0], y), False),
                            (lambda m, x, y: functional.mse_loss(m.forward(x)[:, 0], y) + 0 * (m(x) * torch.ones(2)).sum(), False),
                            (lambda m, x, y: (m(x)[:, 0].exp() - y * m(x)[:, 0]).mean(), True),
                            (lambda m, x, y: ((m.net(x)[:, 0] - y).abs() / y.abs()).mean(), True)):
            (packed,) = self.pack(step)
            self.assertEqual(("scaled outcome" in " ".join(packed["faults"]), packed["corrections"]), (warns, [corrections.TRAINING_STEP]))


class Warnings(unittest.TestCase):
    def test_a_loss_has_to_suit_the_last_layer(self):
        def pair(*after):
            return nn.Sequential(nn.Linear(1, 2), *after)

        for model, loss, want in ((line(nn.Sigmoid()), nn.BCEWithLogitsLoss(), "a sigmoid, but"),
                                  (line(nn.ReLU()), nn.BCEWithLogitsLoss(), "a ReLU"),
                                  (torch.jit.script(line(nn.Sigmoid())), nn.BCEWithLogitsLoss(), "a sigmoid"),
                                  (pair(nn.Softmax(1)), nn.CrossEntropyLoss(label_smoothing=0.1), "a softmax"),
                                  (pair(nn.Softmax(1)), nn.NLLLoss(), "gets probabilities"), (pair(), nn.NLLLoss(), "gets logits"),
                                  (line(nn.Sigmoid()), None, ""), (line(nn.Sigmoid()), nn.BCELoss(), ""), (pair(nn.Softmax(1)), None, ""),
                                  (pair(nn.LogSoftmax(1)), nn.CrossEntropyLoss(), ""), (pair(nn.LogSoftmax(1)), nn.NLLLoss(), "")):
            faults = faults_of(lambda: consilium.fit(model, inputs="marker", outcome="ill", loss=loss), **TABLE)
            self.assertTrue(want in faults if want else not faults, (model, loss, faults))

        data = TensorDataset(X, Y.float()[:, None])
        self.assertIn("a sigmoid", faults_of(lambda: consilium.fit(
            line(nn.Sigmoid()), data, test=data, step=lambda model, b: 2 * functional.binary_cross_entropy_with_logits(model(b[0]), b[1]))))

    def test_a_model_that_is_random_in_evaluation_is_named(self):
        data = TensorDataset(X, Y.float()[:, None])

        def noisy_step(model, batch):
            return functional.mse_loss(model(batch[0] + torch.randn_like(batch[0])), batch[1])

        forms = {
            "short": lambda model: consilium.fit(model, inputs="marker", outcome="ill"),
            "step": lambda model: consilium.fit(model, data, test=data, step=noisy_step),
            "part": lambda model: consilium.fit(nn.ModuleDict({"net": model}), data, test=data, step=lambda m, b: noisy_step(m["net"], b)),
            "forward": lambda model: consilium.fit(model, data, test=data, step=lambda m, b: noisy_step(m.forward, b)),
            "loop": lambda model: consilium.run(model, lambda *_: 60, lambda m: (60, {"loss": noisy_step(m.eval(), data.tensors).item()})),
        }
        for name, form in forms.items():
            for drop, is_random in ((lambda _, x: functional.dropout(x, 0.1), True), (lambda _, x: nn.Dropout()(x), True),
                                    (lambda net, x: functional.dropout(x, training=net.training), False)):
                self.assertEqual("output is random" in faults_of(lambda: form(Net(drop)), **TABLE), is_random, name)
        self.assertIn("output is random", faults_of(lambda: forms["short"](torch.jit.script(Scripted())), **TABLE))

    def test_an_evaluation_finds_the_model_as_it_was_built(self):
        def evaluate(model):
            self.assertEqual(list(inspect.signature(model.forward).parameters), ["input"])
            self.assertEqual(list(inspect.signature(model[0].forward).parameters), ["input"])
            torch.save(model, io.BytesIO())
            copy.deepcopy(model)(X)
            torch.jit.script(model)(X)
            torch.jit.trace(model.eval(), X)
            loss = model(X).mean().item()
            model.train()
            return 60, {"loss": loss}

        model = line(nn.Dropout())
        self.assertEqual(faults_of(lambda: consilium.run(model, lambda *_: 60, evaluate), **TABLE), "")
        self.assertTrue(all(module.training for module in model.modules()))
        self.assertIsNone(sys.getprofile())

    def test_a_model_that_mixes_patients_is_told_from_such_a_loss(self):
        data = TensorDataset(X, Y.float()[:, None])

        def over_visits(net, x):
            output = net.layer(x.reshape(-1, 4, 4))
            return (output[0] if isinstance(output, tuple) else output).flatten(1)

        def faults(layer, loss, **start):
            model = Net(over_visits)
            model.layer = layer
            return faults_of(lambda: consilium.fit(model, data, test=data, step=lambda m, b: loss(m(b[0]), b[1])), **start)

        def dice(output, target):
            return -(output.sigmoid() * target).sum() / (output.sigmoid() + target).sum()

        torch.manual_seed(1)
        for layer in (lambda first: nn.LSTM(4, 4, batch_first=first), lambda first: nn.Softmax(dim=int(first)),
                      lambda first: nn.TransformerEncoderLayer(4, 1, 8, batch_first=first)):
            self.assertIn("depends on the other patients", faults(layer(False), functional.mse_loss))
            self.assertIn("The loss of a batch", faults(layer(True), dice))
            self.assertEqual(faults(layer(True), functional.mse_loss), "")

    def test_the_outcome_is_no_input(self):
        def program():
            consilium.fit(nn.Linear(3, 1), inputs=["marker", "ill"], outcome="ill")

        self.assertIn("ill is also among the inputs", faults_of(program, **TABLE))

    def test_the_target_is_no_column_of_a_dataset(self):
        ill, size, rare = Y.float()[:, None], X ** 2, (torch.arange(60) < 3).float()[:, None]
        for column, target, warns in ((ill, ill, True), ((0.4 - ill) / 0.3, Y, True), (size + 5, size, True), (size, ill, False),
                                      (torch.ones_like(X), ill, False), (rare, rare, False)):
            data = TensorDataset(torch.cat([X, column], 1), target)
            self.assertEqual("equals the target" in faults_of(lambda: consilium.fit(nn.Linear(2, 1), data, test=data)), warns)

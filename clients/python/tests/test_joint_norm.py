"""BatchNorm with the statistics of all hospitals. The nodes' part is tested in node/trainer."""
import copy, json, unittest
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.nn.functional import cross_entropy
from torch.utils.data import TensorDataset

import consilium
from consilium._data.batches import Examples
from consilium._fit.learner import Learner
from consilium._model import state
from consilium._node import launch
from test_fit import X, Y, run

DATA = TensorDataset(X, Y)


def network():
    torch.manual_seed(0)
    return nn.Sequential(nn.Conv1d(1, 3, 3), nn.BatchNorm1d(3), nn.ReLU(inplace=True), nn.Flatten(), nn.Linear(12, 5),
                         nn.BatchNorm1d(5, affine=False), nn.Tanh(), nn.Linear(5, 3))


def step(model, batch):
    return cross_entropy(model(batch[0]), batch[1])


def gradient(model):
    return torch.cat([value.grad.reshape(-1) for value in model.parameters()])


class Federation:
    """Three hospitals of 10, 20 and 30 examples, each with its own class and its own offset. The weights never move."""

    def __init__(self, step=step):
        torch.manual_seed(1)
        self.y = torch.tensor([0, 1, 2]).repeat_interleave(torch.tensor([10, 20, 30]))
        self.x = torch.randn(60, 1, 6) + self.y[:, None, None]
        self.learners = [self.learner(h, step) for h in range(3)]
        self.averages = np.zeros(4 * 3 + 1 + 4 * 5 + 1, "f4")

        pooled = network()
        cross_entropy(pooled(self.x), self.y).backward()
        self.exact = gradient(pooled)

    def learner(self, hospital, step=step):
        model, rows = network(), self.y == hospital
        examples = Examples(TensorDataset(self.x[rows], self.y[rows]), torch.device("cpu"), torch.float32)
        return Learner(model, state.kinds(model), examples, examples, step)

    def round(self, number):
        """Returns the relative error of the joint gradient."""
        averages, joint = 0, 0
        for learner in self.learners:
            own = self.averages.copy()
            learner.backward_jointly(60, 0, number, own)
            averages, joint = averages + own * len(learner.learn) / 60, joint + gradient(learner.model) * len(learner.learn) / 60
        self.averages = averages
        return float((joint - self.exact).norm() / self.exact.norm())


class Method(unittest.TestCase):
    def test_the_gradient_converges_to_the_pooled_one_also_after_a_restart(self):
        federation = Federation()
        errors = [federation.round(number) for number in range(1, 81)]
        self.assertGreater(errors[0], 0.5)
        self.assertLess(errors[-1], 1e-3)

        federation.learners[2] = federation.learner(2)
        errors = [federation.round(number) for number in range(81, 141)]
        self.assertGreater(errors[0], 0.1)
        self.assertLess(errors[-1], 1e-3)

    def test_a_weighed_loss_changes_only_the_shared_gradient(self):
        def second_round(weighs):
            federation = Federation()
            federation.averages[[12, -1]] = 1  # the evidence by which both layers are joint
            model, examples = network(), federation.learners[2].learn
            learner = Learner(model, state.kinds(model) | {"7.bias": "own"}, examples, examples, step, micro_batch=7)
            factor = [learner.backward_jointly(13, number, number, federation.averages, weighs).factor for number in (1, 2)][-1]
            *shared, own = (value.grad.reshape(-1) for value in model.parameters())
            return factor, np.concatenate([torch.cat(shared) / factor, own, federation.averages])

        (one, plain), (factor, weighed) = map(second_round, (False, True))
        self.assertEqual((one, round(factor, 9)), (1, 30 / 32))  # the hospital's 30 examples, but for a power of two
        np.testing.assert_allclose(weighed, plain, atol=1e-5)

    def test_the_pack_decides_on_the_control(self):
        def error_in_second_round(**start):
            with mock.patch.object(launch, "_frame", start):
                federation = Federation()
                federation.averages[[12, -1]] = 1  # the evidence by which both layers are joint
                federation.round(1)
                for learner in federation.learners:
                    learner.learn._source.data.tensors[0].mul_(2)
                return federation.round(2)

        self.assertEqual(error_in_second_round(), error_in_second_round(norm_control=0.4))
        self.assertNotEqual(error_in_second_round(), error_in_second_round(norm_control=0.15))

    def test_a_layer_begins_as_plain_batch_norm(self):
        federation = Federation()
        learner = federation.learners[1]
        learner.backward(60, 0)
        plain = gradient(learner.model)
        learner.backward_jointly(60, 0, 1, federation.averages)
        np.testing.assert_allclose(gradient(learner.model), plain, atol=1e-5)

    def test_a_hospital_alone_stays_plain(self):
        federation = Federation()
        for number in range(1, 31):
            federation.learners[2].backward_jointly(10, number, number, federation.averages)
        self.assertTrue(federation.averages[12] < 0 and federation.averages[-1] < 0, federation.averages)

    def test_a_variance_beyond_the_range_of_the_sum_is_no_evidence(self):
        federation = Federation()
        for learner in federation.learners:
            learner.model[0].weight.data *= 1e5
        for number in range(1, 6):
            federation.round(number)
        self.assertEqual(federation.averages[12], 0)

    def test_a_restart_finds_the_layers_of_the_first_epoch(self):
        federation = Federation()
        learner = federation.learners[0]
        model, learner.progress.step = learner.model, 50
        model.train = lambda mode=True: nn.Sequential.train(model, mode)[1].train(mode and learner.progress.step < 10)
        learner.backward_jointly(60, 0, 51, federation.averages)
        self.assertTrue(federation.averages[13:].any() and not federation.averages[:13].any())

    def test_a_repeated_round_gives_the_same_answer(self):
        federation = Federation()
        for number in range(1, 6):
            federation.round(number)
        before = federation.averages
        first = federation.round(6), federation.averages.tolist()
        federation.averages = before
        self.assertEqual((federation.round(6), federation.averages.tolist()), first)

    def test_running_statistics_keep_their_pace_until_a_layer_is_joint(self):
        def with_a_second_pass(model, batch):
            loss = step(model, batch)
            model[1].momentum = 0.0
            loss = loss + step(model, batch)
            model[1].momentum = 0.1
            return loss

        for own_step, micro_batch in [(step, 10), (with_a_second_pass, None)]:
            federation = Federation(own_step)
            plain, joint = federation.learner(2, own_step), federation.learner(2, own_step)
            plain.micro_batch = joint.micro_batch = micro_batch
            plain.backward(60, 0)
            joint.backward_jointly(60, 0, 1, federation.averages)
            for name in "running_mean", "running_var":
                np.testing.assert_allclose(getattr(joint.model[1], name), getattr(plain.model[1], name), atol=1e-6)

    def test_joint_running_statistics_move_once_a_round(self):
        federation = Federation()
        federation.averages[12] = 1  # the first layer's evidence
        learner = federation.learners[2]
        learner.micro_batch = 10
        learner.backward_jointly(60, 0, 1, federation.averages)
        mean = learner.model[0](federation.x[federation.y == 2]).mean((0, 2)).detach()
        np.testing.assert_allclose(learner.model[1].running_mean, 0.1 * mean, atol=1e-6)

    def test_a_late_penalty_takes_a_plain_step(self):
        federation = Federation(penalised)
        learner = federation.learners[0]
        learner.backward(60, 0)
        plain = gradient(learner.model)
        learner.backward_jointly(60, 0, 1, federation.averages)
        self.assertTrue(torch.equal(gradient(learner.model), plain) and not federation.averages.any())


def penalised(model, batch):
    x = batch[0].clone().requires_grad_()
    output = model(x)
    return cross_entropy(output, batch[1]) + torch.autograd.grad(output[:, 0].sum(), x, create_graph=True)[0].square().mean()


def adversarial(model, batch):
    x = batch[0].clone().requires_grad_()
    return step(model, (x + 0.1 * torch.autograd.grad(step(model, (x, batch[1])), x)[0].sign(), batch[1]))


class Direct(nn.BatchNorm1d):
    def forward(self, x):
        return torch.batch_norm(x, self.weight, self.bias, self.running_mean, self.running_var, self.training, 0.1, self.eps, False)


class Packing(unittest.TestCase):
    def pack(self, *norms, **arguments):
        model = nn.Sequential(nn.Linear(1, 2), *norms)
        before = copy.deepcopy(model.state_dict())
        (packed,), _ = run(lambda: consilium.fit(model, DATA, test=DATA, **arguments), [])
        self.assertEqual([tensor["name"] for tensor in packed["tensors"]], list(before))
        self.assertEqual(packed["values"].tolist(), torch.cat([value.reshape(-1).float() for value in before.values()]).tolist())
        return packed

    def test_layers_in_training_mode_are_offered_in_place_of_the_warning(self):
        packed = self.pack(nn.BatchNorm1d(2).eval(), nn.Linear(2, 4), nn.BatchNorm1d(np.int64(4), momentum=None), nn.Linear(4, 2))
        json.dumps(packed["joint_norms"])
        self.assertEqual(packed["joint_norms"], dict(channels=[4], otherwise=packed["faults"][0], of_inputs=False))

    def test_only_layers_of_raw_inputs_are_joint_unasked(self):
        class Detached(nn.Linear):
            def forward(self, x):
                return super().forward(x).detach()

        for name, layers, is_unasked in [
                ("first", [nn.BatchNorm1d(1)], True), ("after layers without weights", [nn.Dropout(), nn.Tanh(), nn.BatchNorm1d(1)], True),
                ("frozen", [nn.Linear(1, 1).requires_grad_(False), nn.BatchNorm1d(1)], False),
                ("detached", [Detached(1, 1), nn.BatchNorm1d(1)], False),
                ("beside a hidden one", [nn.BatchNorm1d(1), nn.Linear(1, 1), nn.BatchNorm1d(1)], False),
                ("without statistics", [nn.BatchNorm1d(1, track_running_stats=False)], False)]:
            model = nn.Sequential(*layers, nn.Linear(1, 2))
            before = copy.deepcopy(model.state_dict())
            (packed,), _ = run(lambda: consilium.fit(model, DATA, test=DATA), [])
            self.assertEqual((not packed["needs_norm"], (packed["joint_norms"] or {}).get("of_inputs", False)), (is_unasked,) * 2, name)
            self.assertTrue(all(torch.equal(value.cpu(), before[key]) for key, value in model.state_dict().items()), name)

    def test_what_cannot_be_joint_keeps_its_warning(self):
        for norm, arguments in [(nn.BatchNorm1d(2), dict(norm="local")), (nn.BatchNorm1d(2), dict(step=penalised)),
                                (nn.BatchNorm1d(2), dict(step=adversarial)), (nn.BatchNorm1d(2), dict(own=["0.*"])),
                                (nn.BatchNorm1d(2, track_running_stats=False), {}), (Direct(2), {})]:
            packed = self.pack(norm, **arguments)
            self.assertIsNone(packed["joint_norms"], arguments)
            self.assertRegex(packed["faults"][0], "^The model has BatchNorm")
            self.assertEqual(packed["local_norm"], "norm" in arguments)

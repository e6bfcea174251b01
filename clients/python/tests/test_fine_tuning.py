"""What programs that fine-tune a pretrained model need of consilium.fit."""
import json, pathlib, random, tempfile, unittest

import numpy as np
import torch
from torch import nn
from torch.multiprocessing.reductions import StorageWeakRef
from torch.nn import functional

import consilium
from consilium._node import frozen as model_frozen
from test_fit import TABLE, X, Y, gradient, line, run
from test_habits import DATA, faults, squared_error


def pretrained():
    torch.manual_seed(1)
    model = nn.Sequential(nn.Sequential(nn.Linear(1, 4), nn.BatchNorm1d(4)), nn.Linear(4, 1))
    model[0].requires_grad_(False).eval()
    return model


class FrozenTensors(unittest.TestCase):
    def test_a_local_body_stays_with_its_statistics_and_is_checked_by_load(self):
        (packed, update), _ = run(lambda: consilium.fit(pretrained(), DATA, test=DATA), local_frozen=True)
        self.assertEqual(([t["name"] for t in packed["tensors"]], len(update["values"])), (["1.weight", "1.bias"], 5))

        header = json.dumps({"__metadata__": {"lacks_frozen": json.dumps(packed["frozen_hashes"])},
                             "1.weight": dict(dtype="F32", shape=[1, 4], data_offsets=[0, 16]),
                             "1.bias": dict(dtype="F32", shape=[1], data_offsets=[16, 20])}).encode()
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header + np.ones(5, "<f4").tobytes())
            model = consilium.load(pretrained().requires_grad_(True), folder)
            self.assertEqual(model[1].bias.item(), 1)

            model[0][1].running_mean += 1
            self.assertRaisesRegex(ValueError, "0.1.running_mean is not the one", consilium.load, model, folder)

    def test_a_change_to_one_value_is_found_by_a_later_full_comparison(self):
        for values in np.zeros((300, 200), "f4"), np.zeros((200, 300), "f4").T, torch.zeros(200, 300).T:
            values[0, 0] = np.nan
            frozen = model_frozen.Frozen(values, hashed=False)
            self.assertTrue(frozen.equals(values))
            np.asarray(values)[0, 1] = 1  # PyTorch does not count this write
            self.assertEqual([frozen.equals(values) for _ in range(3)], [True, True, False])
            self.assertFalse(frozen.equals(values + 1))

    def test_a_write_to_one_value_of_a_tensor_is_found_at_once(self):
        for hashed in False, True:
            values = torch.zeros(300, 200)
            frozen = model_frozen.Frozen(values, hashed)
            values[0, 1] = 0
            self.assertTrue(all(frozen.equals(values) for _ in range(5)))
            values[0, 1] = 1
            self.assertFalse(frozen.equals(values))


class Arguments(unittest.TestCase):
    def test_standardise_scales_inputs_by_the_pooled_figures(self):
        for sd, unit in (0.25, 0.25), (0, 1):
            model = line()
            want = gradient(model, functional.binary_cross_entropy_with_logits(model((X[:40] - 0.5) / unit), Y[:40, None].float()))
            (packed, update), _ = run(lambda: consilium.fit(line(), inputs="marker", outcome="ill", standardise=True),
                                      pooled={"marker": dict(count=99, mean=0.5, sd=sd)}, **TABLE)
            self.assertEqual(packed["standardised"], ["marker"])
            np.testing.assert_allclose(update["values"][:2], want, atol=1e-6)

    def test_rates_reach_the_node_and_the_hospitals_own_tensors(self):
        (packed, update), _ = run(lambda: consilium.fit(line(), DATA, test=DATA, own=["*.bias"], rates={"*": 0.5, "0.bias": 0.01}))
        self.assertEqual(packed["rates"], {"0.weight": 0.5, "0.bias": 0.01})
        self.assertAlmostEqual(abs(update["values"][1] + 1.5), 0.1 * 0.01, 5)

        self.assertRaisesRegex(ValueError, "no tensor is named", faults, line(), rates={"body.*": 0.1})
        self.assertRaisesRegex(ValueError, "must be above 0", faults, line(), rates={"*": 0})
        with self.assertRaisesRegex(SystemExit, "upgrade the node"):
            run(lambda: consilium.fit(line(), DATA, rates={"*": 0.5}), takes_options=False)

    def test_statistics_freeze_after_a_quarter_of_the_rounds(self):
        def program():
            consilium.fit(line(nn.BatchNorm1d(1)), DATA, test=DATA, norm="freeze")

        (packed, early, late), _ = run(program, [{"round": 2}, {"round": 3}], planned=8)
        model = line(nn.BatchNorm1d(1)).eval()
        self.assertEqual((packed["faults"], early["values"][-1], list(late["values"][4:])), ([], 1, [0, 1, 0]))
        np.testing.assert_allclose(late["values"][:4], gradient(model, squared_error(model, DATA[:])), rtol=1e-5)
        self.assertTrue(packed["freezes_norm"])
        self.assertIn("has BatchNorm", faults(line(nn.BatchNorm1d(1))))


class Tuned(nn.Module):
    def __init__(self):
        super().__init__()
        self.stem, self.body, self.head = nn.Linear(1, 1), nn.Linear(1, 4), nn.Linear(4, 1)
        self.losses, self.activations = [], []

    def training_step(self, batch):
        hidden = self.body(self.stem(batch[0])).tanh()
        self.activations.append(StorageWeakRef(getattr(hidden, "untyped_storage", hidden.storage)()))
        self.losses.append((self.head(hidden)[:, 0] - batch[1]).square().mean())
        return self.losses[-1]

    def validation_step(self, batch):
        raise AssertionError

    def configure_optimizers(self):
        groups = [{"params": self.body.parameters(), "lr": 1e-5}, {"params": self.head.parameters()}]
        return [torch.optim.AdamW(groups, 1e-3, weight_decay=0.05)], []


class Modules(unittest.TestCase):
    def test_the_author_learns_what_is_ignored(self):
        optimiser, validation = faults(Tuned()).split("|")
        self.assertRegex(optimiser, "^note: configure_optimizers is ignored.*pass consilium.fit epochs=")
        self.assertRegex(validation, "^note: validation_step is ignored")

    def test_an_evaluation_frees_the_activations_behind_a_kept_loss(self):
        model = Tuned()
        run(lambda: consilium.fit(model, DATA, test=DATA), [{"train": False}] * 2, inspect=False, own_loss=True)
        self.assertEqual([reference.expired() for reference in model.activations], [True, True])


class SoundPrograms(unittest.TestCase):
    def assert_sound(self, model, data, **options):
        """The program draws no finding, and its fingerprints repeat."""
        (packed, first, second), _ = run(lambda: consilium.fit(model, data, test=data, **options), [{"fingerprints": 99}] * 2)
        self.assertEqual((packed["faults"], len(first["values"])), ([], 4 * len(data)))
        np.testing.assert_array_equal(first["values"], second["values"])

    def test_deep_supervision_with_dropout(self):
        class Net(nn.Sequential):
            def forward(self, x):
                return {"main": super().forward(x), "side": self[0](x)} if self.training else super().forward(x)

        self.assert_sound(Net(nn.Linear(1, 4), nn.Dropout(), nn.Linear(4, 1)), DATA, measure=lambda m, b: {"loss": squared_error(m, b)},
                          step=lambda m, b: sum(output.square().mean() for output in m(b[0]).values()))

    def test_one_bag_at_a_time(self):
        bags = [(X[:2 + i], Y[i].float()) for i in range(20)]
        for collate in None, lambda items: items[0]:
            def step(model, batch):
                return (model(batch[0]).max() - batch[1]).square().mean()

            self.assert_sound(line(), bags, step=step, measure=lambda m, b: {"loss": step(m, b)}, collate=collate, micro_batch=1)

    def test_augmentation_with_generators_of_its_own(self):
        outer = random.Random()

        class Noisy(list):
            def __init__(self):
                super().__init__(range(20))
                self.numpy, self.transforms = np.random.default_rng(), [{"generator": torch.Generator()}]

            def __getitem__(self, i):
                return X[i] + self.numpy.normal() + outer.random() + torch.rand(1, **self.transforms[0]), Y[i].float()

        self.assert_sound(line(), Noisy())

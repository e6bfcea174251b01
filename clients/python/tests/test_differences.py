"""The findings for which the node refuses a script, and the right scripts that resemble them."""
import random, unittest

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import Dataset, Subset

import consilium
from consilium._checks import lengths
from test_fit import X, Y, gradient, line, run
from test_scripts import DATA, SGD, script


def names(packed):
    return [finding["name"] for finding in packed["findings"] if finding["kind"] == "differs"]


class Patches(Dataset):
    def __init__(self, length, choose):
        self.length, self.choose = length, choose

    def __len__(self):
        return self.length

    def __getitem__(self, index):
        patient = self.choose(index)
        return X[patient] + 0.01 * torch.randn(1), Y[patient]


class Counted(Patches):
    def __len__(self):
        return 5 * len(X)


class Lengths(unittest.TestCase):
    def test_a_stated_length_needs_an_index_that_chooses_the_patient(self):
        own = np.random.default_rng()
        drawn = Patches(400, lambda index: random.randrange(60))
        for data, want in [(drawn, "ignores its index"), (Subset(drawn, range(300)), "ignores its index"), (drawn + DATA, "ignores its index"),
                           (Patches(400, lambda index: own.integers(60)), "ignores its index"),
                           (Patches(400, lambda index: index % 60), "repeats its examples")]:
            self.assertIn(want, "".join(found.text for found in lengths.find_faults(data)))
        for data in (DATA, list(DATA), Patches(300, lambda index: index // 5), Patches(300, lambda index: index % 60),
                     Patches(119, lambda index: index // 2 + 0 * (index % 2)), Counted(0, drawn.choose)):
            self.assertEqual(lengths.find_faults(data), [])

    def test_the_node_learns_of_it(self):
        (packed,), _ = run(lambda: consilium.fit(line(), Patches(40, lambda index: random.randrange(60)), test=DATA, accept="rows"), [])
        self.assertEqual((names(packed), packed["accept"]), (["rows"], ["rows"]))
        self.assertEqual([period for _, period in lengths.periods(Patches(300, lambda index: index % 60))], [60])


class Models(unittest.TestCase):
    def test_batch_norm_needs_a_choice(self):
        for norm, layer, want in [(None, nn.BatchNorm1d(1), []), ("local", nn.BatchNorm1d(1, track_running_stats=False), []),
                                  ("eval", nn.BatchNorm1d(1, track_running_stats=False), ["norm", "batch"])]:
            (packed,), _ = run(lambda: consilium.fit(line(layer), DATA, test=DATA, norm=norm), [])
            self.assertEqual((packed["needs_norm"], names(packed)), (norm is None, want))

    def test_eval_is_exact(self):
        def pretrained():
            model = line(nn.BatchNorm1d(1))
            model[1].running_mean += 0.7
            return model

        reference = pretrained().eval()
        want = gradient(reference, functional.binary_cross_entropy_with_logits(reference(X)[:, 0], Y.float()))
        for is_training in True, False:
            (packed, update), _ = run(lambda: consilium.fit(pretrained().train(is_training), DATA, test=DATA, norm="eval"))
            self.assertEqual((packed["needs_norm"], names(packed), packed["joint_norms"]), (False, [], None))
            self.assertNotEqual(packed["per_patient"], "statistics")
            np.testing.assert_allclose(update["values"][:6], [*want, 0.7, 1], 1e-4)

    def test_a_buffer_shaped_like_the_batch_is_refused_by_name(self):
        class Keeps(nn.Module):
            def __init__(self, first):
                super().__init__()
                self.register_buffer("last", first)

            def forward(self, x):
                self.last = x.detach()
                return x

        for first in torch.zeros(1), torch.zeros(0), None:
            with self.assertRaisesRegex(SystemExit, "the buffer 1.last, whose shape changes.*persistent=False"):
                run(lambda: consilium.fit(line(Keeps(first)), DATA, test=DATA), [])

    def test_an_unused_optimiser_differs_and_an_unused_scheduler_may_not(self):
        for arguments, want in ("", ["optimiser"]), (", optimizer=optimizer", []):
            (packed,), _ = script(f"{SGD}idle = lr_scheduler.StepLR(optimizer, 1)\nconsilium.fit(model, loader, epochs=1{arguments})")
            self.assertEqual(names(packed), want)

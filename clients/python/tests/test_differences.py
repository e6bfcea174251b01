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


class Lengths(unittest.TestCase):
    def test_a_stated_length_needs_an_index_that_chooses_the_patient(self):
        own = np.random.default_rng()
        drawn = Patches(400, lambda index: random.randrange(60))
        for data, want in [(drawn, "ignores its index"), (Subset(drawn, range(300)), "ignores its index"), (drawn + DATA, "ignores its index"),
                           (Patches(400, lambda index: own.integers(60)), "ignores its index"),
                           (Patches(400, lambda index: index % 60), "repeats its examples")]:
            self.assertIn(want, "".join(found.text for found in lengths.find_faults(data)))
        for data in (DATA, list(DATA), Patches(300, lambda index: index // 5), Patches(300, lambda index: index % 60),
                     Patches(119, lambda index: index // 2 + 0 * (index % 2))):
            self.assertEqual(lengths.find_faults(data), [])

    def test_the_node_learns_of_it(self):
        (packed,), _ = run(lambda: consilium.fit(line(), Patches(40, lambda index: random.randrange(60)), test=DATA, accept="rows"), [])
        self.assertEqual((names(packed), packed["accept"]), (["rows"], ["rows"]))
        self.assertEqual(lengths.periods(Patches(300, lambda index: index % 60)), [("Patches", 300, 60)])

    def test_a_length_that_only_mentions_a_count_is_stated(self):
        for length in lambda self: self.size, lambda self: self.size or len(X), lambda self: 400 if self.size else len(X):
            data = type("Sized", (Patches,), dict(size=400, __len__=length))(0, lambda index: index % 60)
            self.assertIn("repeats its examples", lengths.find_faults(data)[0].text)
        for length in lambda self: len(X) + 70, lambda self: X.size(0) + 70, lambda self: X.shape[0] + 70:
            self.assertEqual(lengths.find_faults(type("Sized", (Patches,), dict(__len__=length))(0, lambda index: index % 60)), [])


class Made(Dataset):
    def __init__(self, make, repeats=1):
        self.make, self.repeats = make, repeats

    def __len__(self):
        return self.repeats * len(X)

    def __getitem__(self, index):
        return self.make(index)


def cyclic(among, index):
    return among[index % len(among)]


class Balancing(unittest.TestCase):
    def test_a_dataset_that_balances_its_classes_is_refused(self):
        members, own = [(Y == label).nonzero()[:, 0].tolist() for label in (0, 1)], np.random.default_rng()
        for name, choose in {
            "class, then member": lambda index: random.choice(random.choice(members)),
            "own generator": lambda index: own.choice(members[own.integers(2)]),
            "by weights": lambda index: int(torch.multinomial(1 / Y.bincount()[Y], 1)),
            "class, then index": lambda index: cyclic(random.choice(members), index),
            "class, then a plain index": lambda index: cyclic(random.choice(members), int(index)),
            "classes in turn": lambda index: random.choice(members[index % 2]),
            "classes in halves": lambda index: random.choice(members[index < 30]),
            "without any draw": lambda index: cyclic(members[index % 2], index // 2),
            "sometimes an event": lambda index: random.choice(members[1]) if random.random() < 0.3 else index,
        }.items():
            for form in (lambda i: (X[i], Y[i]), lambda i: dict(label=int(Y[i]), image=X[i] + torch.randn(3, 3)),
                         lambda i: (X[i].numpy(), np.eye(2)[Y[i]])):
                data = Made(lambda index: form(choose(index)))
                for whole in data, Subset(data, range(50)), DATA + data:
                    self.assertEqual(lengths.find_faults(whole), [lengths.BALANCES % "Made"], name)

        unlabelled = Made(lambda index: X[cyclic(random.choice(members), index)])
        self.assertEqual(lengths.find_faults(unlabelled), [lengths.BALANCES % "Made"])

    def test_it_shows_where_the_classes_happen_to_be_equal(self):
        def make(index):
            label = random.randrange(2)
            return X[30 * label + index % 30], label

        self.assertEqual(lengths.find_faults(Made(make)), [lengths.BALANCES % "Made"])

    def test_augmentations_may_change_the_target(self):
        images = torch.rand(60, 6, 6, generator=torch.Generator().manual_seed(0))

        def mixup(index):
            other, part = random.randrange(60), random.choice([1, random.random()])
            return images[index].lerp(images[other], 1 - part), Y[index], Y[other], part

        def rotation(index):
            turns = random.randrange(4)
            return images[index].rot90(turns) + torch.randn(6, 6), turns

        def pair(index):
            is_same = random.random() < 0.5
            return images[index], images[random.choice(((Y == Y[index]) == is_same).nonzero()[:, 0])], is_same

        def crop(index):  # most are blank
            patch = functional.pad(images[index], (0, 12))[:, random.randrange(16):][:, :3]
            return patch + 0.01 * torch.randn(6, 3), bool((patch > 0.9).any())

        def flipped_mask(index):
            image = images[index].flip(random.randrange(2))
            return image, image > 0.5

        for make in (mixup, rotation, pair, crop, flipped_mask, lambda i: (X[i], Y[i] ^ (random.random() < 0.3)),
                     lambda i: (Y[i] + torch.randn(2), Y[i]), lambda i: (X[i], X[i] + torch.randn(1)), lambda i: (X[i].sign(), Y[i])):
            for data in Made(make), Made(lambda index: make(index % 60), 5), Made(lambda index: make(index // 5), 5):
                self.assertEqual(lengths.find_faults(data), [], make.__name__)

    def test_the_node_learns_of_it_also_for_test_examples(self):
        balanced = Made(lambda index: DATA[random.choice((Y == index % 2).nonzero()[:, 0])])
        for data, test in (balanced, DATA), (DATA, balanced):
            self.assertEqual(names(run(lambda: consilium.fit(line(), data, test=test), [])[0][0]), ["rows"])

    def test_drawn_examples_without_classes_train_but_not_privately(self):
        def packed(choose):
            data = Made(lambda index: (X[(i := choose(index))], X[i] / 2))
            return run(lambda: consilium.fit(line(), data, test=data), [], per_example=True)[0][0]

        drawn, indexed = packed(lambda _: random.randrange(60)), packed(lambda index: index)
        self.assertEqual((names(drawn), drawn["per_patient"], indexed["per_patient"]), ([], "drawn examples", "yes"))
        self.assertIn("ignores its index", "".join(drawn["faults"]))

        stated = type("Stated", (Made,), dict(__len__=lambda self: 100))(lambda _: X[random.randrange(60)])
        self.assertEqual(lengths.find_faults(stated), [lengths.FIXED_LENGTH % "Stated ignores its index"])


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

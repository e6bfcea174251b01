"""consilium.counts and a script's WeightedRandomSampler. The search over scripts in node/trainer compares whole trainings."""
import unittest
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset, WeightedRandomSampler

import consilium
from consilium._data.sampler import Sampler
from consilium._node import transformers
from test_fit import X, Y, run


class Noting(TensorDataset):
    """Notes the examples that are read, and fails on the damaged ones."""
    damaged = ()

    def __getitem__(self, index):
        if index in self.damaged:
            raise OSError("damaged")
        self.read.append(index)
        return super().__getitem__(index)


def fit(weights, rounds=(), y=Y, damaged=(), loss=None, **start):
    """Returns the frames, and the examples that were read."""
    data = Noting(X[:len(y)], y)
    data.read, data.damaged = [], damaged
    loader = DataLoader(data, 16, sampler=WeightedRandomSampler(weights, len(y)))
    frames, _ = run(lambda: consilium.fit(nn.Linear(1, 2), loader, loss or nn.CrossEntropyLoss(), epochs=1), rounds, takes_loop=True, **start)
    return frames, data.read


class Draws(unittest.TestCase):
    def test_a_draw_has_ten_distinct_examples_and_no_bias(self):
        weights = np.array([0, 0, 40, 40, *[1] * 20], float)
        draws = [Sampler(weights, 24).draw(10, seed) for seed in range(1000)]
        self.assertGreaterEqual(min(len(set(draw)) for draw in draws), 10)
        shares = np.mean([np.bincount(draw, minlength=24) / len(draw) for draw in draws], 0)
        np.testing.assert_allclose(shares, weights / weights.sum(), rtol=0.15)

    def test_ten_equal_examples_suffice_and_nine_do_not(self):
        self.assertEqual(sorted(Sampler(np.full(10, 0.1), 10).draw(10, 0)), list(range(10)))
        for weights in [1] * 9 + [0] * 50, [1] * 9 + [1e-9] * 50:
            self.assertRaisesRegex(SystemExit, "fewer than 10.*consilium.counts", Sampler(np.array(weights, float), 59).draw, 10, 0)

    def test_unreadable_examples_are_not_among_the_ten(self):
        weights, options = [100] * 12 + [1] * 48, dict(damaged=range(4, 12), inspect=False)
        before = len(fit(weights, **options)[1])  # for the digest of the split
        _, read = fit(weights, [dict(evaluate=False)], **options)
        self.assertGreaterEqual(len(set(read[before:])), 10)

    def test_an_epoch_follows_num_samples(self):
        for draws, passes in (65, 1), (130, 2), (32, 0.5), (50, 0), (1000, 0):
            self.assertEqual(Sampler(np.ones(65), draws).describe(), dict(draws=draws, passes=passes))

    def test_a_denominator_with_a_factor_of_the_hospitals_own_is_blurred(self):
        def denominators(loss):
            frames, _ = fit(1.0 + 5 * Y, [dict(seed=seed, evaluate=False) for seed in range(20)], loss=loss, inspect=False)
            return np.array([frame["denominator"] for frame in frames[1:]]) / float((1.0 + 5 * Y).mean())

        np.testing.assert_allclose(denominators(None), 1, rtol=1e-6)  # a full batch reports the plain total
        blurred = denominators(nn.CrossEntropyLoss(torch.full((2,), 3.0))) / 3
        self.assertLess(abs(blurred.mean() - 1), 0.1)
        self.assertGreater(blurred.std(), 0.05)


class OwnCounts(unittest.TestCase):
    def compare(self, weigh, first, second):
        """Whether two hospitals with these labels describe one thing differently, as the node would find."""
        with mock.patch.object(transformers, "IS_WATCHED", True):
            one, other = ({entry["place"]: entry["digest"] for entry in fit(weigh(y), y=y, inspect=False)[0][0]["fitted"]}
                          for y in (first, second))
        return any(one[place] != other[place] for place in one.keys() & other.keys())

    def test_hospitals_are_compared_by_class(self):
        rare = (torch.arange(60) % 10 == 0).long()
        self.assertTrue(self.compare(lambda y: y.bincount().rsqrt()[y], Y, rare))
        self.assertTrue(self.compare(lambda y: (1.0 + 5 * y) / (1.0 + 5 * y).sum(), Y, rare))
        self.assertFalse(self.compare(lambda y: 1.0 + 5 * y, Y, 0 * Y))
        self.assertFalse(self.compare(lambda y: 1.0 + 5 * (X[:, 0] > 0), rare, 1 - rare))

    def test_inverse_counts_show_at_one_hospital(self):
        for weights, names in ((1 / Y.bincount())[Y], ["rows"]), (1.0 + 5 * Y, []):
            findings = fit(weights)[0][0]["findings"]
            self.assertEqual([finding["name"] for finding in findings if finding["kind"] == "differs"], names)


class Counts(unittest.TestCase):
    def counts(self, labels, classes=3, **start):
        found = []
        run(lambda: found.append(consilium.counts(labels, classes)), [], pools_scalers=True, **start)
        return found[0]

    def test_stand_ins_are_unequal_and_the_same_at_all_hospitals(self):
        np.testing.assert_equal(self.counts([0, 1, 1]), self.counts(torch.tensor([[2.0], [np.nan], [-100]])))
        self.assertEqual(len(set(self.counts([0]))), 3)

    def test_the_joint_counts_can_weight_a_loss(self):
        counts = self.counts(Y, scalers=[[dict(count=300, mean=mean, variance=0) for mean in (2 / 3, 1 / 3, 0)]])
        self.assertEqual(counts.tolist(), [200, 100, 1])
        self.assertEqual(torch.tensor(counts.mean() / counts).dtype, torch.float32)

    def test_other_labels_are_refused(self):
        for labels in [0, 3], [0.5], ["cat"], np.eye(3):
            self.assertRaisesRegex(SystemExit, "^consilium.counts", self.counts, labels)

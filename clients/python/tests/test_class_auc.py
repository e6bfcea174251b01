"""What consilium.fit tells the node with class_auc=True."""
import unittest

import numpy as np
import torch
from torch import nn
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from test_fit import TABLE, X, line, run

setUpModule = mock_gpu.hide_real_one

GRADE = torch.arange(60) % 3


class ClassAUC(unittest.TestCase):
    def test_each_class_is_an_outcome_and_there_is_no_matrix(self):
        model, known = nn.Linear(1, 3), torch.arange(60) >= 6
        data = TensorDataset(X, torch.where(known, GRADE, -100))
        (packed, update), _ = run(lambda: consilium.fit(model, data, test=data, class_auc=True), [{"train": False}])
        self.assertEqual(packed["metrics"], ["loss", "accuracy", "auc_1", "auc_2", "auc_3"])
        self.assertEqual((packed["scored"], packed["confusion"], packed["class_auc"]), (True, 0, True))

        scores, labels = update["values"].reshape(2, 3, 54)
        np.testing.assert_allclose(scores, model(X[known]).softmax(1).detach().T, rtol=1e-5)
        np.testing.assert_array_equal(labels, GRADE[known].numpy() == np.arange(3)[:, None])

    def test_two_classes_keep_their_one_auc(self):
        frames, _ = run(lambda: consilium.fit(line(), inputs="marker", outcome="ill", class_auc=True), [], **TABLE)
        self.assertEqual(frames[0]["metrics"], ["loss", "accuracy", "auc"])

    def test_it_is_refused_where_it_cannot_work(self):
        data = TensorDataset(X, GRADE)
        for program, reason in (
                (lambda: consilium.fit(line(), inputs="marker", outcome="size", class_auc=True), "2 to 10 classes"),
                (lambda: consilium.fit(nn.Linear(1, 11), data, test=data, class_auc=True), "2 to 10 classes"),
                (lambda: consilium.fit(nn.Linear(1, 3), data, test=data, measure=lambda model, batch: {}, class_auc=True), "short form"),
                (lambda: consilium.fit(line(), data, test=data, step=lambda model, batch: model(batch[0]).mean(), class_auc=True), "short form")):
            with self.assertRaisesRegex(SystemExit, reason):
                run(program, [], **TABLE)

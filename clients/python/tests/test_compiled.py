"""Programs with torch.compile."""
import unittest

import numpy as np
import torch
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium
from test_dpsgd import WEIGHTS, X, Y, network
from test_fit import run


def weighted(model, batch):
    return functional.cross_entropy(model(batch[0]), batch[1], WEIGHTS.to(batch[0].device))


def study(step, rounds=({},)):
    torch.compiler.reset()
    return run(lambda: consilium.fit(network(), TensorDataset(X, Y), test=TensorDataset(X, Y), step=step, micro_batch=20), rounds)[0]


@unittest.skipIf(torch.__version__ < "2.6", "it cannot suspend the compiler")
class Compiled(unittest.TestCase):
    def test_class_weights_keep_their_denominator(self):
        (_, want), (packed, got) = study(weighted), study(torch.compile(weighted, backend="aot_eager"))
        self.assertEqual((packed["faults"], got["denominator"], got["denominators"]), ([], want["denominator"], want["denominators"]))
        np.testing.assert_allclose(got["values"], want["values"], atol=1e-6)

    def test_a_denominator_that_stays_hidden_is_refused(self):
        (packed,) = study(torch.compile(lambda model, batch: weighted(model, batch).mean(), backend="aot_eager"), [])
        self.assertEqual([finding["kind"] for finding in packed["findings"] if "torch.compile hides" in finding["text"]], ["differs"])

        with self.assertRaisesRegex(SystemExit, "leave out fullgraph=True"):
            study(torch.compile(weighted, backend="aot_eager", fullgraph=True))

    def test_only_the_training_generates_kernels(self):
        graphs = []

        def backend(graph, inputs):
            graphs.append(graph)
            return graph.forward

        for rounds, compiles in ([], False), ([{}], True):
            study(torch.compile(weighted, backend=backend), rounds)
            self.assertEqual(bool(graphs), compiles)

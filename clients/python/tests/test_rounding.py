"""A batch and its parts round differently on a GPU. No check may take that for a fault, nor miss a fault beside it."""
import unittest
from unittest import mock

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from consilium._checks import rounding
from test_differences import names
from test_fit import X, Y, run


def rounded(x, size):
    """With an error of that size in float32. It depends on the number of examples, as the choice of a kernel does."""
    errors = torch.randn(x.shape[1:], generator=torch.Generator().manual_seed(len(x))).to(x)
    return x + size * torch.finfo(x.dtype).eps / 2**-23 * errors


class Deep(nn.Module):
    """Its ReLUs are all near their kink, so rounding changes the gradient far more than the output."""

    def __init__(self, has_float64=True):
        super().__init__()
        self.body, self.head, self.has_float64 = nn.Linear(1, 16), nn.Linear(16, 2), has_float64
        for value in self.body.parameters():
            value.data *= 1e-5

    def forward(self, x):
        hidden = self.body(x.float())
        if hidden.dtype == torch.float64 and not self.has_float64:
            raise RuntimeError("the kernel is not implemented for 'Double'")
        return self.head(rounded(hidden, 1e-5).relu()) + x


def weighted(model, batch):
    return functional.cross_entropy(model(batch[0]).to(torch.float32), batch[1], torch.tensor([1.0, 3.0]))


def dice(model, batch):
    p = model(batch[0])[:, 0].sigmoid()
    return 1 - 2 * (p * batch[1]).sum() / (p.sum() + batch[1].sum())


def pack(make, **arguments):
    data = TensorDataset(X, Y)
    return run(lambda: consilium.fit(make(), data, test=data, **arguments), [])[0][0]


class Rounding(unittest.TestCase):
    def test_a_mean_passes_and_another_loss_does_not(self):
        others = dice, lambda model, batch: weighted(model, batch) + model(batch[0]).square().mean()
        for has_float64 in True, False:
            self.assertEqual(pack(lambda: Deep(has_float64), step=weighted)["faults"], [])
            for step in others:
                self.assertEqual(names(pack(lambda: Deep(has_float64), step=step)), ["loss"])

    def test_a_difference_that_nothing_explains_is_refused(self):
        self.assertEqual(names(pack(lambda: Deep(False), step=lambda model, batch: weighted(model.forward, batch))), ["loss"])

    def test_a_metric_and_a_buffer_may_count_what_crosses_a_threshold(self):
        class Counting(nn.Linear):
            def __init__(self):
                super().__init__(1, 2)
                self.register_buffer("active", torch.zeros(()))

            def forward(self, x):
                self.crossed = (rounded(x.repeat(1, 16) * 1e-6, 1e-5) > 0).to(x.dtype).mean()
                if self.training:
                    self.active = self.active.lerp(self.crossed, 0.1)
                return super().forward(x)

        def measure(model, batch):
            return dict(size=model(batch[0]).abs().mean(), crossed=model.crossed)

        self.assertEqual(pack(Counting, step=weighted, measure=measure)["faults"], [])
        with mock.patch.object(rounding, "MAX_WIDENED", 0):
            self.assertEqual(names(pack(Counting, step=weighted, measure=measure)), ["metric", "buffers"])

    def test_the_model_is_left_as_it_was(self):
        model = nn.Sequential(nn.Linear(1, 2), nn.BatchNorm1d(2))
        before = {name: value.clone() for name, value in model.state_dict().items()}

        def trial():
            model.table = model(X)
            model.table.sum().backward()
            return model.table.dtype

        self.assertEqual(rounding.in_float64(model, trial), torch.float64)
        del before["1.num_batches_tracked"]  # which state.unchanged restores
        torch.testing.assert_close({name: model.state_dict()[name] for name in before}, before, rtol=0, atol=0)
        self.assertEqual((hasattr(model, "table"), model[0].weight.grad), (False, None))


class OperandsOnTheHost(unittest.TestCase):
    def test_moving_them_is_no_state_of_the_step(self):
        with mock_gpu.present():
            self.assertEqual(names(pack(lambda: nn.Linear(1, 2), step=lambda model, batch: (model(batch[0]) * torch.rand(1)).mean())), [])

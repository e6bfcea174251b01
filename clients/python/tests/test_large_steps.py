"""What a GPU would wait for, counted without one: loading, copies to the host, and the passes of a private step."""
import itertools, math, random, threading, unittest, warnings
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from consilium._data.batches import Examples
from consilium._data.parcels import Parcel
from consilium._data.sampler import Sampler
from consilium._fit import dpsgd
from consilium._fit.learner import Learner
from consilium._model import state
from consilium._node import seeds
from consilium._node.start import Start
from test_dpsgd import X, Y, network
from test_fit import run

CPU = torch.device("cpu")


class Made(torch.utils.data.Dataset):
    def __init__(self, make):
        self.make = make

    def __len__(self):
        return 12

    def __getitem__(self, index):
        return self.make(index)


def batches(make, workers, size=None, collate=None):
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "This DataLoader will create")  # more workers than cores
        yield from Examples(Made(make), CPU, torch.float32, collate, workers).batches(range(12), 7, size)


def draws():
    return [random.random(), np.random.random(), float(torch.rand(()))]


class Marked(torch.Tensor):
    pass


class Workers(unittest.TestCase):
    def test_all_load_each_batch(self):
        found = [set(batch.data.tolist()) for batch in batches(lambda _: torch.utils.data.get_worker_info().id, 3, size=6)]
        self.assertEqual(found, [{0, 1, 2}] * 2)

    def test_they_change_no_example_and_no_random_number(self):
        def make(index):
            if index in (4, 5):  # all of one piece
                raise OSError("no such scan")
            return torch.tensor([index, *draws()])

        def load(workers):
            found = batches(make, workers, 4, lambda items: (torch.stack(items).tolist(), draws()))
            return [(batch.indices, batch.data, list(batch.failures), draws()) for batch in found]

        with mock.patch("sys.stderr"):
            self.assertEqual(load(2), load(0))

    def test_an_example_that_cannot_be_pickled_reaches_collate(self):
        (batch,) = batches(lambda index: (index, threading.Lock()), 2, collate=lambda items: [index for index, _ in items])
        self.assertEqual(batch.data, list(range(12)))

    def test_a_parcel_keeps_types_and_takes_only_the_values_of_a_view(self):
        table, marked = torch.randn(10_000, 3), torch.ones(2).as_subclass(Marked)
        marked.spacing = 0.5
        tensors = [table[5], table[:4, 1], table[6].bfloat16(), table[7, 0], table[:0], table[8] > 0, torch.arange(3), marked]
        parcel = Parcel.of({"tensors": tensors, "array": np.arange(3.0), "name": "a"})
        found = parcel.open()

        self.assertLess(len(parcel.pickled) + len(parcel.values), 5000)
        self.assertEqual((found["array"].tolist(), found["name"], found["tensors"][-1].spacing), ([0, 1, 2], "a", 0.5))
        self.assertEqual(*([(type(t), t.dtype, t.shape, t.tolist()) for t in each] for each in (found["tensors"], tensors)))


class Crossings(torch.overrides.TorchFunctionMode):
    """Notes the number of values in each copy from the mock GPU."""

    def __init__(self):
        super().__init__()
        self.sizes = []

    def __torch_function__(self, function, types, args=(), kwargs=None):
        name = getattr(function, "__name__", "")
        if name == "cpu" and args[0].device.type == "cuda" or name == "copy_" and args[0].device.type != args[1].device.type == "cuda":
            self.sizes.append(args[0].numel())
        return function(*args, **(kwargs or {}))


class Transfers(unittest.TestCase):
    def test_a_round_copies_the_gradient_once_and_no_weight(self):
        def train(rounds):
            with mock_gpu.present(), Crossings() as crossings:
                run(lambda: consilium.fit(network(), TensorDataset(X, Y), test=[]), [{"evaluate": False}] * rounds, inspect=False)
            return crossings.sizes

        self.assertEqual(train(1), [*train(0), sum(weight.numel() for weight in network().parameters())])


class WeighedLoss(unittest.TestCase):
    def test_it_leaves_the_node_only_a_power_of_two(self):
        for weights, share, is_sampled in itertools.product([None, torch.tensor([1.0, 2.7])], [13, 37], [False, True]):
            model, examples = nn.Linear(1, 2), Examples([(torch.tensor([i / 37]), i % 2) for i in range(37)], CPU, torch.float32)
            examples.sampler = Sampler(np.linspace(1, 2, 37), 37) if is_sampled else None
            learner = Learner(model, state.kinds(model), examples, examples, micro_batch=5,
                              step=lambda model, batch: functional.cross_entropy(model(batch[0]), batch[1], weights))

            learner.backward(share, 7)
            plain = model.weight.grad
            totals = learner.backward(share, 7, weighs=True)
            np.testing.assert_allclose(model.weight.grad / totals.factor, plain, atol=1e-6)
            exponent = math.log2(37 * totals.denominator / totals.factor)
            self.assertAlmostEqual(exponent, round(exponent), 9)


def clipper(model, shape, device=CPU):
    """Of eight patients, and a list that gets an entry for each forward pass."""
    torch.manual_seed(0)
    examples, passes = Examples([(torch.randn(shape), i % 2) for i in range(8)], device, torch.float32), []
    model.register_forward_pre_hook(lambda *_: passes.append(torch.backends.cudnn.allow_tf32))
    learner = Learner(model, state.kinds(model), examples, examples, lambda model, batch: functional.cross_entropy(model(batch[0]), batch[1]))
    return dpsgd.Clipper(learner, Start(per_example=True)), passes


def one_by_one(found):
    gradients = [found.flatten(found.gradient(found.parts(found._learner.learn, [i], 0))) for i in range(8)]
    return sum(gradient * min(1, 0.1 / float(gradient.norm())) for gradient in gradients).numpy()


class PrivateSums(unittest.TestCase):
    def test_no_gradient_is_rounded_to_tf32(self):
        found, passes = clipper(network(), [4])
        found.clipped_sum(range(8), 0.1, 0)
        self.assertEqual((set(passes), torch.backends.cudnn.allow_tf32), ({False}, True))

    def test_rows_are_added_in_pieces(self):
        rows = torch.randn(3, 10)
        rows[1, 9] = torch.nan
        total = dpsgd._ClippedSum([torch.empty(10)], 0.1)
        with mock.patch.object(dpsgd, "GPU_PIECE", 12):
            self.assertEqual(total.add_rows(rows), 1)
        np.testing.assert_allclose(total.values, 0.1 * functional.normalize(rows[::2].double()).sum(0), rtol=1e-12)

    @unittest.skipUnless(hasattr(torch, "func"), "torch.func needs torch 2")
    def test_a_gpu_maps_millions_of_weights_together(self):
        with mock_gpu.present():
            budget = dpsgd._most_values(torch.device("cuda", 0))
        found, passes = clipper(nn.Sequential(nn.Linear(1500, 1500), nn.Linear(1500, 2)), [1500])
        with mock.patch.object(dpsgd, "_most_values", return_value=budget):
            found.clipped_sum(range(1), 0.1, 0)  # it compares torch.func with a backward pass
            passes.clear()
            total = found.clipped_sum(range(8), 0.1, 0)

        self.assertEqual(len(passes), 1)
        self.assertLess(np.linalg.norm(total - one_by_one(found)), 1e-5 * np.linalg.norm(total))

    @unittest.skipUnless(hasattr(torch, "func"), "torch.func needs torch 2")
    def test_groups_shrink_until_they_fit_into_memory(self):
        found, passes = clipper(network(), [4])
        mapped = found._vmap_gradients

        def within_memory(group):
            if len(group) > 2:
                raise torch.cuda.OutOfMemoryError()
            return mapped(group)

        with mock.patch.object(found, "_vmap_gradients", within_memory):
            totals = [found.clipped_sum(range(8), 0.1, 0) for _ in range(2)]
            passes.clear()
            totals.append(found.clipped_sum(range(8), 0.1, 0))

        self.assertEqual(len(passes), 4)
        np.testing.assert_allclose(totals, [one_by_one(found)] * 3, atol=1e-6)


class GeneratorOfTheGpu(unittest.TestCase):
    def test_it_is_seeded_for_each_example(self):
        generator, examples = torch.Generator(), Examples(Made(lambda _: torch.rand((), generator=generator)), CPU, torch.float32)
        with mock.patch.multiple(torch.cuda, is_initialized=lambda: True, manual_seed=generator.manual_seed):
            both, alone = examples.load([3, 4], 7), examples.load([4], 7)
        self.assertEqual((both[0] == both[1], both[1] == alone[0]), (False, True))

    def test_a_pinned_draw_does_not_depend_on_earlier_ones(self):
        def weights(patients):
            generator = torch.Generator()
            owner = mock.Mock(normal_=lambda: torch.randn(3, generator=generator).tolist())
            seeds._pin_draws(torch, owner, "normal_")
            torch.randn(patients, generator=generator)
            with mock.patch.multiple(torch.cuda, is_initialized=lambda: True, default_generators=(generator,)):
                return owner.normal_()

        self.assertEqual(*map(weights, (5, 9)))

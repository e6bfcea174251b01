"""Mixed precision that a program enters itself, against plain PyTorch."""
import contextlib, copy, unittest, warnings
from unittest import mock

import numpy as np
import torch
from torch import nn
from torch.nn import functional
from torch.utils.checkpoint import checkpoint
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from consilium._fit import devices, dpsgd
from test_dpsgd import X, Y, clipped, network
from test_fit import gradient, run

setUpModule = mock_gpu.hide_real_one


def mixed(dtype=torch.bfloat16):
    return torch.autocast("cpu", dtype)


def plain(model, batch):
    return functional.cross_entropy(model(batch[0]).float(), batch[1])


def in_step(model, batch):
    with mixed():
        return plain(model, batch)


def own_teacher(model, batch):
    """Copies of the weights from the first block would have no gradient in the second."""
    with torch.no_grad(), mixed():
        model(batch[0])
    return in_step(model, batch)


def narrow_inputs(model, batch):
    return in_step(model, (batch[0].bfloat16(), batch[1]))


def checkpointed(model, batch):
    return in_step(lambda x: checkpoint(model, x, use_reentrant=False), batch)


class InForward(nn.Sequential):
    @mixed()
    def forward(self, x):
        return super().forward(x)


class InTrainingStep(nn.Sequential):
    def training_step(self, batch, index):
        return in_step(self, batch)


class RunningMean(nn.Module):
    def __init__(self):
        super().__init__()
        self.register_buffer("centre", torch.zeros(6))

    def forward(self, x):
        if self.training:
            self.centre.lerp_(x.detach().mean(0).float(), 0.2)
        return x


def layers():
    torch.manual_seed(0)
    return nn.Linear(4, 6), nn.Tanh(), nn.Linear(6, 3)


def study(model, rounds=(), **arguments):
    return run(lambda: consilium.fit(model, TensorDataset(X, Y), test=TensorDataset(X, Y), **arguments), rounds)


def differences(model, **arguments):
    (packed,), _ = study(model, **arguments)
    return str(packed["faults"]) if packed["faults"] else ""


class OwnAutocast(unittest.TestCase):
    def test_each_round_has_the_gradient_of_its_weights(self):
        steps = [in_step, own_teacher, checkpointed] + [narrow_inputs] * hasattr(torch, "set_autocast_dtype")
        cases = [(nn.Sequential, step, dict(step=step)) for step in steps]
        cases += [(InForward, plain, dict(step=plain)), (InTrainingStep, in_step, {}),
                  (nn.Sequential, in_step, dict(step=in_step, autocast=torch.bfloat16))]
        for kind, step, arguments in cases:
            with self.subTest(kind=kind.__name__, step=step.__name__):
                model = kind(*layers())
                reference = copy.deepcopy(model)
                (packed, *updates), log = study(model, [{}, {"shift": 0.5}], **arguments)
                self.assertFalse(packed["faults"])
                self.assertNotIn("autocast", log)

                for update in updates:
                    want = gradient(reference, step(reference, (X, Y)))
                    self.assertLess(np.linalg.norm(update["values"] - want), 0.02 * np.linalg.norm(want))
                    for weight in reference.parameters():
                        weight.data += 0.5

    @unittest.skipIf(torch.__version__ < "2.6", "it cannot suspend the compiler")
    def test_a_compiled_forward_is_compared_in_full_precision_too(self):
        self.assertEqual(differences(torch.compile(InForward(*layers()), backend="aot_eager"), step=plain), "")

    def test_a_sum_is_still_no_mean(self):
        found = differences(nn.Sequential(*layers()), step=lambda model, batch: in_step(model, batch) * len(batch[1]))
        self.assertIn("not the weighted mean", found)

    def test_a_metric_is_a_mean_in_spite_of_its_rounding(self):
        def measure(model, batch):
            with mixed():
                return dict(size=model(batch[0]).abs().mean())

        self.assertEqual(differences(nn.Sequential(*layers()), step=plain, measure=measure), "")

    def test_so_is_a_running_mean(self):
        first, *others = layers()
        self.assertEqual(differences(nn.Sequential(first, RunningMean(), *others), step=in_step), "")

    def test_fingerprints_are_not_rounded(self):
        want, got = (study(nn.Sequential(*layers()), [{"fingerprints": 99}], step=step)[0][1] for step in (plain, in_step))
        np.testing.assert_equal(got, want)

    @unittest.skipIf(torch.__version__ < "2.2", "it has no autocast to float16 on a CPU")
    def test_float16_is_refused_as_in_the_argument(self):
        step = mixed(torch.float16)(plain)
        for arguments in dict(step=step), dict(step=plain, autocast=torch.float16):
            with self.assertRaisesRegex(SystemExit, "autocast to float16"):
                study(network(), **arguments)

        # Without a gradient there is nothing to lose.
        self.assertEqual(differences(network(), step=plain, measure=lambda model, batch: dict(loss=step(model, batch))), "")

    def test_private_gradients_are_computed_patient_by_patient(self):
        with mock.patch.object(dpsgd.Clipper, "_vmap_gradients") as mapped:
            got = clipped(nn.Sequential(*layers()), step=in_step)[1]["values"]
        want = clipped(nn.Sequential(*layers()), step=plain)[1]["values"]
        mapped.assert_not_called()
        self.assertLess(np.linalg.norm(got - want), 0.02 * np.linalg.norm(want))


class ForAGpu(unittest.TestCase):
    """Without a GPU, these contexts switch themselves off."""

    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore")

    def places(self, make):
        """Studies with that context in the step, as its decorator, and around fit."""
        def in_block(model, batch):
            with make():
                return plain(model, batch)

        def around():
            with make():
                return study(network(), [{}], step=plain)

        return lambda: study(network(), [{}], step=in_block), lambda: study(network(), [{}], step=make()(plain)), around

    def test_without_a_type_it_trains_and_the_author_is_told(self):
        for make in lambda: torch.autocast("cuda"), lambda: torch.autocast(device_type="cuda", dtype=None), torch.cuda.amp.autocast:
            for train in self.places(make):
                (packed, update), _ = train()
                self.assertEqual([found["kind"] for found in packed["findings"] if "names no type" in found["text"]], ["note"])
                self.assertEqual((len(packed["faults"]), update["examples"]), (1, len(X)))

    def test_a_named_float16_is_refused_on_every_device(self):
        for make in lambda: torch.autocast("cuda", torch.float16), lambda: torch.cuda.amp.autocast(dtype=torch.float16):
            for train in self.places(make):
                self.assertRaisesRegex(SystemExit, "autocast to float16", train)

    def test_one_that_is_switched_off_is_left_alone(self):
        for make in lambda: torch.autocast("cuda", torch.float16, False), lambda: torch.cuda.amp.autocast(False):
            for train in self.places(make):
                self.assertEqual(train()[0][0]["faults"], [])

    def test_the_type_follows_the_gpu(self):
        read = getattr(torch, "get_autocast_dtype", lambda _: torch.get_autocast_gpu_dtype())
        for has_bfloat16 in True, False:
            with contextlib.ExitStack() as stack:
                stack.enter_context(mock.patch.object(torch.cuda, "is_available", return_value=True))
                stack.enter_context(mock.patch.object(devices, "_has_bfloat16", return_value=has_bfloat16))
                stack.enter_context(devices.intercepting_autocast(lambda dtype: dtype))
                stack.enter_context(torch.cuda.amp.autocast())
                found = read("cuda") if torch.is_autocast_enabled() else torch.float32
            self.assertEqual(found, torch.bfloat16 if has_bfloat16 else torch.float32)

    def test_torchscript_still_compiles_it(self):
        self.assertEqual(torch.jit.script(scripted)(X).shape, (len(X), len(X)))


def scripted(x):
    with torch.autocast("cpu", dtype=torch.bfloat16, enabled=False):
        return x @ x.T

"""Mistakes whose cause a traceback of the library would hide."""
import json, pathlib, re, tempfile, unittest

import numpy as np
from torch import nn

import consilium
from test_fit import X, Y
from test_scripts import LINE, SGD, script

PAIR = """
class Pair(nn.Linear):
    def forward(self, left, right):
        return super().forward(left + right)
model = Pair(1, 2)
"""


def call(item, loss="criterion"):
    return f"consilium.fit(model, data.DataLoader([{item} for x, y in zip(X, Y)], 16), epochs=1{loss and ', loss=' + loss})"


class Batches(unittest.TestCase):
    def test_the_step_that_is_printed_trains(self):
        for before, item, loss, want in [
            ("", "dict(index=1, label=y, image=x, path='a')", "criterion", "criterion(model(batch['image']), batch['label'])"),
            ("", "dict(image=x, label=y)", "", "torch.nn.functional.cross_entropy(model(batch['image']), batch['label'])"),
            ("", "(x, y, 7)", "criterion", "criterion(model(batch[0]), batch[1])"),
            ("", "('a.png', x, y)", "criterion", "criterion(model(batch[1]), batch[2])"),
            (PAIR, "((x, x), y)", "criterion", "criterion(model(*batch[0]), batch[1])"),
            (PAIR, "(dict(left=x, right=x), y)", "criterion", "criterion(model(**batch[0]), batch[1])"),
            (PAIR, "dict(right=x, y=y, left=x)", "criterion", "criterion(model(batch['left'], batch['right']), batch['y'])"),
        ]:
            with self.subTest(item), self.assertRaisesRegex(SystemExit, re.escape(f"step=lambda model, batch: {want}\n")):
                script(before + call(item, loss))
            (_, update), _ = script(before + call(item, f"None, step=lambda model, batch: {want}"), [{}])
            self.assertEqual(update["examples"], 60)

    def test_two_inputs_work_and_another_error_keeps_its_traceback(self):
        (_, update), _ = script(PAIR + call("(x, x, y)"), [{}])
        self.assertEqual(update["examples"], 60)
        with self.assertRaisesRegex(RuntimeError, "shapes"):
            script(PAIR + "model = Pair(3, 2)\n" + call("(x, x, y)"))
        with self.assertRaisesRegex(RuntimeError, "shapes"):
            script(PAIR + "model = Pair(3, 2)\nPair.forward.__defaults__ = (None,)\n" + call("(x, x, y)"))

    def test_a_datasets_error_is_shown_with_its_line(self):
        once = """class Once(list):
    def __getitem__(self, i):
        return unread.pop(i)
unread = dict(enumerate(zip(X, Y)))
consilium.fit(model, data.DataLoader(Once(X), 16, num_workers=1), criterion, epochs=1)"""
        with self.assertRaisesRegex(SystemExit, r"KeyError: \d+ \[line 3 of train.py: return unread.pop"):
            script(once)


class Hints(unittest.TestCase):
    def test_a_warm_up_that_never_ends_is_noted(self):
        for factor, is_noted in [("min(1, (e + 1) / 300)", True), ("min(1, (e + 1) / 2)", False), ("(e + 1) / 4", False), ("0.5", False)]:
            (packed,), _ = script(f"{SGD}scheduler = lr_scheduler.LambdaLR(optimizer, lambda e: {factor}){LINE}")
            self.assertEqual([found["kind"] for found in packed["findings"] if "warm-up" in found["text"]], ["note"] * is_noted, factor)

    def test_load_names_a_prefix(self):
        wrapped = nn.ModuleDict(dict(module=nn.Linear(1, 1)))
        for prefix, model, want in [("module.", wrapped.module, "prefix 'module.', which the model's lack"), ("", wrapped, "pass model.module,"),
                                    ("other.", wrapped, "has no tensor module.weight")]:
            head = json.dumps({prefix + name: dict(dtype="F32", shape=shape, data_offsets=[0, 4])
                               for name, shape in dict(weight=[1, 1], bias=[1]).items()}).encode()
            with tempfile.TemporaryDirectory() as folder, self.assertRaisesRegex(ValueError, want):
                pathlib.Path(folder, "model.safetensors").write_bytes(len(head).to_bytes(8, "little") + head + bytes(4))
                consilium.load(model, folder)


NESTED = """
class Nested(nn.Linear):
    def forward(self, inputs):
        return super().forward(%s)
model = Nested(1, 2)
want = gradient(model, criterion(nn.Linear.forward(model, X), Y))
"""


class NestedBatches(unittest.TestCase):
    def test_the_model_gets_them_as_the_loop_passed_them(self):
        for item, read in [("(x, 2)", "inputs[0]"), ("dict(visits=x.double(), name='a')", "inputs['visits']"), ("[dict(a=[x])]", "inputs[0]['a'][0]")]:
            (packed, update), names = script(NESTED % read + call(f"({item}, y)").replace("16)", "60)"), [{}])
            self.assertEqual((packed["metrics"], len(packed["faults"])), (["loss", "accuracy", "auc"], 1))  # the note on test=
            np.testing.assert_allclose(update["values"][:4], names["want"], atol=1e-6)

    def test_so_does_the_loss(self):
        (_, update), names = script(NESTED % "inputs" + call("(x, dict(label=y))", "lambda out, target: criterion(out, target['label'])"), [{}])
        np.testing.assert_allclose(update["values"][:4], names["want"], atol=1e-6)

    def test_the_models_own_error_keeps_its_traceback(self):
        self.assertRaises(IndexError, script, NESTED % "inputs[2]" + call("((x, x), y)"))


class MetricsOfAStep(unittest.TestCase):
    def fit(self, loss, best="auc"):
        return script("model = nn.Linear(1, 2)\nmodel.load_state_dict(dict(weight=torch.tensor([[0.0], [2]]), bias=torch.zeros(2)))\n"
                      f"def step(model, batch):\n    out, y = model(batch[0]), batch[1]\n    return {loss}\n"
                      f"consilium.fit(model, loader, step=step, epochs=1, test=loader, best={best!r})", [{}])[0]

    def test_they_are_those_of_its_cross_entropy(self):
        scores = (2 * X[:, 0]).sigmoid()
        for loss in ("criterion(out, y) + out.square().mean()", "functional.nll_loss(out.log_softmax(1), target=y, reduction='none').mean()",
                     "nn.BCEWithLogitsLoss()(out[:, 1:], y[:, None].float())", "nn.BCELoss()(out[:, 1].sigmoid(), y.float())"):
            packed, update = self.fit(loss)
            self.assertEqual((packed["metrics"], packed["faults"], update["metrics"]["auc"]), (["loss", "accuracy", "auc"], [], 1), loss)
            self.assertAlmostEqual(update["metrics"]["accuracy"], ((scores > 0.5) == Y).double().mean().item(), 5)
            np.testing.assert_allclose(update["values"][-120:], [*scores, *Y], atol=1e-6)

    def test_ignored_targets_do_not_count(self):
        _, update = self.fit("functional.cross_entropy(out, y, ignore_index=0)", "accuracy")
        self.assertEqual(update["metrics"]["accuracy"], 1)

    def test_without_a_single_one_the_refusal_names_measure(self):
        for loss in ("out.square().mean()", "criterion(out, y) + criterion(-out, y)", "criterion(out.repeat(3, 1), y.repeat(3))",
                     "nn.BCEWithLogitsLoss()(out, functional.one_hot(y, 2).float())"):
            self.assertRaisesRegex(SystemExit, "best='auc' without exactly one cross-entropy.*measure=", self.fit, loss)
        self.assertEqual(self.fit("criterion(out, y)", "loss")[0]["metrics"], ["loss"])

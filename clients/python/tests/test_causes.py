"""Mistakes whose cause a traceback of the library would hide."""
import json, pathlib, re, tempfile, unittest

from torch import nn

import consilium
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

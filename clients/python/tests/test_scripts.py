"""consilium.fit in place of a script's loop. The steps that the nodes take are tested in node/trainer."""
import pathlib, pickle, random, tempfile, unittest

import numpy as np
import torch
from torch import nn, optim
from torch.nn import functional
from torch.optim import lr_scheduler
from torch.utils import data

import consilium
from consilium._data import split as data_split
from test_fit import TABLE, X, Y, gradient, line, run

DATA = data.TensorDataset(X, Y)


def script(text, rounds=(), **start):
    """Runs some lines that follow the usual ones. It returns the frames and the script's variables."""
    model = line(nn.Linear(1, 2))
    names = dict(globals(), model=model, loader=data.DataLoader(DATA, 16, shuffle=True), criterion=nn.CrossEntropyLoss(), __name__="__main__")
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "train.py")
        file.write_text(text)
        frames, _ = run(lambda: exec(compile(text, str(file), "exec"), names), rounds, **dict(takes_loop=True, takes_best=True) | start)
    return frames, names


SGD = "optimizer = optim.SGD(model.parameters(), 0.1)\nscheduler = None\n"
LINE = "\nconsilium.fit(model, loader, criterion, optimizer=optimizer, scheduler=scheduler, epochs=3, test=loader)\n"


class Module(nn.Linear):
    current_epoch = property(lambda self: 0)

    def __init__(self, **schedule):
        super().__init__(1, 1)
        self.schedule = schedule

    def training_step(self, batch, index):
        return functional.binary_cross_entropy_with_logits(self(batch[0])[:, 0], batch[1].float(), pos_weight=torch.tensor(30.0))

    def configure_optimizers(self):
        adam = optim.AdamW(self.parameters(), 0.5)
        return {"optimizer": adam, "lr_scheduler": {"scheduler": lr_scheduler.ExponentialLR(adam, 0.5), **self.schedule}}


class Reading(unittest.TestCase):
    def test_the_objects_are_read_and_fit_returns_with_the_result(self):
        (packed,), names = script("optimizer = optim.SGD(model[1].parameters(), 0.1, 0.9, weight_decay=0.01, nesterov=True)\n"
                                  "scheduler = lr_scheduler.StepLR(optimizer, 2, 0.5)\nbefore = model[1].bias.clone()" + LINE +
                                  "moved = model[1].bias - before", [{"result": True, "shift": 1}])
        self.assertEqual(packed["loop"], dict(
            epochs=3, batch=16, full_batch=False, drop_last=False, max_grad_norm=0, optimiser="nesterov", momentum=0.9, plateau=None,
            sampler=None, no_test=False, classes="", groups=[dict(tensors=["1.weight", "1.bias"], l2=0.01, rates=[0.1, 0.1, 0.05])]))
        self.assertEqual(([t["kind"] for t in packed["tensors"]], packed["faults"]), (["fixed", "fixed", "weight", "weight"], []))

        np.testing.assert_allclose(names["moved"].detach(), 1, atol=1e-6)
        self.assertEqual((names["model"].training, names["model"][0].weight.requires_grad), (False, True))
        with self.assertRaisesRegex(SystemExit, "one hospital's patients"):
            names["optimizer"].step()

    def test_the_best_epoch_is_asked_for_and_the_history_returned(self):
        sent = dict(epochs=3, kept=1, metrics={"1": dict(loss=0.5, auc=0.9), "3": dict(loss=0.25)})
        (packed,), names = script('history = consilium.fit(model, DATA, criterion, test=DATA, best="auc", patience=2)',
                                  [{"result": True, "history": sent}])
        history = names["history"]
        self.assertEqual((packed["loop"]["best"], packed["loop"]["patience"], history.best_epoch), ("auc", 2, 1))
        np.testing.assert_equal(dict(history), dict(loss=[0.5, np.nan, 0.25], accuracy=[np.nan] * 3, auc=[0.9, np.nan, np.nan]))
        with self.assertRaisesRegex(KeyError, "loss, accuracy, auc"):
            history["val_loss"]
        self.assertNotIn(b"consilium", pickle.dumps(history))
        self.assertEqual(pickle.loads(pickle.dumps(history)).best_epoch, 1)

    def test_a_best_epoch_that_cannot_be_found_is_refused(self):
        for arguments, start, want in [('best="auc"', {}, "test=val_loader, which gives loss, accuracy, auc"),
                                       ("test=loader, patience=0", {}, "at least 1"), ("test=loader, best=True", {}, "name of a metric"),
                                       ("test=loader, patience=2", dict(takes_best=False), "0.16.0")]:
            with self.assertRaisesRegex(SystemExit, want):
                script(f"consilium.fit(model, loader, criterion, {arguments})", **start)

    def test_tensors_are_a_full_batch_and_nothing_is_held_out(self):
        (packed, update), names = script("consilium.fit(model, (X, Y), criterion, epochs=2)", [{}])
        self.assertEqual((packed["loop"]["full_batch"], update["examples"], update["tested"]), (True, 60, 0))
        self.assertTrue(packed["loop"]["no_test"])
        np.testing.assert_allclose(update["values"], gradient(names["model"], names["criterion"](names["model"].cpu()(X), Y)), atol=1e-6)

    def test_each_loader_keeps_its_collate_and_its_size(self):
        (_, update), _ = script("def single(items):\n    (x, y), = items\n    return x[None], 1 - y[None]\n"
                                "consilium.fit(line(), loader, epochs=2, test=data.DataLoader(DATA, 1, collate_fn=single))", [{}])
        self.assertEqual(update["metrics"]["accuracy"], 0)

    def test_a_module_configures_its_optimiser_and_can_be_pickled(self):
        (packed,), names = script("model = Module()\nconsilium.fit(model, loader, epochs=2, test=loader)", [{"result": True}])
        self.assertEqual((packed["loop"]["groups"], packed["faults"]), ([dict(tensors=["weight", "bias"], decay=0.01, rates=[0.5, 0.25])], []))
        self.assertIsInstance(pickle.loads(pickle.dumps(names["model"])), Module)

    def test_the_numbering_of_classes_is_announced(self):
        def announced(classes):
            return script(f"folder = data.TensorDataset(X, Y)\nfolder.class_to_idx = {classes}\n"
                          "consilium.fit(model, data.Subset(folder, range(30)), epochs=1)")[0][0]["loop"]["classes"]

        self.assertEqual(announced(dict(benign=0, cancer=1)), announced(dict(cancer=1, benign=0)))
        self.assertNotEqual(announced(dict(benign=0, cancer=1)), announced(dict(cancer=0, normal=1)))

    def test_oversampling_is_noted_where_the_node_cannot_alter_the_data(self):
        def is_noted(x, rows):
            (packed,), _ = script(f"torch.manual_seed(0)\nx, rows = {x}, {rows}\n"
                                  "consilium.fit(nn.Linear(4, 2), (x[rows], Y[rows]), criterion, epochs=1)")
            return any("oversamples" in fault for fault in packed["faults"])

        self.assertTrue(is_noted("torch.randn(60, 4)", [*range(60), *range(15)]))
        self.assertFalse(is_noted("torch.randn(60, 4)", [*range(60), 1]))
        self.assertFalse(is_noted("torch.randn(60, 4).sign()", [*range(60)]))  # codes repeat by themselves

    def test_a_remedy_for_batch_norm_is_said_to_change_the_training(self):
        call = "consilium.fit(nn.Sequential(nn.Linear(1, 8), nn.BatchNorm1d(8), nn.Linear(8, 2)), loader, epochs=1, norm=%r)"
        for norm, said in ("group", "does not load"), ("freeze", "trains differently"):
            self.assertIn(said, " ".join(script(call % norm)[0][0]["faults"]))

    def test_best_auc_takes_targets_as_floats(self):
        call = "consilium.fit(line(), (X, Y.float()), nn.BCEWithLogitsLoss(), epochs=1, test=(X[:40], %s[:40]), best=%r)"
        for targets in "Y.float()", "Y.float()[:, None]":
            (packed, update), _ = script(call % (targets, "auc"), [{}])
            self.assertEqual((packed["metrics"], packed["test_examples"]), (["loss", "accuracy", "auc"], 40))
            self.assertEqual((update["metrics"]["auc"], update["values"][-40:].tolist()), (1, Y[:40].tolist()))
        self.assertEqual(script(call % ("Y.float()", "loss"))[0][0]["metrics"], ["loss"])
        self.assertRaisesRegex(SystemExit, "some are fractions", script, call % ("(0.1 + 0.8 * Y)", "auc"))

    def test_an_own_split_is_not_taken_for_the_nodes(self):
        call = "consilium.fit(model, (X[20:], Y[20:]), criterion, epochs=2, test=(X[:20], Y[:20]))"
        self.assertEqual(script(call, **TABLE)[0][0]["per_patient"], "unknown patients")
        self.assertEqual(script("consilium.patients()\n" + call, **TABLE)[0][0]["per_patient"], "yes")

    def test_what_cannot_be_honoured_is_refused_by_name(self):
        for name, text in {
            "Adagrad": "optimizer = optim.Adagrad(model.parameters())",
            "maximize=True": "optimizer = optim.Adam(model.parameters(), maximize=True)",
            "centered=True": "optimizer = optim.RMSprop(model.parameters(), centered=True)",
            "dampening=0.1": "optimizer = optim.SGD(model.parameters(), 1, 0.9, 0.1)",
            "differ in betas": "optimizer = optim.Adam([dict(params=model[0].parameters(), betas=(0.5, 0.9)), dict(params=model[1].bias)])",
            "not the model's": "optimizer.add_param_group(dict(params=line().parameters()))",
            "taken steps": "optimizer = optim.Adam(model.parameters())\nmodel(X).sum().backward()\noptimizer.step()",
            "OneCycleLR": "scheduler = lr_scheduler.OneCycleLR(optimizer, 1, 12)",
            "after each batch": "scheduler = lr_scheduler.CosineAnnealingLR(optimizer, 3 * len(loader))",
            "first rate is 0": "scheduler = lr_scheduler.LambdaLR(optimizer, lambda step: step / 9)",
            "cooldown=2": "scheduler = lr_scheduler.ReduceLROnPlateau(optimizer, cooldown=2)",
            "without its optimiser": "scheduler = lr_scheduler.StepLR(optim.SGD(model.parameters(), 1), 1)",
            "WeightedRandomSampler in test": "loader = data.DataLoader(DATA, 8, sampler=data.WeightedRandomSampler([1] * 60, 60))",
            "without replacement": "loader = data.DataLoader(DATA, 8, sampler=data.WeightedRandomSampler([1] * 60, 30, False))",
            "weights of the": "loader = data.DataLoader(DATA, 8, sampler=data.WeightedRandomSampler([1, 4], 60))",
            "SubsetRandomSampler": "loader = data.DataLoader(DATA, 8, sampler=data.SubsetRandomSampler(range(30)))",
            "batch_sampler": "loader = data.DataLoader(DATA, batch_sampler=[[0, 1]])",
            "generator": "loader = (batch for batch in loader)",
            "interval='step'": "consilium.fit(Module(interval='step'), loader, epochs=2)",
            "epochs=0": "consilium.fit(model, loader, epochs=0)",
            "loop in line 3": "for fold in range(5):\n    consilium.fit(model, loader, epochs=2)",
            "second call, in line 4": "consilium.fit(model, loader, epochs=2)",
        }.items():
            with self.subTest(name), self.assertRaisesRegex(SystemExit, f"^consilium.fit cannot honour [^:]*{name}[^:]*: \\w"):
                script(SGD + text + LINE)


class Silence(unittest.TestCase):
    def faults(self, text):
        return "|".join(script(text)[0][0]["faults"])

    def test_objects_that_are_not_passed(self):
        self.assertRegex(self.faults(SGD + "consilium.fit(model, DATA, test=DATA)"), r"optimiser SGD is not used.*\(lr=0.1\)")
        self.assertRegex(self.faults(SGD + "slower = lr_scheduler.StepLR(optimizer, 7)" + LINE), r"StepLR is not used \(step_size=7, gamma")
        self.assertEqual(self.faults(SGD + "other = optim.Adam(line().parameters())\n"
                                     "scheduler = lr_scheduler.ChainedScheduler([lr_scheduler.StepLR(optimizer, 2)])" + LINE), "")

    def test_lines_that_never_run(self):
        main = "def main():\n    consilium.fit(model, DATA, test=DATA)\n%s\nif True:\n    main()\nelse:\n    print()\n%s"
        self.assertEqual(self.faults(main % ("    return model", "")), "")
        self.assertIn("line 3 of train.py", self.faults(main % ("    print()", "")))
        self.assertIn("line 8 of train.py", self.faults(main % ("", "print()")))

    def test_the_short_form_takes_training_step_only_if_newly_packed(self):
        model = Module()
        weighted = gradient(model, model.training_step((X[:40], Y[:40]), 0))
        plain = gradient(model, functional.binary_cross_entropy_with_logits(model(X[:40])[:, 0], Y[:40].float()))
        for want, loss, start in (weighted, None, {}), (plain, nn.BCEWithLogitsLoss(), {}), (plain, None, dict(inspect=False)):
            (_, update), _ = run(lambda: consilium.fit(model, inputs="marker", outcome="ill", loss=loss), **TABLE, **start)
            np.testing.assert_allclose(update["values"][:2], want, atol=1e-5)
            self.assertIn("accuracy", update["metrics"])

    def test_the_digest_of_a_split_ignores_order_and_augmentation(self):
        class Noisy(list):
            def __getitem__(self, index):
                return X[index] + self.generator.random()

        items = list(DATA)
        self.assertEqual(data_split.digest(items[:40]), data_split.digest(items[39::-1]))
        self.assertNotEqual(data_split.digest(items[:40]), data_split.digest(items[1:41]))
        for Noisy.generator in random, random.Random(1):
            self.assertEqual(data_split.digest(Noisy(items)), data_split.digest(Noisy(items)))

"""consilium.fit against a stand-in for the node. The gradients of several hospitals are tested in node/trainer.

    cd clients/python && python3 -m unittest discover -s tests
"""
import contextlib, errno, functools, io, json, math, os, pathlib, random, tempfile, unittest
from unittest import mock

import numpy as np
import torch
from PIL import Image
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import consilium, mock_gpu
from consilium import flower
from consilium._data import patients as data_patients
from consilium._model import groupnorm as fit_groupnorm, loss_modules as model_loss
from consilium._node import corrections
from consilium._node import channel, launch
from consilium._node.notes import noted

setUpModule = mock_gpu.hide_real_one

RANDOM = np.random.RandomState(0)
MARKER = RANDOM.uniform(-1, 1, 60).round(3)
ILL = MARKER > 0.3
TABLE = dict(rows="marker,ill,size\n" + "".join(f"{x},{['no', 'yes'][int(y)]},{x / 2}\n" for x, y in zip(MARKER, ILL)),
             test="0" * 40 + "1" * 20, levels={"ill": ["no", "yes"]}, ranges={"marker": [-1, 1], "size": [-1, 1]})
X, Y = torch.tensor(MARKER, dtype=torch.float32)[:, None], torch.tensor(ILL).long()


def summarise(finding):
    """One line for a test to search, which begins with the kind unless the approvers read the finding."""
    label = {"note": "note: ", "unverified": f"unverified that {finding['claim']}: "}
    return label.get(finding["kind"], "") + finding["text"]


def run(program, rounds=({},), rows="", planned=200, **start):
    """Runs a program as it is packed, and then for some rounds. The model's values are the first ones, plus a round's "shift". It
    returns the program's frames, each with its values, and its log."""
    frames, rounds = [], list(rounds)
    start.setdefault("corrections", corrections.ALL if start.get("inspect", True) else ())

    def read(is_first=False):
        if is_first:
            return dict(seed=0, parties=1, rounds=planned, kinds=True, inspect=True, takes_options=True, settings={}) | start, rows.encode()
        if not rounds:
            raise SystemExit(0)
        head = dict(round=1, train=True, evaluate=True, joint={}, seed=1)
        head.update(rounds.pop(0), fit=dict(batch=999, examples=0, local_steps=1, rate=0.1, gradient=True, steps_per_epoch=3))
        travels = np.concatenate([np.full(math.prod(t["shape"]), t["kind"] != "fixed") for t in frames[0]["tensors"]])
        return head, (frames[0]["values"][travels] + np.float32(head.get("shift", 0))).tobytes()

    def write(head, arrays=()):
        frames.append({**head, "values": np.concatenate([np.zeros(0, "f4"), *arrays])})
        if "findings" in head:
            frames[-1]["faults"] = list(map(summarise, head["findings"]))

    data_patients.patients_of_rows.cache_clear()
    torch.manual_seed(0)
    noted.__init__()
    launch._frame = None
    with mock.patch.multiple(channel, _read_frame=read, write_frame=write), contextlib.redirect_stderr(io.StringIO()) as log:
        try:
            program()
        except SystemExit as end:
            if end.code:
                raise
    return frames, log.getvalue()


def line(*after):
    """A model that separates the table's classes."""
    model = nn.Sequential(nn.Linear(1, 1), *after)
    model.load_state_dict({"0.weight": torch.tensor([[5.0]]), "0.bias": torch.tensor([-1.5])}, strict=False)
    return model


def gradient(model, loss):
    return torch.cat([g.reshape(-1) for g in torch.autograd.grad(loss, list(model.parameters()))]).numpy()


class ShortForm(unittest.TestCase):
    def test_a_loss_pairs_each_output_with_its_target(self):
        model = line()
        absolute = gradient(model, (model(X[:40]) - X[:40] / 2).abs().mean())
        entropy = gradient(model, functional.binary_cross_entropy_with_logits(model(X[:40]), Y[:40, None].float()))
        for outcome, loss, want in [("size", nn.L1Loss(), absolute), ("size", lambda o, t: (o - t).abs().mean(), absolute),
                                    ("size", lambda o, t: (o[:, 0] - t).abs().mean(), absolute),
                                    ("size", lambda o, t: (o - t[:, None]).abs().mean(), absolute),
                                    ("ill", nn.BCEWithLogitsLoss(), entropy)]:
            (packed, update), _ = run(lambda: consilium.fit(line(), inputs="marker", outcome=outcome, loss=loss), **TABLE)
            np.testing.assert_allclose(update["values"][:2], want, atol=1e-6)
            self.assertEqual(packed["faults"], [])

    def test_probabilities_get_no_second_sigmoid(self):
        def results(model, loss):
            (_, update, prediction), _ = run(lambda: consilium.fit(model, inputs="marker", outcome="ill", loss=loss),
                                             [{}, {"predict": True}], **TABLE)
            return [*update["values"], *update["metrics"].values(), *prediction["values"]]

        want = results(line(), None)
        for loss in (None, nn.BCELoss(), lambda o, t: functional.binary_cross_entropy(o, t.float())):
            np.testing.assert_allclose(results(line(nn.Sigmoid(), nn.Flatten(0)), loss), want, atol=1e-4)

    def test_a_model_of_an_old_release_predicts_as_it_was_trained(self):
        (_, prediction), _ = run(lambda: consilium.fit(line(nn.Sigmoid()), inputs="marker", outcome="ill"), [{"predict": True}],
                                 trained_by="0.3.0", **TABLE)
        np.testing.assert_allclose(prediction["values"], line(nn.Sigmoid(), nn.Sigmoid())(X).detach()[:, 0], atol=1e-6)

    def test_an_outer_autocast_sees_new_weights(self):
        def program():
            with torch.autocast("cpu"):
                consilium.fit(line(), inputs="marker", outcome="size")

        rounds = [{}, {"shift": 1}]
        got, _ = run(program, rounds, **TABLE)
        want, _ = run(lambda: consilium.fit(line(), inputs="marker", outcome="size"), rounds, **TABLE)
        np.testing.assert_allclose(got[2]["values"], want[2]["values"], rtol=0.03)
        self.assertFalse(np.array_equal(got[2]["values"], want[2]["values"]), "it did not use bfloat16")

    def test_unreadable_files_are_left_out_and_counted(self):
        with tempfile.TemporaryDirectory() as folder:
            files = [pathlib.Path(folder, f"{i}.png") for i in range(60)]
            for file in files:
                Image.new("L", (1, 1)).save(file)
            table = {**TABLE, "rows": "image,ill\n" + "".join(f"{file},no\n" for file in files), "files": ["image"]}

            def program():
                consilium.fit(nn.Sequential(nn.Flatten(), line()), inputs="image", outcome="ill")

            for file in files[3], files[50]:
                file.write_bytes(b"cut")
            (_, update, prediction), log = run(program, [{}, {"predict": True}], **table)
            self.assertEqual((update["examples"], update["tested"], update["unreadable"]), (39, 19, 2))
            self.assertEqual(np.flatnonzero(np.isnan(prediction["values"])).tolist(), [3, 50])
            self.assertIn("50.png", log)

            for file in files[:30]:
                file.write_bytes(b"cut")
            self.assertRaisesRegex(SystemExit, "most of the 40 examples.*patients", run, program, **table)

    def test_reduced_depth_is_a_fault(self):
        with tempfile.NamedTemporaryFile(suffix=".png") as file:
            Image.fromarray(np.ones((1, 1), "u2")).save(file.name)
            table = {**TABLE, "rows": "image,ill\n" + f"{file.name},no\n" * 60, "files": ["image"]}
            model = nn.Sequential(nn.Flatten(), line())
            (packed,), _ = run(lambda: consilium.fit(model, inputs="image", outcome="ill", transform=lambda x: x), [], **table)
        self.assertRegex("|".join(packed["faults"]), "^[^|]*reduced to 8 bits[^|]*$")


class NormAndGate(nn.BatchNorm1d):
    def __init__(self):
        super().__init__(8)
        self.drop, self.act = nn.Identity(), nn.ReLU()

    def forward(self, x):
        return self.act(self.drop(super().forward(x)))


class Norms(unittest.TestCase):
    def test_an_activation_is_kept_unless_the_model_is_old(self):
        x = torch.randn(4, 8)
        for keep in (True, False):
            model = nn.Sequential(NormAndGate())
            with contextlib.nullcontext() if keep else self.assertWarnsRegex(UserWarning, "0.3.0.*NormAndGate"):
                fit_groupnorm.replace(model, "group", keep)
            want = functional.group_norm(x, 2)
            torch.testing.assert_close(model(x), want.relu() if keep else want)
            self.assertEqual(list(model.state_dict()), ["0.weight", "0.bias"])

    def test_another_subclass_is_refused(self):
        class Swish(nn.BatchNorm2d):
            def forward(self, x):
                return functional.silu(super().forward(x))

        self.assertRaisesRegex(SystemExit, "Swish", fit_groupnorm.replace, nn.Sequential(Swish(4)), "group")


def transfer_model():
    """A frozen body with trained statistics, in evaluation mode, below a head with dropout."""
    torch.manual_seed(0)
    body = nn.Sequential(nn.Linear(1, 4), nn.BatchNorm1d(4))
    body[1].running_var.fill_(9)
    return nn.Sequential(body.requires_grad_(False).eval(), nn.Dropout(0), nn.Linear(4, 2))


class Modes(unittest.TestCase):
    def train(self, model, rounds=({}, {}), **options):
        """The model's frame, and the modes of body and head in the last forward pass."""
        modes = []
        model.register_forward_hook(lambda *_: modes.append((model[0][1].training, model[1].training)))
        (packed, *_), _ = run(lambda: consilium.fit(model, inputs="marker", outcome="ill", **options), rounds, **TABLE)
        return packed, modes[-1]

    def test_a_frozen_body_stays_in_evaluation_mode(self):
        for rounds in [{}, {}], [{"private": dict(sample=[0, 1], clip=1, metrics=["loss"])}]:
            model = transfer_model()
            packed, modes = self.train(model, rounds)
            self.assertEqual((modes, packed["faults"], packed["per_patient"]), ((False, True), [], "yes"))
            self.assertEqual(model[0][1].running_var.tolist(), [9] * 4)

    def test_a_model_wholly_in_evaluation_mode_trains(self):
        packed, modes = self.train(transfer_model().eval())
        self.assertEqual(modes, (True, True))
        self.assertRegex("".join(packed["faults"]), r"BatchNorm.*keeps pretrained statistics")
        self.assertTrue(packed["needs_norm"])

    def test_group_norm_says_what_it_destroys(self):
        for model, want in [(transfer_model(), "^[^|]*discards the running statistics[^|]*$"),
                            (nn.Sequential(nn.BatchNorm1d(2), nn.Linear(2, 1)), "^[^|]*raw inputs[^|]*$"),
                            (nn.Sequential(nn.Linear(2, 4), nn.BatchNorm1d(4), nn.Linear(4, 1)), "^$")]:
            inputs = ["marker", "size"][:1 if isinstance(model[0], nn.Sequential) else 2]
            (packed,), _ = run(lambda: consilium.fit(model, inputs=inputs, outcome="ill", norm="group"), [], **TABLE)
            self.assertRegex("|".join(packed["faults"]), want)


class Gpu(unittest.TestCase):
    def test_tensors_of_the_loss_follow_the_model(self):
        weights, data = torch.tensor([1.0, 9.0]), TensorDataset(X, Y)
        losses = {"ill": nn.CrossEntropyLoss(weights.clone())}
        for outputs, options in [
                (2, dict(step=cross_entropy)), (2, dict(step=lambda m, b: losses["ill"](m(b[0]), b[1]))),
                (2, dict(step=lambda m, b: (weights[b[1]] * functional.cross_entropy(m(b[0]), b[1], reduction="none")).mean())),
                (1, dict(loss=lambda o, t: functional.binary_cross_entropy_with_logits(o, t, pos_weight=weights[1:])))]:
            (_, want), _ = run(lambda: consilium.fit(nn.Linear(1, outputs), data, test=data, **options))
            with mock_gpu.present():
                (packed, got), _ = run(lambda: consilium.fit(nn.Linear(1, outputs), data, test=data, **options))
            self.assertEqual((packed["device"], packed["faults"]), ("cuda:0 (mock)", []))
            np.testing.assert_allclose(got["values"], want["values"], rtol=1e-6)

    def test_a_write_to_the_host_is_not_lost(self):
        def step(model, batch):
            torch.zeros(1).add_(batch[0][0])
            return cross_entropy(model, batch)

        data = TensorDataset(X, Y)
        with mock_gpu.present():
            self.assertRaisesRegex(RuntimeError, "same device", run, lambda: consilium.fit(nn.Linear(1, 2), data, test=data, step=step))

    def test_without_bfloat16_it_trains_in_full_precision(self):
        with mock_gpu.present():
            (_, update), log = run(lambda: consilium.fit(line(), inputs="marker", outcome="ill", autocast=torch.bfloat16), **TABLE)
        self.assertEqual(update["examples"], 40)
        self.assertIn("no bfloat16", log)


class Noisy(TensorDataset):
    def __getitem__(self, i):
        x, y = super().__getitem__(i)
        return x + torch.rand(1) + float(np.random.rand() + random.random()), y


def cross_entropy(model, batch):
    return functional.cross_entropy(model(batch[0]), batch[1], torch.tensor([1.0, 9.0]))


class GeneralForm(unittest.TestCase):
    def test_patients(self):
        found = []
        run(lambda: found.extend([consilium.patients(), data_patients.patients_of_rows()]), test="010", patients=[0, 1, 0], files=["scan"],
            rows='age,stage,scan,note\n61,III,/a.nii,"two\nlines"\n,I,/b.nii,12\n7.5,,,\n',
            levels={"stage": ["I", "II", "III"]}, ranges={"age": [0, 99]})
        learn = [dict(age=61, stage=2, scan="/a.nii", note="two\nlines"), dict(age=7.5, stage=None, scan=None, note=None)]
        self.assertEqual(found, [(learn, [dict(age=None, stage=0, scan="/b.nii", note="12")]), ([0, 0], [1])])

    def test_pooled_statistics_come_from_the_node_or_the_model(self):
        stored = {"marker": dict(count=40, mean=0.1, sd=0.5), "ill": dict(count=40, mean=0, sd=0, counts=[30, 10])}
        found = {}

        def program():
            found.update(consilium.pooled("marker", "ill"))
            consilium.fit(line(), inputs="marker", outcome="ill")

        (packed,), _ = run(program, [], pooled=stored, **TABLE)
        for name, cause in ("size", "not asked for when the program was packed"), ("weight", "neither a number nor a category"):
            self.assertRaisesRegex(SystemExit, cause, run, lambda: consilium.pooled(name), pooled=stored, **TABLE)
        self.assertEqual((packed["pooled"][:2], found["marker"].sd, found["ill"].counts), (["marker", "ill"], 0.5, (30, 10)))

        with tempfile.TemporaryDirectory() as folder:
            header = json.dumps({"__metadata__": {"preprocessing": json.dumps({"pooled": stored})}}).encode()
            pathlib.Path(folder, "model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header)
            self.assertEqual(consilium.pooled("marker", results=folder)["marker"], found["marker"])

    def test_a_fault_of_the_machine_is_fatal(self):
        class Wraps(TensorDataset):
            def __getitem__(self, i):
                if i == 7:
                    raise RuntimeError("applying a transform") from cause
                return super().__getitem__(i)

        def program():
            consilium.fit(nn.Linear(1, 2), Wraps(X, Y), test=TensorDataset(X, Y))

        pydicom = RuntimeError("The following handlers are available to decode the pixel data however they are missing required "
                               "dependencies: GDCM (req. GDCM)")
        for cause, fatal, text in [(pydicom, SystemExit, "needs a decoder"), (ImportError("no itk"), ImportError, "itk"),
                                   (OSError(errno.EMFILE, "Too many open files"), OSError, "open files")]:
            self.assertRaisesRegex(fatal, text, run, program)
        cause = FileNotFoundError(errno.ENOENT, "No such file")
        self.assertEqual(run(program)[0][1]["unreadable"], 1)

    def test_a_model_knows_its_loss(self):
        class Keywords(nn.Linear):
            def forward(self, marker, size, **_):
                return {"loss": (super().forward(marker[:, None])[:, 0] - size).square().mean()}

        class Lightning(Keywords):
            def training_step(self, batch, batch_idx):
                return self(**batch)

        (_, want), _ = run(lambda: consilium.fit(nn.Linear(1, 1), inputs="marker", outcome="size"), **TABLE)
        for kind in Keywords, Lightning:
            (packed, got), _ = run(lambda: consilium.fit(kind(1, 1), consilium.patients()[0], test=consilium.patients()[1]), **TABLE)
            np.testing.assert_allclose([*got["values"], got["metrics"]["loss"]], [*want["values"], want["metrics"]["loss"]], rtol=1e-5)
            self.assertEqual((packed["metrics"], packed["faults"], packed["device"]), (["loss"], [], "cpu"))

    def test_memory_changes_no_result(self):
        def results(**options):
            sizes, model = [], nn.Linear(1, 2)
            model.load_state_dict({"weight": torch.tensor([[-1.0], [1]]), "bias": torch.zeros(2)})
            model.register_forward_hook(lambda _, x, y: sizes.append(len(y)))
            (_, update), _ = run(lambda: consilium.fit(model, Noisy(X, Y), test=Noisy(X, Y), step=cross_entropy, **options))
            return [*update["values"], update["denominator"], update["metrics"]["loss"]], max(sizes)

        want, _ = results()
        for options, hospital, size in [({"micro_batch": 7}, "60", 7), ({"micro_batch": 7, "workers": 2}, "3", 3)]:
            with mock.patch.dict(os.environ, CONSILIUM_MICRO_BATCH=hospital):
                got, largest = results(**options)
            np.testing.assert_allclose(got, want, rtol=1e-5)
            self.assertEqual(largest, size)

    def test_measure_gives_means_and_scores(self):
        def measure(model, batch):
            return {"mean": batch[0].mean(), "scores": model(batch[0]).sigmoid(), "labels": batch[1]}

        data = TensorDataset(X, Y)
        (packed, update), _ = run(lambda: consilium.fit(line(), data, test=data, step=lambda m, b: m(b[0]).mean(), measure=measure,
                                                        micro_batch=7))
        self.assertEqual((packed["metrics"], packed["scored"], update["scores"], update["metrics"]["auc"]), (["mean", "auc"], True, 60, 1))
        self.assertAlmostEqual(update["metrics"]["mean"], MARKER.mean(), 6)

    def test_step_may_return_a_mean_with_its_count(self):
        def masked(model, batch):
            kept = batch[1] == 1
            return model(batch[0])[kept].square().mean(), kept.sum()

        data, model = TensorDataset(X, Y), line()
        want = masked(model, (X, Y))[0]
        for micro_batch in None, 2:  # many pairs have no ill patient
            (packed, update), _ = run(lambda: consilium.fit(line(), data, test=data, step=masked, micro_batch=micro_batch))
            np.testing.assert_allclose(update["values"], gradient(model, masked(model, (X, Y))[0]), rtol=1e-5)
            np.testing.assert_allclose([update["metrics"]["loss"], update["denominator"], update["denominators"]["loss"], update["batch"]],
                                       [want.item(), ILL.mean(), ILL.mean(), 60], rtol=1e-5)
            self.assertFalse(packed["faults"] and not micro_batch, packed["faults"])
        self.assertRaisesRegex(SystemExit, "must be one finite number", run, lambda: consilium.fit(line(), data, step=lambda m, b: (m(b[0]).mean(), -1)))

    def test_a_batch_without_events_counts_as_zero_or_is_named(self):
        def per_event(model, batch):
            return (model(batch[0])[:, 0] * batch[1]).sum() / batch[1].sum()

        data = TensorDataset(X, 0 * Y)
        (packed, update), _ = run(lambda: consilium.fit(line(), data, test=data, step=lambda m, b: (per_event(m, b), b[1].sum())))
        self.assertEqual((update["values"].tolist(), update["denominator"], update["metrics"]), ([0, 0], 0, {}))
        self.assertNotIn("learn nothing", str(packed["faults"]))

        (packed, error), _ = run(lambda: consilium.fit(line(), data, test=data, step=per_event))
        for text in error["why"], packed["faults"][0]:
            self.assertRegex(text, r"without events.*\(mean, count\)")

    def test_the_accuracy_skips_unknown_labels(self):
        def measure(model, batch):
            return {"scores": torch.eye(3)[batch[1]], "labels": torch.where(batch[1] == 1, 1, -1)}

        data = TensorDataset(X, Y)
        (_, update), _ = run(lambda: consilium.fit(line(), data, test=data, step=lambda m, b: m(b[0]).mean(), measure=measure))
        self.assertEqual((update["metrics"]["accuracy"], update["denominators"]["accuracy"]), (1, ILL.mean()))

    def test_each_binary_outcome_has_an_auc(self):
        def measure(model, batch):
            return {"scores": model(batch[0]).sigmoid().expand(-1, 2), "labels": torch.stack([batch[1], 1 - batch[1]], 1)}

        data = TensorDataset(X, Y)
        (packed, update), _ = run(lambda: consilium.fit(line(), data, test=data, step=lambda m, b: m(b[0]).mean(), measure=measure))
        self.assertEqual((packed["metrics"], update["metrics"]["auc_1"], update["metrics"]["auc_2"]), (["auc_1", "auc_2"], 1, 0))
        self.assertEqual(update["values"][-120:].tolist(), [*ILL, *~ILL])

    def test_modules_of_a_loss_are_found(self):
        entropy, absolute = nn.CrossEntropyLoss(torch.ones(2)), nn.L1Loss()
        inner = functools.partial(lambda loss, x: loss(x), absolute)
        self.assertCountEqual(model_loss.modules_of(lambda model, batch: entropy(batch) + inner(batch)), [entropy, absolute])

    def test_faults_are_found(self):
        def dice(model, batch):
            p = model(batch[0])[:, 0].sigmoid()
            return 1 - 2 * (p * batch[1]).sum() / (p.sum() + batch[1].sum())

        data = TensorDataset(X, Y)
        for layer, step, test, want in [
                (nn.Dropout(), cross_entropy, data, "^$"), (nn.Identity(), dice, data, "not the weighted mean"),
                (nn.Identity(), lambda m, b: m(b[0]).sum(), data, "not the weighted mean"),
                (nn.BatchNorm1d(2), cross_entropy, data, "BatchNorm"),
                (nn.Identity(), lambda m, b: m(b[0]).round().mean(), data, "gradient is zero"),
                (nn.Identity(), lambda m, b: (m(b[0]) * torch.rand(1)).mean(), data, "unverified.*random"),
                (nn.Identity(), cross_entropy, None, r"regardless of patient.*patients\(\)")]:
            model = nn.Sequential(nn.Linear(1, 2), layer)
            before = np.concatenate([value.reshape(-1) for value in model.state_dict().values()])
            (packed,), _ = run(lambda: consilium.fit(model, data, test=test, step=step), [])
            self.assertRegex("".join(packed["faults"]), want)
            np.testing.assert_array_equal(packed["values"], before.astype("f4"), "the first model has seen data")


class Flower(unittest.TestCase):
    def test_a_record_is_a_copy(self):
        weights = torch.zeros(2)
        record = flower.ArrayRecord({"w": weights})
        weights += 1
        self.assertEqual(record["w"].tolist(), [0, 0])

    def test_arrays_are_matched_by_name(self):
        self.assertEqual(flower._in_order(flower.ArrayRecord({"b": [2], "a": [1]}), ["a", "b"]), [1, 2])
        self.assertEqual(flower._in_order(flower.ArrayRecord([[1], [2]]), ["a", "b"]), [1, 2])
        self.assertRaisesRegex(SystemExit, "b, c", flower._in_order, flower.ArrayRecord({"a": [1], "c": [2]}), ["a", "b"])

"""A Dataset that opens a file, or is prepared by worker_init_fn, gives the gradient of its examples with any number of workers."""
import os, struct, tempfile, time, unittest, warnings

import numpy as np
import torch
from torch.nn import functional
from torch.utils.data import DataLoader, Dataset, Subset

import consilium
from test_fit import X, Y, gradient, line, run

RECORD = 1024  # bytes, so that the file is longer than a buffer


class Records(Dataset):
    """Opens its file at the first read."""

    def __init__(self, path, buffering=0):
        self.path, self.buffering, self.file, self.opener = path, buffering, None, None

    def __len__(self):
        return len(X)

    def open(self):
        self.file, self.opener = open(self.path, "rb", buffering=self.buffering), os.getpid()
        return self

    def __getitem__(self, index):
        if self.file is None:
            self.open()
        self.file.seek(RECORD * index)
        time.sleep(0.0005)  # in which another process would move a shared position
        return torch.tensor(struct.unpack_from("f", self.file.read(RECORD))), Y[index]


class Workers(unittest.TestCase):
    def setUp(self):
        file = self.enterContext(tempfile.NamedTemporaryFile())
        file.write(b"".join(struct.pack("f", x).ljust(RECORD) for x in X[:, 0].tolist()))
        file.flush()
        self.path = file.name
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore")  # of more workers than cores, and of open files

    def train(self, data, rounds=({}, {}), inspect=True, **options):
        """Requires the gradient and the test loss of the right examples, and returns the frames."""
        learn, test = (DataLoader(Subset(data, part), 60, **options) for part in (range(40), range(40, 60)))
        frames, _ = run(lambda: consilium.fit(line(), learn, test=test, epochs=2), rounds, takes_loop=True, inspect=inspect, metrics=["loss"])

        model = line()
        losses = functional.binary_cross_entropy_with_logits(model(X)[:, 0], Y.float(), reduction="none")
        want = gradient(model, losses[:40].mean())
        for update in frames[1:]:
            np.testing.assert_allclose(update["values"][:2], want, atol=1e-6)
            self.assertAlmostEqual(update["metrics"]["loss"], losses[40:].mean().item(), 5)
        self.assertEqual(frames[0].get("faults", []), [])
        return frames

    def test_each_opens_its_own_file(self):
        class Connected(Records):
            """Like a database's connection, its handle is of use only to the process that has opened it."""

            def __getitem__(self, index):
                x, y = super().__getitem__(index)
                return x * (self.opener == os.getpid()), y

        for workers, inspect in (2, True), (2, False), (0, True):
            self.train(Connected(self.path), inspect=inspect, num_workers=workers)

    def test_a_file_that_the_script_has_opened_is_not_shared(self):
        for workers, buffering in (2, 0), (1, 4000):
            self.train(Records(self.path, buffering).open(), num_workers=workers)

    def test_the_lines_after_fit_find_the_dataset_unread(self):
        data = Records(self.path)
        with_workers = self.train(data, [{"result": True}], inspect=False, num_workers=2)
        self.assertIsNone(data.file)
        self.assertEqual(with_workers[0]["split"], self.train(data, [], inspect=False)[0]["split"])

    def test_worker_init_fn_prepares_every_read(self):
        class Unprepared(Records):
            factor = 0

            def __getitem__(self, index):
                x, y = super().__getitem__(index)
                return self.factor * x + 0 * torch.utils.data.get_worker_info().id, y

        def prepare(worker):
            torch.utils.data.get_worker_info().dataset.dataset.factor = 1

        self.train(Unprepared(self.path), num_workers=2, worker_init_fn=prepare)

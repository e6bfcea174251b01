"""What a plain PyTorch script is told when it first meets the library."""
import os, pathlib, subprocess, sys, unittest

import torch
from torch.utils.data import DataLoader, TensorDataset

import consilium
from test_fit import X, Y, line, run

DATA = TensorDataset(X, Y)


class FirstRun(unittest.TestCase):
    def test_an_older_node_is_not_left_to_ignore_a_loader(self):
        for arguments in ({"data": DataLoader(DATA)}, {"data": DATA, "test": DataLoader(DATA)}):
            with self.assertRaisesRegex(SystemExit, "0.15.0 or later"):
                run(lambda: consilium.fit(line(), **arguments))

    def test_all_settings_of_a_loop_get_their_flags_at_once(self):
        model = line()
        optimizer = torch.optim.Adam(model.parameters())
        with self.assertRaisesRegex(TypeError, "(?s)lr: .*--rate.*batch_size: .*--batch.*max_epochs: write epochs="):
            consilium.fit(model, DATA, optimizer=optimizer, lr=0.1, batch_size=8, max_epochs=2)
        with self.assertRaisesRegex(TypeError, "optimizer="):
            consilium.fit(model, DATA, optimizer)
        with self.assertRaisesRegex(TypeError, "unexpected keyword argument 'outcom'"):
            consilium.fit(model, inputs="marker", outcom="ill")

    def test_a_program_without_a_node_says_how_to_start_it(self):
        environment = {**os.environ, "PYTHONPATH": str(pathlib.Path(consilium.__file__).parents[1])}
        for typed in ("", "yes\n"):
            ended = subprocess.run([sys.executable, "-c", "import consilium; consilium.start()"], input=typed, text=True,
                                   capture_output=True, env=environment)
            self.assertEqual(ended.returncode, 1)
            self.assertRegex(ended.stderr, "started by a node.*\n  hospital-node demo TABLE.csv --program .*python")

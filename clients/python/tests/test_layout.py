"""The library's layers, its earlier names, and the kinds of its findings."""
import ast, dataclasses, graphlib, io, os, pathlib, pickle, re, shutil, subprocess, sys, tempfile, unittest
from unittest import mock

import torch
from torch import nn

import consilium
from consilium._node import launch
from test_fit import TABLE, line, run

LIBRARY = pathlib.Path(consilium.__file__).parent
LAYERS = [{"torchrun", "version", "old_names"}, {"_node"}, {"_model"}, {"_data"}, {"_fit"}, {"_checks"}, {"_adapters"},
          {"client", "training", "fitting", "flower", "nvflare", "__init__"}]


def imports():
    """The modules that each module imports, also within a function."""
    files = {".".join(file.relative_to(LIBRARY).with_suffix("").parts): file for file in LIBRARY.rglob("*.py")}
    found = {name: set() for name in files}
    for name, file in files.items():
        for node in ast.walk(ast.parse(file.read_text("utf-8"))):
            if isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith("consilium")):
                path = [*name.split(".")[:-node.level], *filter(None, [node.module])] if node.level else node.module.split(".")[1:]
                found[name] |= {".".join(path), *(".".join([*path, alias.name]) for alias in node.names)} & files.keys()
    return found


def python(code, library):
    environment = {**os.environ, "PYTHONPATH": str(library), "CONSILIUM_PROGRAM": ""}
    return subprocess.run([sys.executable, "-B", "-c", code], cwd=library, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=environment)


class Layers(unittest.TestCase):
    def test_imports_point_down(self):
        rank = {place: i for i, layer in enumerate(LAYERS) for place in layer}
        upward = [(name, other) for name, others in imports().items() for other in others
                  if rank[other.split(".")[0]] > rank[name.split(".")[0]]]
        self.assertEqual(upward, [])

    def test_there_is_no_circle(self):
        self.assertIn("_node.task", imports()["_node.rounds"])
        graphlib.TopologicalSorter(imports()).prepare()

    def test_every_new_tensor_names_its_device(self):
        # A script may have called torch.set_default_device.
        factory = re.compile(r"torch\.(zeros|ones|full|empty|eye|tensor|as_tensor|arange|linspace|rand|randn|randint|randperm)")
        calls = [(file.name, node) for file in LIBRARY.rglob("*.py") for node in ast.walk(ast.parse(file.read_text("utf-8")))
                 if isinstance(node, ast.Call) and factory.fullmatch(ast.unparse(node.func))]
        self.assertGreater(len(calls), 10)
        self.assertEqual([(name, call.lineno) for name, call in calls if "device" not in [key.arg for key in call.keywords]], [])

    def test_an_own_loop_and_the_adapters_need_no_torch(self):
        done = python("import consilium.flower, consilium.nvflare, sys; consilium.run, consilium.load; print('torch' in sys.modules)", LIBRARY.parent)
        self.assertEqual((done.stdout, done.stderr), ("False\n", ""))


class EarlierNames(unittest.TestCase):
    def test_files_of_an_older_node_do_not_win(self):
        with tempfile.TemporaryDirectory() as folder:
            shutil.copytree(LIBRARY, f"{folder}/consilium")
            pathlib.Path(folder, "consilium/norms.py").write_text("raise SystemExit('stale')")
            done = python("from consilium import norms; print(norms.__name__)", folder)
        self.assertEqual((done.stdout, done.stderr), ("consilium._model.groupnorm\n", ""))

    def test_a_pickled_scaler_names_no_private_module(self):
        pickled = pickle.dumps(consilium.StandardScaler())
        self.assertIn(b"consilium.data_scaler", pickled)
        self.assertIs(type(pickle.loads(pickled)), consilium.StandardScaler)

    def test_a_checkpoint_with_the_statistics_of_0_15_loads(self):
        file = io.BytesIO()
        with mock.patch.object(consilium.Statistics, "__module__", "consilium.data_pooled"):
            torch.save(consilium.Statistics(300, 52.5), file)
        if torch.__version__ >= "2.7":
            torch.serialization.clear_safe_globals()
            torch.serialization.add_safe_globals([consilium.Statistics])
        self.assertEqual(torch.load(io.BytesIO(file.getvalue())).mean, 52.5)


class State(unittest.TestCase):
    def test_a_program_may_change_its_first_frame(self):
        def program():
            consilium.start()["rows"] = "a\n1\n"
            self.assertEqual(consilium.table()["a"].tolist(), [1])
            self.assertRaises(dataclasses.FrozenInstanceError, setattr, launch.start(), "rows", "")

        run(program, **TABLE)

    def test_findings_have_kinds(self):
        model = line(nn.BatchNorm1d(1, track_running_stats=False))

        def program():
            consilium.fit(model, inputs="size", outcome="size", norm="joint")
            self.fail("this line is noted, and never runs")

        (packed,), _ = run(program, [], **TABLE)
        self.assertEqual([finding["kind"] for finding in packed["findings"]], ["warning", "note", "differs", "differs"])
        self.assertEqual([finding["name"] for finding in packed["findings"]], ["", "", "norm", "batch"])

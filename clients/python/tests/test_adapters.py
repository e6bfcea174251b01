"""The adapters for Flower and NVFlare. Whole clients are tested in node/trainer."""
import itertools, types, unittest

import numpy as np
import torch
from torch import nn

from consilium import flower, nvflare
from consilium._adapters import adapter
from consilium._checks import client_metrics as adapter_checks
from consilium._model import state as model_tensors
from test_fit import run


def keras_model():
    return [np.ones((2, 3)), np.zeros(3), np.ones(3), np.zeros(3), np.zeros(3), np.ones(3), np.ones((3, 1)), np.zeros(1)]


class Clients(unittest.TestCase):
    def test_a_flower_client_with_a_list(self):
        class Client(flower.NumPyClient):
            def fit(self, arrays, config):
                nvflare.SummaryWriter().add_scalar("loss", 1)
                return arrays, 100, {"loss": 1}

        nodes = set()
        app = flower.ClientApp(lambda context: nodes.add(context.node_id) or Client())
        options = types.SimpleNamespace(model="test_adapters:keras_model", metrics=[])
        (packed, *_), log = run(lambda: flower._serve(app, options), [{"evaluate": False}] * 2, number=3)
        self.assertEqual([t["name"] for t in packed["tensors"] if t["kind"] == "statistic"], ["4", "5"])
        self.assertEqual((nodes, log.count("SummaryWriter"), log.count("the client's training")), ({3}, 1, 1))

    def test_statistics_are_told_from_the_other_vectors_of_a_list(self):
        torch.manual_seed(0)
        trained = nn.Sequential(nn.Linear(8, 8), nn.BatchNorm1d(8), nn.PReLU(8), nn.Linear(8, 8), nn.BatchNorm1d(8, affine=False))
        trained(torch.randn(9, 8))
        for model, has_counts in itertools.product((trained, nn.TransformerEncoderLayer(8, 1, 8), nn.LSTM(8, 8)), (False, True)):
            state = {name: value for name, value in model.state_dict().items() if has_counts or value.ndim}
            found = adapter.statistics({str(i): value.numpy() for i, value in enumerate(state.values())})
            self.assertEqual([list(state)[int(i)] for i in found], [name for name in state if "running_" in name])

    def test_a_record_takes_its_arrays_by_keyword(self):
        for form, arrays in dict(torch_state_dict={"0": torch.ones(1)}, numpy_ndarrays=[np.ones(1)], array_dict={"0": flower.Array([1])}).items():
            self.assertEqual(flower.ArrayRecord(**{form: arrays})["0"].tolist(), [1])


class Metrics(unittest.TestCase):
    def named(self, model, kinds, measure, train):
        """The metrics that are named, of a client that reports each both before and after it trains."""
        names = ["loss", "accuracy", "later_loss", "later_accuracy"]
        trials = adapter_checks.try_metrics(model, names, kinds)
        try:
            while task := next(trials):
                before, trained = measure(task.arrays()), train(task.arrays())
                task.answer(trained, 1, 1, dict(zip(names, (*before, *measure(trained)))))
        except StopIteration as end:
            return {fault.text.split()[2] for fault in end.value}

    def tables(self):
        """A strong signal, a weak one, and an outcome of 2 %."""
        for seed, (signal, share) in itertools.product(range(3), [(9, 0.5), (0.2, 0.5), (1, 0.02)]):
            random = np.random.RandomState(seed)
            x = random.normal(size=(200, 3)).astype("f4")
            risk = signal * x[:, 0] + random.normal(size=200)
            yield x, (risk > np.quantile(risk, 1 - share)).astype("f4"), signal > 1

    def test_in_numpy(self):
        for x, y, is_strong in self.tables():
            def measure(arrays):
                logits = x @ arrays[0] + arrays[1]
                return np.mean(np.logaddexp(0, logits) - y * logits), np.mean((logits > 0) == y)

            def train(arrays):
                for _ in range(10):
                    error = 1 / (1 + np.exp(-x @ arrays[0] - arrays[1])) - y
                    arrays = [arrays[0] - 0.1 * error @ x / len(x), arrays[1] - 0.1 * error.mean()]
                return arrays

            found = self.named({"w": np.zeros(3), "b": np.zeros(1)}, {}, measure, train)
            self.assertFalse(found & {"loss", "accuracy"})
            self.assertTrue("later_accuracy" in found or not is_strong)

    def test_in_pytorch(self):
        torch.manual_seed(0)
        for x, y, is_strong in self.tables():
            x, y, model = torch.tensor(x), torch.tensor(y)[:, None], nn.Sequential(nn.Linear(3, 8), nn.ReLU(), nn.Linear(8, 1))

            def measure(arrays):
                model.load_state_dict(dict(zip(model.state_dict(), map(torch.tensor, arrays))))
                return nn.BCEWithLogitsLoss()(model(x), y).item(), ((model(x) > 0) == y).float().mean()

            def train(arrays):
                sgd = torch.optim.SGD(model.parameters(), 0.5)
                for _ in range(3):
                    sgd.zero_grad()
                    nn.BCEWithLogitsLoss()(model(x), y).backward()
                    sgd.step()
                return [value.numpy() for value in model.state_dict().values()]

            found = self.named(model.state_dict(), model_tensors.kinds(model), measure, train)
            self.assertFalse(found & {"loss", "accuracy"})
            self.assertTrue(len(found) == 2 or not is_strong)

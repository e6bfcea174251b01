"""consilium.StandardScaler, and the checks for a hospital's own scaling and for a silent start. node/trainer tests the sums."""
import copy, importlib.util, pickle, unittest

import numpy as np
import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

import consilium
from test_fit import run

POOLED = np.random.RandomState(0).normal([60, 140, 2], [12, 4, 1], (300, 3))
OWN = POOLED[:80]


def with_figures(program, *fits):
    """Runs a program whose node has summed these arrays."""
    scalers = [[dict(count=np.isfinite(c).sum(), mean=np.nanmean(c), variance=np.nanvar(c)) for c in np.asarray(x).T] for x in fits]
    return run(program, [], pools_scalers=True, scalers=scalers)


class Scaler(unittest.TestCase):
    @unittest.skipUnless(all(map(importlib.util.find_spec, ("sklearn", "pandas"))), "needs scikit-learn and pandas")
    def test_it_equals_scikit_learns_on_the_pooled_rows(self):
        import pandas
        from sklearn import compose, preprocessing
        table = pandas.DataFrame(POOLED, columns=["age", "sodium", "lactate"]).assign(old=POOLED[:, 0] > 60, none=0).astype(float)
        table.loc[::7, "age"] = np.nan

        def program():
            for options in {}, dict(with_mean=False), dict(with_std=False):
                want = preprocessing.StandardScaler(**options).fit(table)
                got = consilium.StandardScaler(**options).fit(table[:80])
                self.assertNotIn(b"consilium", pickle.dumps(got))
                self.assertIs(type(copy.deepcopy(got)), consilium.StandardScaler)
                for scaler in got, pickle.loads(pickle.dumps(got)):
                    self.assertEqual(vars(scaler).keys() - {"bounds"}, vars(want).keys())
                    np.testing.assert_equal(scaler.n_samples_seen_, want.n_samples_seen_)
                    np.testing.assert_allclose(scaler.transform(table), want.transform(table))

            some = compose.make_column_transformer((consilium.StandardScaler(), ["sodium"])).fit(table[:80])
            np.testing.assert_allclose(some.transform(table), preprocessing.scale(table[["sodium"]]))
        with_figures(program, table, table, table, table[["sodium"]])

    def test_a_target_is_scaled_and_restored_and_the_scripts_seed_stays(self):
        def program():
            state = torch.manual_seed(42).get_state()
            scaler, y = consilium.StandardScaler(), POOLED[:, :1]
            scaled = scaler.fit_transform(y[:80])
            np.testing.assert_allclose(scaled, (y[:80] - y.mean()) / y.std())
            np.testing.assert_allclose(pickle.loads(pickle.dumps(scaler)).inverse_transform(scaled), y[:80])
            self.assertTrue(torch.equal(torch.get_rng_state(), state))
        with_figures(program, POOLED[:, :1])

    def test_what_cannot_be_summed_is_refused(self):
        scaler = consilium.StandardScaler()
        for want, program in [("has begun", lambda: consilium.run(nn.Linear(1, 1), lambda *_: scaler.fit(OWN))),
                              ("partial_fit", lambda: scaler.partial_fit(OWN)),
                              ("sample_weight", lambda: scaler.fit(OWN, sample_weight=OWN[:, 0])),
                              ("column 1", lambda: scaler.fit([[1, np.inf]]))]:
            self.assertRaisesRegex((SystemExit, ValueError), want, run, program, pools_scalers=True)
        self.assertRaisesRegex(SystemExit, "upgrade", run, lambda: scaler.fit(OWN))


class Checks(unittest.TestCase):
    def test_only_a_hospitals_own_scaling_shows(self):
        def by_loop(learn, test):
            loaders = DataLoader(learn), list(test)
            consilium.run(nn.Linear(3, 1), lambda *_: len(loaders))

        def by_fit(learn, test):
            consilium.fit(nn.Linear(3, 1), learn, nn.MSELoss(), test=test)

        def program():
            x = torch.tensor(prepare(OWN)).float()
            train(*(TensorDataset(part, torch.ones(len(part))) for part in (x[:60], x[60:])))

        for number, (want, prepare) in enumerate([
                (True, lambda x: (x - x[:60].mean(0)) / x[:60].std(0, ddof=1)),
                (True, lambda x: (x - x.mean(0)) / x.std(0)),
                (True, lambda x: (x - x.min(0)) / np.ptp(x, axis=0)),
                (False, lambda x: (x - POOLED.mean(0)) / POOLED.std(0)),
                (False, lambda x: (x - x.mean(1, keepdims=True)) / x.std(1, keepdims=True)),
                (False, lambda x: np.clip((x - [60, 140, 2]) / [12, 4, 1], 0, 1)),
                (False, consilium.StandardScaler().fit_transform)]):
            for train in by_loop, by_fit:
                self.assertEqual(with_figures(program)[0][0]["looks_scaled"], want, (number, train))

    def test_a_silent_start_hides_no_cox_loss_and_accuses_no_mean(self):
        def cox(model, batch):
            risk = model(batch[0])[batch[1].argsort(), 0]
            return (risk.logcumsumexp(0) - risk).mean()

        def penalised(model, batch):
            return cox(model, batch) + sum(p.square().sum() for p in model.parameters()) / 1000

        def mean(model, batch):
            return (model(batch[0])[:, 0] - batch[1]).square().mean()

        torch.manual_seed(0)
        data = TensorDataset(torch.rand(60, 2), torch.rand(60))
        for head in [], [nn.Linear(1, 1)]:
            model = nn.Sequential(nn.Linear(2, 1), nn.BatchNorm1d(1), nn.ReLU(), *head)
            nn.init.constant_(model[0].bias, -4)
            before = torch.cat([x.reshape(-1) for x in model.state_dict().values()])
            for step in cox, penalised, mean:
                (packed,), _ = run(lambda: consilium.fit(model, data, test=data, step=step), [])
                self.assertEqual([fault.count("Cox") for fault in packed["faults"][1:]], [] if step is mean else [1], packed["faults"])
                np.testing.assert_equal(packed["values"], before.numpy())

"""missing="indicator" against plain PyTorch on a table that is prepared in the same way."""
import unittest

import numpy as np
import torch
from torch import nn
from torch.nn import functional

import consilium, mock_gpu
from test_fit import ILL, MARKER, TABLE, gradient, run

setUpModule = mock_gpu.hide_real_one

ROWS = np.arange(60)
LACKS_MARKER, LACKS_WARD, LACKS_OUTCOME = ROWS % 3 == 0, ROWS % 4 == 0, ROWS % 10 == 0
CELLS = zip(np.where(LACKS_MARKER, "", (MARKER + 3).astype(str)), np.where(LACKS_WARD, "", np.where(ROWS % 5 < 2, "a", "b")), ROWS,
            np.where(LACKS_OUTCOME, "", np.where(ILL, "yes", "no")))
INCOMPLETE = dict(rows="marker,ward,age,ill\n" + "".join(",".join(map(str, row)) + "\n" for row in CELLS), test=TABLE["test"],
                  levels={"ward": ["a", "b"], **TABLE["levels"]}, ranges={"marker": [0, 10], "age": [0, 100]}, indicates_missing=True,
                  pooled={"marker": dict(count=99, mean=3.1, sd=0.5), "age": dict(count=99, mean=20, sd=10)})


class Missing(unittest.TestCase):
    def test_it_trains_and_predicts_as_on_the_prepared_table(self):
        model = nn.Linear(7, 1)
        for standardise, (centre, unit), (middle, half) in (False, (5, 5), (50, 50)), (True, (3.1, 0.5), (20, 10)):
            x = torch.tensor(np.column_stack([np.where(LACKS_MARKER, 0, (MARKER + 3 - centre) / unit), LACKS_MARKER,
                                              (ROWS % 5 < 2) & ~LACKS_WARD, (ROWS % 5 >= 2) & ~LACKS_WARD, LACKS_WARD,
                                              (ROWS - middle) / half, np.zeros(60)]), dtype=torch.float32)
            (packed, update, prediction), _ = run(
                lambda: consilium.fit(model, inputs=["marker", "ward", "age"], outcome="ill", missing="indicator", standardise=standardise),
                [{}, {"predict": True}], **INCOMPLETE)

            used = (ROWS < 40) & ~LACKS_OUTCOME
            loss = functional.binary_cross_entropy_with_logits(model(x[used])[:, 0], torch.tensor(ILL[used]).float())
            self.assertEqual((packed["missing"], packed["faults"], update["examples"], update["tested"]), ("indicator", [], 36, 18))
            np.testing.assert_allclose(update["values"][:8], gradient(model, loss), atol=1e-6)
            np.testing.assert_allclose(prediction["values"], model(x).detach().sigmoid()[:, 0], atol=1e-6)

    def test_it_is_refused_where_it_cannot_apply(self):
        def short_form(missing):
            return lambda: consilium.fit(nn.Linear(2, 1), inputs="marker", outcome="ill", missing=missing)

        with self.assertRaisesRegex(TypeError, "must be"):
            run(short_form("mean"), **INCOMPLETE)
        with self.assertRaisesRegex(TypeError, "needs inputs and outcome"):
            run(lambda: consilium.fit(nn.Linear(2, 1), [], missing="indicator"), **INCOMPLETE)
        with self.assertRaisesRegex(SystemExit, "0.9.0"):
            run(short_form("indicator"), **TABLE)

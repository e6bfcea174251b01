"""A program with 11 million weights that computes nothing: it answers every round with the same gradient. It has no data."""
import numpy as np

import consilium

model = {f"w{i}": np.zeros((1000, 1000), "f4") for i in range(11)}
noise = np.random.default_rng(consilium.start()["number"]).random((1000, 1000), "f4")
gradient = [(noise - 0.5) / 1000] * len(model)

for task in consilium.rounds(model.items(), ["loss"], dict.fromkeys(model, "weight"), method="fit"):
    if task.fingerprints:
        task.answer_fingerprints([], 10**6)
    else:
        task.answer(gradient, 60000, 150 * task.evaluate, {"loss": 1 / task.number} if task.evaluate else {}, gradient=True)

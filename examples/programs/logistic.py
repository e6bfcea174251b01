"""scikit-learn: a logistic regression on the hospitals' own tables. The study's settings name the outcome.

    hospital-node demo --task heart --data data/heart --program 'python3 logistic.py' --setting outcome=disease
"""
import consilium
import numpy as np
from sklearn.linear_model import SGDClassifier

table, outcome = consilium.table(), consilium.start()["settings"]["outcome"]
names = sorted(name for name, column in table.items() if column.dtype.kind == "f" and name != outcome)
x, y = np.column_stack([table[name] for name in names]), table[outcome]
x = np.arcsinh(np.nan_to_num(x)) / 3  # about 1, and the same at every hospital
known = ~np.isnan(y)  # new patients have no outcome yet
test = known & (np.arange(len(y)) % 3 == 0)
learn = known & ~test

model = SGDClassifier(loss="log_loss", alpha=0.001, learning_rate="constant", eta0=0.01)
# scikit-learn sets these when it fits. Here the weights come from the node, and are used before any fit.
model.classes_, model.t_ = np.array([0, 1]), 1.0
for task in consilium.rounds([("coef", np.zeros((1, len(names)), "f4")), ("intercept", np.zeros(1, "f4"))], ["accuracy"]):
    model.coef_, model.intercept_ = (a.astype(float) for a in task.arrays())
    if task.predict:  # hospital-node predict --home H --study NAME new.csv
        task.predictions(model.predict_proba(x)[:, 1])
        continue
    accuracy = model.score(x[test], y[test]) if test.any() else 0
    if task.train:
        for _ in range(5):
            model.partial_fit(x[learn], y[learn], classes=[0, 1])
    task.answer([model.coef_, model.intercept_], learn.sum(), test.sum(), {"accuracy": accuracy})

"""Shows that frozen tensors cost no traffic in a round: a head of 10,000 weights changes at random, on a frozen body of any size.

    hospital-node demo --program 'python3 frozen.py' --setting body=10000000 --rounds 2 --json
"""
import consilium
import numpy as np

body = np.ones(consilium.start()["settings"].get("body", 1), "f4")
for task in consilium.rounds([("body", body), ("head", np.zeros(10_000, "f4"))], kinds={"body": "fixed"}):
    head = task.received()["head"]
    task.answer([body, head + np.random.normal(0, 0.01, head.shape)], examples=100)

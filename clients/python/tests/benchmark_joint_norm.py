"""Prints the processor time and the peak memory of a step of ResNet-18, with joint statistics and with norm="local". It needs torchvision.

    cd clients/python && PYTHONPATH=. python3 tests/benchmark_joint_norm.py
"""
import resource, statistics, subprocess, sys, time

import numpy as np
import torch, torchvision

from consilium._data.batches import Examples
from consilium._fit.joint_norm import JointNorms
from consilium._fit.learner import Learner
from consilium._model import state

BATCH, SIDE, STEPS = 16, 96, 12


def measure(norm: str) -> None:
    torch.set_num_threads(1)
    model = torchvision.models.resnet18(num_classes=10)
    data = torch.utils.data.TensorDataset(torch.randn(BATCH, 3, SIDE, SIDE), torch.arange(BATCH) % 10)
    examples = Examples(data, torch.device("cpu"), torch.float32)
    learner = Learner(model, state.kinds(model), examples, examples, lambda model, batch: torch.nn.functional.cross_entropy(model(batch[0]), batch[1]))

    sizes = JointNorms(learner.batch_norms()).sizes
    averages = np.zeros(sum(sizes), "f4")
    averages[np.cumsum(sizes) - 1] = 1  # the evidence by which every layer is joint

    seconds = []
    for number in range(1, STEPS + 1):
        began = time.process_time()
        learner.backward_jointly(BATCH, number, number, averages) if norm == "joint" else learner.backward(BATCH, number)
        seconds.append(time.process_time() - began)
    print(f"{norm}: {statistics.median(seconds[2:]):.3f} s, {resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10} MiB")


if __name__ == "__main__":
    for norm in sys.argv[1:]:
        measure(norm)
    for norm in () if sys.argv[1:] else ("local", "joint"):  # a process each, since a peak cannot be reset
        subprocess.run([sys.executable, __file__, norm], check=True)

"""One rank of DistributedDataParallel over gloo, the unprotected baseline of a step. It prints a line after each step.

    python3 ddp.py RENDEZVOUS_FILE RANK RANKS BATCH SIDE STEPS
"""
import sys

import torch
from resnet18 import model

rank, ranks, batch, side, steps = map(int, sys.argv[2:])
torch.distributed.init_process_group("gloo", init_method=f"file://{sys.argv[1]}", rank=rank, world_size=ranks)
parallel = torch.nn.parallel.DistributedDataParallel(model)
optimiser = torch.optim.Adam(parallel.parameters())
images, labels = torch.rand(batch // ranks, 3, side, side), torch.randint(10, (batch // ranks,))

for _ in range(steps):
    optimiser.zero_grad()
    torch.nn.functional.cross_entropy(parallel(images), labels).backward()
    optimiser.step()
    print("step", flush=True)

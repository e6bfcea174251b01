"""One rank of DistributedDataParallel over gloo, the unprotected baseline of a step. It prints a line after each step.

    python3 ddp.py PROGRAM RENDEZVOUS_FILE RANK RANKS BATCH SIDE STEPS COMPRESSION

PROGRAM defines the model. COMPRESSION is the rank of PowerSGD, or 0 for plain all-reduce.
"""
import runpy, sys

import torch
from torch.distributed.algorithms.ddp_comm_hooks import powerSGD_hook

model = runpy.run_path(sys.argv[1])["model"]
rank, ranks, batch, side, steps, compression = map(int, sys.argv[3:])
torch.distributed.init_process_group("gloo", init_method=f"file://{sys.argv[2]}", rank=rank, world_size=ranks)
if compression:  # one bucket, since the hook's all-reduces of several may start in another order at each rank, which gloo does not allow
    torch.distributed._DEFAULT_FIRST_BUCKET_BYTES = 1000 << 20  # the first bucket has a limit of its own
    parallel = torch.nn.parallel.DistributedDataParallel(model, bucket_cap_mb=1000)
    parallel.register_comm_hook(powerSGD_hook.PowerSGDState(None, compression, start_powerSGD_iter=2), powerSGD_hook.powerSGD_hook)
else:
    parallel = torch.nn.parallel.DistributedDataParallel(model)
optimiser = torch.optim.Adam(parallel.parameters())
first = next(model.parameters())
channels = first.shape[1] if first.ndim == 4 else 1
images, labels = torch.rand(batch // ranks, channels, side, side), torch.randint(10, (batch // ranks,))

for _ in range(steps):
    optimiser.zero_grad()
    torch.nn.functional.cross_entropy(parallel(images), labels).backward()
    optimiser.step()
    print("step", flush=True)

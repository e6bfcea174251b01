"""A training program that fails unless its sandbox shows exactly the files that the study's settings expect."""
import glob, importlib, os

import consilium
import numpy as np

PLANTED = ["/srv/export.csv", "/etc/export.conf", "/var/tmp/export.csv", "/tmp/export.csv", "/run/export.csv", "/dev/shm/export.csv",
           "/var/lib/hospital-node/identity.key", "/data/xrays/1.png", "/data/other.csv", "/opt/library.py"]

start = consilium.start()
settings = start["settings"]
if "module" in settings:
    importlib.import_module(settings["module"])
if "readable" in settings:
    if sorted(path for path in PLANTED if os.access(path, os.R_OK)) != settings["readable"]:
        raise PermissionError
    read_only = ["/", "/usr", "/opt", "/data/xrays", *glob.glob("/run/*/*/")]
    if any(os.access(path, os.W_OK) for path in read_only) or not os.access("/dev/shm", os.W_OK):
        raise IsADirectoryError
if "in_place" in settings:
    with open("data/train/name") as file:
        if file.read().strip() != start["hospital"]:
            raise LookupError
    if os.path.islink("data") != settings["in_place"] or os.access("data/train/name", os.W_OK) == settings["in_place"]:
        raise NotADirectoryError

for task in consilium.rounds([("weights", np.zeros(3, "f4"))]):
    task.answer([task.received()["weights"] + 0.01], examples=100)

"""Invents the patients of four hospitals, and new ones to compare models on: data/NAME.csv, with volumes beside the tables."""
import csv, pathlib

import nibabel, numpy as np

HOSPITALS = {"north": (150, 0.15), "south": (120, 0.2), "east": (100, 0.3), "west": (80, 0.7), "new": (200, 0.3)}  # patients, sepsis
USUAL, ALARMING = "stable ward review plan pain wound home today".split(), "fever confused hypotensive".split()
random, folder = np.random.RandomState(1), pathlib.Path("data")
folder.mkdir(exist_ok=True)

for hospital, (patients, prevalence) in HOSPITALS.items():
    with open(folder / f"{hospital}.csv", "w", newline="") as file:
        table = csv.writer(file)
        table.writerow(["scan", "mask", "note", "age", "crp", "sepsis"])

        for number in range(patients):
            centre = random.uniform(3, 9, (3, 1, 1, 1))
            lesion = np.linalg.norm(np.indices((12, 12, 12)) - centre, axis=0) < random.uniform(2.5, 4)
            names = [f"{hospital}-{number}-{kind}.nii.gz" for kind in ("scan", "mask")]
            for name, values in zip(names, (random.normal(40 + 60 * lesion, 25).astype("i2"), lesion.astype("u1"))):
                nibabel.save(nibabel.Nifti1Image(values, np.eye(4)), folder / name)

            ill = random.rand() < prevalence
            note = " ".join(random.choice(ALARMING if random.rand() < (0.5 if ill else 0.02) else USUAL) for _ in range(8))
            crp = np.clip(random.normal(150 if ill else 60, 40), 0, 300)
            table.writerow([*names, note, random.randint(18, 100), round(crp), "yes" if ill else "no"])

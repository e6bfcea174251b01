"""Writes the invented patients of docs/guide.md into the current folder.

The risk of readmission is not linear in what is known at discharge: it is high at both ends of BMI, HbA1c and sodium, and poor
kidneys matter most with a weak heart. One hospital has too few patients to learn that.
"""
import math
import random

HOSPITALS = {"aachen": (700, 66), "bern": (300, 71), "chur": (500, 62), "dresden": (500, 68)}  # patients, mean age


def patient(r: random.Random, mean_age: float) -> list[object]:
    def measure(mean: float, sd: float) -> tuple[float, float]:
        z = max(-2.5, min(2.5, r.gauss(0, 1)))
        return z, mean + sd * z

    (_, age), (b, bmi), (h, hba1c), (s, sodium) = measure(mean_age, 10), measure(27, 4), measure(7.2, 1), measure(139, 3)
    (k, egfr), (e, ejection), (_, systolic), (_, haemoglobin) = measure(70, 18), measure(52, 9), measure(135, 16), measure(13, 1.5)
    smoker = r.choice(["never", "never", "former", "current"])

    logit = -6 + (age - 66) / 10 + 2.2 * (abs(b) + abs(h) + abs(s)) + 2 * k * e - 0.6 * (k + e) + 0.8 * (smoker == "current")
    readmitted = r.random() < 1 / (1 + math.exp(-1.5 * logit))
    return [round(age), r.choice(["female", "male"]), smoker, round(bmi, 1), round(hba1c, 1), round(sodium), round(egfr), round(ejection),
            round(systolic), round(haemoglobin, 1), "yes" if readmitted else "no"]


for name, (patients, mean_age) in HOSPITALS.items():
    generator = random.Random(name)
    with open(f"{name}.csv", "w") as file:
        print("age,sex,smoker,bmi,hba1c,sodium,egfr,ejection,systolic,haemoglobin,readmitted", file=file)
        for _ in range(patients):
            print(*patient(generator, mean_age), sep=",", file=file)

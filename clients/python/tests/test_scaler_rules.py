"""What the library tells the node about a scaler's rows. node/trainer tests the rules."""
import unittest

import numpy as np

from consilium._data import scaler_rules

RANDOM = np.random.RandomState(0)
LABS = np.c_[RANDOM.randint(30, 90, 60), RANDOM.uniform(55, 110, 60).round(2), RANDOM.rand(60) < 0.3, RANDOM.randint(0, 4, 60)]
FLAGS = LABS[:, 2:]


def check(key, *fits, table=""):
    """Returns that key of each column of the last fit."""
    earlier = []
    for x in fits:
        fit = {"columns": [{} for _ in x.T]}
        earlier += scaler_rules.check(np.asarray(x, float), fit, earlier, table)
    return [column.get(key) for column in fit["columns"]]


class Rules(unittest.TestCase):
    def test_columns_are_compared_by_their_values(self):
        clipped, blanked = LABS.copy(), LABS.copy()
        clipped[7, 1], blanked[7, 1] = 50, np.nan
        others = np.delete(LABS, 7, 0)
        for second, want in [(LABS, [0] * 4), (others, [1] * 4), (others[:, [3, 1]], [1, 1]), (others[::-1, :2], [1, 1]),
                             (clipped, [0, 1, 0, 0]), (blanked, [0, 1, 0, 0]), (LABS[:48], [12] * 4),
                             (np.r_[LABS, LABS[[7] * 30]][:, 1:2], [1]), (LABS + 0.5, [None] * 4), (LABS[:0], [None] * 4)]:
            self.assertEqual(check("differing", LABS, second), want)
        self.assertEqual(check("differing", others, LABS[:, :1], LABS[:30], LABS), [0, 1, 1, 1])

    def test_float32_hides_no_near_copy(self):
        others = np.delete(LABS, 7, 0)
        self.assertEqual(check("differing", LABS / 7, (others / 7).astype("f4")), [1] * 4)
        self.assertEqual(check("differing", (LABS / 7).astype("f4"), others / 7), [1] * 4)

    def test_doses_are_no_copies_if_the_table_has_them_as_often(self):
        doses = np.r_[[0.1] * 30, [0.2] * 30, 2.7]
        table = "note,dose\n" + "".join(f"text,{dose}\n" for dose in doses) + "text,\n"
        for x, want in [(doses, None), (doses[5:].astype("f4"), None), (np.r_[doses, [2.7] * 8], 37), (doses * 3, 29)]:
            self.assertEqual(check("copies", np.c_[x], table=table), [want])
        self.assertEqual(check("copies", np.c_[doses]), [29])

    def test_a_near_copy_is_found_among_many_columns(self):
        wide = RANDOM.normal(size=(200, 300))
        self.assertEqual(check("differing", wide, wide[1:, ::-7]), [1] * 43)

    def test_other_patients_with_similar_counts_are_no_near_copy(self):
        random = np.random.RandomState(1)
        for rows in 40, 41:
            for _ in range(20):
                self.assertEqual(check("differing", random.rand(40, 10) < 0.3, random.rand(rows, 10) < 0.3), [None] * 10)

    def test_copies_count_once_unless_the_scaler_has_only_flags_and_scores(self):
        dose = np.r_[[27.0], np.zeros(59)]
        repeats = np.where(dose > 0, 9, 1)
        for x, want in [(np.c_[dose, LABS[:, 0]], 8), (np.c_[dose, LABS[:, 0]][:15], 8), (np.c_[dose / 10], 8),
                        (np.c_[dose, LABS[:, 1], np.full(60, np.nan)], 8), (np.c_[dose, FLAGS], None), (np.c_[dose / 2], None)]:
            self.assertEqual(check("copies", x.repeat(repeats[:len(x)], 0))[0], want)

    def test_equal_rows_of_dummies_are_no_copies_unless_chance_cannot_explain_them(self):
        patients = np.arange(601)
        dummies = np.c_[np.eye(15)[patients % 15], np.eye(2)[patients % 2]]
        self.assertEqual(check("copies", dummies) + check("copies", dummies[:600]), [None] * 34)

        flags = np.c_[np.arange(60) == 0, np.random.RandomState(1).rand(60, 30) < 0.3]
        self.assertEqual(check("copies", flags.repeat([5] * 59 + [4], 0))[0], 4)
        self.assertEqual(check("copies", np.c_[patients == 0, dummies].repeat(12, 0))[0], 11)

    def test_only_a_millionfold_square_beside_varying_rows_dominates(self):
        ratios = RANDOM.uniform(0.01, 0.1, 60)
        limit = 1000 * np.linalg.norm(ratios)
        for column, want in [([*ratios, 1.01 * limit], True), ([*ratios, np.nan, *[-7e8] * 9], True), ([*ratios, 0.99 * limit], None),
                             ([*ratios, 7e8, 3e8], None), ([0] * 60 + [1], None), ([1e-9] * 60 + [5], None), ([np.nan], None)]:
            self.assertEqual(check("dominated", np.c_[column]), [want], column[-3:])

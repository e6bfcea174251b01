"""The digest of a script's split, while files come and go."""
import itertools, unittest

from consilium._data import split


class Scans:
    """Has 40 examples. fails gets an example's index and the number of reads before."""

    def __init__(self, fails):
        self.fails, self.reads = fails, itertools.count()

    def __len__(self):
        return 40

    def __getitem__(self, index):
        if self.fails(index, next(self.reads)):
            raise OSError
        return index


class Outage(unittest.TestCase):
    def test_a_launch_that_meets_an_outage_has_no_digest(self):
        for fails in (lambda index, read: True, lambda index, read: read >= 50, lambda index, read: read < 3,
                      lambda index, read: 30 <= read < 35):
            self.assertEqual(split.digest(Scans(fails)), "")

    def test_a_few_damaged_examples_leave_the_digest(self):
        first, again = (split.digest(Scans(lambda index, read: index in (0, 17))) for _ in range(2))
        self.assertTrue(first)
        self.assertEqual(first, again)

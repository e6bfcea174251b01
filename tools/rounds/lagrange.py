"""Interpolation of vectors of polynomials over a prime field, for the schemes shamir and masked."""

import math
from operator import mul

from primitives import require


def interpolate(values: dict[int, list[int]], x: int, prime: int) -> list[int]:
    """Evaluate at x each polynomial t of least degree that has the value values[point][t] at every point."""
    weights = [math.prod((x - j) * pow(i - j, -1, prime) for j in values if j != i) % prime for i in values]
    return [sum(map(mul, weights, column)) % prime for column in zip(*values.values(), strict=True)]


def consistent_quorum(openings: dict[int, list[int]], k: int, prime: int) -> dict[int, list[int]]:
    """Return k of the openings, after checking that all others lie on their polynomials."""
    require(len(openings) >= k, "there are too few openings")

    quorum = dict(list(openings.items())[:k])
    for j in openings.keys() - quorum.keys():
        require(interpolate(quorum, j, prime) == openings[j], "the openings do not lie on the same polynomials")
    return quorum

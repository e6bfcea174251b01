"""Arithmetic in Z_Q[X]/(X^D + 1): "The ring" in docs/design/hybrid-format.md."""

import functools
import itertools
import math
from collections.abc import Sequence

D = 16384
PRIMES = (2305843009211596801, 2305843009211400193, 2305843009210515457, 2305843009210023937)
Q = math.prod(PRIMES)
t = 2**224

CRT_BASIS = [Q // q * pow(Q // q, -1, q) for q in PRIMES]
REV = [int(f"{k:014b}"[::-1], 2) for k in range(D)]

# A polynomial's coefficients or values: one list for each prime.
Residues = list[list[int]]


def psi(q: int) -> int:
    g = next(g for g in itertools.count(2) if pow(g, (q - 1) // 2, q) == q - 1)
    return pow(g, (q - 1) // (2 * D), q)


@functools.cache
def twiddles(root: int, q: int) -> list[int]:
    """Return root^rev(k) for each k."""
    powers = [1]
    while len(powers) < D:
        powers.append(powers[-1] * root % q)
    return [powers[k] for k in REV]


@functools.cache  # a secret serves many polynomials
def evaluate(coefficients: tuple[int, ...], q: int) -> list[int]:
    """Turn coefficients into values: the negacyclic transform, with Cooley-Tukey butterflies."""
    x = list(coefficients)
    factors = twiddles(psi(q), q)
    for level in range(14):
        half = D >> (level + 1)
        for start, factor in zip(range(0, D, 2 * half), factors[2**level :]):
            for i in range(start, start + half):
                u, v = x[i], x[i + half] * factor % q
                x[i], x[i + half] = u + v, u - v
    return [value % q for value in x]


def interpolate(values: list[int], q: int) -> list[int]:
    """Undo evaluate, level by level."""
    x = list(values)
    factors = twiddles(pow(psi(q), -1, q), q)
    for level in reversed(range(14)):
        half = D >> (level + 1)
        for start, factor in zip(range(0, D, 2 * half), factors[2**level :]):
            for i in range(start, start + half):
                u, v = x[i], x[i + half]
                x[i], x[i + half] = u + v, (u - v) * factor % q

    scale = pow(D, -1, q)
    return [coefficient * scale % q for coefficient in x]


def multiply(a_values: Residues, s: list[int], count: int) -> Residues:
    """Return the first count coefficients of a·s, given the values of a and the coefficients of s."""
    product = []
    for q, row in zip(PRIMES, a_values):
        values = [x * y % q for x, y in zip(row, evaluate(tuple(s), q))]
        product.append(interpolate(values, q)[:count])
    return product


def lift(residues: Sequence[int]) -> int:
    """Return the integer between -Q/2 and Q/2 that has these four residues."""
    x = sum(residue * basis for residue, basis in zip(residues, CRT_BASIS)) % Q
    return x - Q if x > Q // 2 else x

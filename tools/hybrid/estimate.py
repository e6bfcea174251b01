"""The cost of the primal lattice attack: docs/design/hybrid-format.md."""

from math import e, log2, pi, sqrt

from ring import D, Q

SIEVE_EXPONENT = 0.292

# The page's table: the standard deviations of the secret and the noise, and the block size.
PUBLISHED = [
    (4.5, 4.5 * sqrt(2), 746),
    (4.5 / sqrt(2), 4.5, 741),
    (2.25, 2.25, 735),
]


def least_block_size(sigma_s: float, sigma_e: float) -> tuple[int, int]:
    """Return the least beta that finds the secret, and a number of samples with which it does."""
    for beta in range(50, D):  # the formula for delta does not hold for smaller blocks
        log_delta = log2((pi * beta) ** (1 / beta) * beta / (2 * pi * e)) / (2 * beta - 2)
        log_scale = D * log2(sigma_e / sigma_s)

        # The logarithm of the right side is concave in mu, so the best integer is next to the zero of its derivative.
        peak = int(sqrt(((D + 1) * log2(Q) - log_scale) / log_delta)) - D - 1
        for mu in (peak, peak + 1):
            d = D + mu + 1
            if log2(sigma_e * sqrt(beta)) <= (2 * beta - d) * log_delta + (mu * log2(Q) + log_scale) / d:
                return beta, mu
    raise ValueError("no block size below D finds the secret")

"""Recompute the test vectors of docs/design/hybrid-format.md, decrypt a sum, and repeat the security estimate."""

import argparse
import json
import sys
from pathlib import Path
from typing import Any

import estimate
from deal import Deal, Round
from paillier import PrivateKey, PublicKey
from primitives import NOISE_TABLE, SECRET_TABLE, CheckError, be, ceil_div, join_be, join_le, require, sha256
from recipient import receive, sum_keys, sum_updates
from ring import PRIMES, psi

VECTORS = Path(__file__).resolve().parent / "../../protocol/internal/kahe/testdata"

Object = dict[str, Any]


def summary(data: bytes) -> Object:
    return {"bytes": len(data), "head": data[:32].hex(), "sha256": sha256(data).hex()}


def words(*rows: list[int]) -> Object:
    return summary(b"".join(join_le(row, 8) for row in rows))


def compare(published: Any, computed: Any, path: str = "") -> None:
    """Fail at the first difference, in the order of computation. A field that only one side has is a difference."""
    if isinstance(published, list) and isinstance(computed, list):
        compare(dict(enumerate(published)), dict(enumerate(computed)), path)
    elif isinstance(published, dict) and isinstance(computed, dict):
        for name in computed | published:
            field = f"{path}.{name}" if path else name
            require(name in published, f"{field} is missing")
            require(name in computed, f"{field} is not in the specification")
            compare(published[name], computed[name], field)
    else:
        require(published == computed, f"{path} is {published}, but the specification gives {computed}")


def check_constants(vector: Object) -> PrivateKey:
    computed = {
        "p": vector["p"],
        "q": vector["q"],
        "roots": words([psi(q) for q in PRIMES]),
        "secret_table": summary(join_be(SECRET_TABLE, 16)),
        "noise_table": summary(join_be(NOISE_TABLE, 16)),
    }
    compare(vector, computed)
    return PrivateKey(int(vector["p"], 16), int(vector["q"], 16))


def make_deal(inputs: Object, paillier: PublicKey) -> Deal:
    rnd = Round(bytes.fromhex(inputs["description"]), inputs["parties"], inputs["length"], int(inputs["limit"]), paillier)
    pattern = [int(x) for x in inputs["pattern"]]
    update = (pattern * ceil_div(rnd.L, len(pattern)))[: rnd.L]
    return Deal(rnd, inputs["dealer"], update, bytes.fromhex(inputs["seed"]))


def describe_polynomial(deal: Deal, j: int) -> Object:
    terms = deal.polynomial(j)
    return {
        "index": j,
        "a_values": words(*terms.a_values),
        "product": words(*terms.product),
        "pad": words(*terms.pad),
        "noise": words(terms.noise),
        "encrypted": summary(terms.encrypted),
    }


def describe(deal: Deal, polynomials: list[int]) -> Object:
    """Return all fields of a vector but input and part."""
    rnd = deal.round
    S = rnd.paillier.S
    return {
        "layout": {
            "width": rnd.width,
            "lanes": rnd.lanes,
            "key_width": rnd.key_width,
            "key_lanes": rnd.key_lanes,
            "key_chunks": ceil_div(rnd.ciphertexts, 65536 // (2 * S)),
            "update_chunks": ceil_div(rnd.C, 2048),
        },
        "seeds": {
            "round": rnd.hash.hex(),
            "update_hash": deal.update_hash.hex(),
            "public_seed": rnd.public_seed.hex(),
            "cipher_seed": deal.cipher_seed.hex(),
            "paillier_seed": deal.paillier_seed.hex(),
            "pad_seed": rnd.pad_seed(deal.key, deal.dealer).hex(),
        },
        "key": {
            "values": words(deal.key),
            "plaintexts": summary(join_be(deal.P, S)),
            "encrypted": summary(deal.encrypted_key),
        },
        "polynomials": [describe_polynomial(deal, j) for j in polynomials],
        "proof": {
            "base": summary(be(rnd.paillier.base, 2 * S)),
            "statement": deal.proof.statement.hex(),
            "weights": summary(join_be(deal.proof.weights, 16)),
            "commitment": summary(be(deal.proof.commitment, 2 * S)),
            "encoded": deal.proof.encoded.hex(),
        },
    }


def check_deal(vector: Object, deal: Deal, polynomials: list[int], full: bool) -> None:
    """Compare a vector with the deal made from its inputs. The hash of the part is checked only if full is set."""
    computed = describe(deal, polynomials)
    computed["input"] = vector["input"]
    if full:
        computed["part"] = summary(deal.part())
    else:
        size = len(deal.encrypted_key) + 32 * deal.round.C
        computed["part"] = {"bytes": size, "head": deal.encrypted_key[:32].hex(), "sha256": vector["part"]["sha256"]}
    compare(vector, computed)


def check_sum(published: Deal, private: PrivateKey) -> None:
    """Add a deal of the next hospital to the published one, and decrypt the sum from their bytes alone."""
    rnd = published.round

    # With the published pattern, this one reaches both ends of a lane's range.
    update = [(-rnd.B, i, rnd.B)[i % 3] for i in range(rnd.L)]
    other = Deal(rnd, published.dealer % rnd.n + 1, update, seed=bytes(32))

    deals = [receive(rnd, deal.dealer, deal.part(), deal.proof.encoded) for deal in (published, other)]
    decrypted = sum_updates(rnd, deals, sum_keys(rnd, deals, private))
    require(decrypted == [x + y for x, y in zip(published.update, update)], "the result is not the sum of the updates")


def load(path: Path) -> Object:
    return json.loads(path.read_bytes())


def announce(subject: str) -> None:
    print(f"{subject}: ", end="", flush=True)


def check_all(folder: Path, full: bool) -> None:
    announce("constants.json")
    private = check_constants(load(folder / "constants.json"))
    print("ok")

    announce("short.json")
    vector = load(folder / "short.json")
    short = make_deal(vector["input"], private.public)
    check_deal(vector, short, [0], full=True)
    print("ok")

    announce("long.json")
    vector = load(folder / "long.json")
    check_deal(vector, make_deal(vector["input"], private.public), [1, 153], full)
    print("ok" if full else "ok, but only --full checks part.sha256")

    announce("sum of two deals")
    check_sum(short, private)
    print("ok")

    for sigma_s, sigma_e, published in estimate.PUBLISHED:
        announce(f"estimate for secret {sigma_s:.2f} and noise {sigma_e:.2f}")
        beta, mu = estimate.least_block_size(sigma_s, sigma_e)
        compare(published, beta, "the block size")
        print(f"ok, block size {beta} with {mu} samples, {estimate.SIEVE_EXPONENT * beta:.1f} bits")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", nargs="?", type=Path, default=VECTORS, help="the vectors (default: the repository's)")
    parser.add_argument("--full", action="store_true", help="compute all 80 MB of the long deal, which takes minutes")
    arguments = parser.parse_args()

    try:
        check_all(arguments.folder, arguments.full)
    except (CheckError, OSError, json.JSONDecodeError) as error:
        sys.exit(f"FAILED: {error}")


if __name__ == "__main__":
    main()

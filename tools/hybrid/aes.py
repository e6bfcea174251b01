"""AES-256 encryption (FIPS 197), which Python's standard library lacks. It is not constant-time: use it on test data only.

For speed, all blocks go through each round together: state[i] holds byte i of every block.
"""

ROUNDS = 14

# Multiplication by x in GF(2^8), as a table for bytes.translate.
DOUBLE = bytes((b << 1) ^ (0x11B if b & 0x80 else 0) for b in range(256))


def make_sbox() -> bytes:
    """Tabulate inversion in GF(2^8), followed by the affine map."""
    powers = [1]  # of the generator x + 1
    while len(powers) < 255:
        powers.append(DOUBLE[powers[-1]] ^ powers[-1])

    sbox = bytearray([0x63] * 256)
    for exponent, element in enumerate(powers):
        inverse = powers[-exponent]
        for shift in range(5):
            sbox[element] ^= (inverse << shift | inverse >> (8 - shift)) & 0xFF
    return bytes(sbox)


SBOX = make_sbox()


def xor(*strings: bytes) -> bytes:
    result = 0
    for string in strings:
        result ^= int.from_bytes(string, "little")
    return result.to_bytes(len(strings[0]), "little")


def expand_key(key: bytes) -> list[bytes]:
    words = [key[i : i + 4] for i in range(0, 32, 4)]
    for i in range(8, 4 * (ROUNDS + 1)):
        word = words[-1]
        if i % 4 == 0:
            word = word.translate(SBOX)
        if i % 8 == 0:
            round_constant = bytes([1 << (i // 8 - 1), 0, 0, 0])
            word = xor(word[1:] + word[:1], round_constant)
        words.append(xor(words[-8], word))
    return [b"".join(words[i : i + 4]) for i in range(0, len(words), 4)]


def add_round_key(state: list[bytes], key: bytes) -> list[bytes]:
    return [xor(cell, bytes([byte]) * len(cell)) for cell, byte in zip(state, key)]


def mix_columns(state: list[bytes]) -> list[bytes]:
    mixed = []
    for column in range(0, 16, 4):
        for row in range(4):
            a, b, c, d = (state[column + (row + i) % 4] for i in range(4))
            mixed.append(xor(xor(a, b).translate(DOUBLE), b, c, d))  # 2a + 3b + c + d
    return mixed


def encrypt(key: bytes, blocks: bytes) -> bytes:
    """Encrypt each block of 16 bytes on its own."""
    round_keys = expand_key(key)
    state = add_round_key([blocks[i::16] for i in range(16)], round_keys[0])

    for number in range(1, ROUNDS + 1):
        state = [state[5 * i % 16].translate(SBOX) for i in range(16)]  # ShiftRows and SubBytes
        if number < ROUNDS:
            state = mix_columns(state)
        state = add_round_key(state, round_keys[number])

    output = bytearray(len(blocks))
    for i, cell in enumerate(state):
        output[i::16] = cell
    return bytes(output)

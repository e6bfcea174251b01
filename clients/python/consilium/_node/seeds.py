"""Seeds the random numbers of Python, NumPy and PyTorch."""
import contextlib, functools, hashlib, itertools, os, random, sys, traceback
from collections import Counter
from collections.abc import Iterator
from typing import Any

import numpy as np

from . import imports

# In a trial that looks for random frozen tensors, "library" shifts this module's seed, and "all" also those of torch.manual_seed.
SHIFTED = os.environ.get("CONSILIUM_SHIFT_SEED", "")
# In a trial that compares untrained models, no weight depends on how many numbers a split has drawn before, or on the system's entropy.
PINNED = "CONSILIUM_PIN_SEEDS" in os.environ
_torch_seed = 0


def seed_from_launch() -> None:
    """Makes a model that is built before the first frame the same at every hospital."""
    imports.after_import("torch", lambda module: _prepare_trial(module).manual_seed(_torch_seed))
    seed(1 if SHIFTED else 0)
    if PINNED:
        default_rng = np.random.default_rng
        setattr(np.random, "default_rng", lambda seed=None: _pinned_generator() if seed is None else default_rng(seed))
        _pin_global_draws()
    if module := sys.modules.get("torch"):
        _prepare_trial(module)


def seed(number: int) -> None:
    # numpy takes an integer seed of at most 32 bits.
    _seed_generators(number, number % 2**32, number)


def seed_from_entropy(entropy: int) -> None:
    """Gives each generator as many bits as it takes. Their seeds are independent, so that finding torch's short one reveals no
    other."""
    python, numpy, pytorch = (hashlib.sha256(f"{name} {entropy}".encode()).digest() for name in ("python", "numpy", "torch"))
    _seed_generators(int.from_bytes(python, "little"), np.frombuffer(numpy, "<u4"), int.from_bytes(pytorch[:8], "little") >> 1)


def _seed_generators(python: int, numpy: Any, pytorch: int) -> None:
    global _torch_seed
    _torch_seed = pytorch
    random.seed(python)
    np.random.seed(numpy)
    if module := sys.modules.get("torch"):
        (module if _has_accelerator(module) else module.default_generator).manual_seed(pytorch)


@functools.cache
def _has_accelerator(module: Any) -> bool:
    """Without one, torch.manual_seed formats a stack trace for each kind of device, which takes longer than a small model's step."""
    kinds: list[Any] = [getattr(module, name, None) for name in ("cuda", "xpu", "mtia")] + [getattr(module.backends, "mps", None)]
    return any(kind.is_available() for kind in kinds if hasattr(kind, "is_available"))


def _prepare_trial(module: Any) -> Any:
    """Returns torch. If a trial asks for that, its manual_seed adds 1 to every seed, or layers, permutations and weights reseed."""
    if SHIFTED == "all":
        manual_seed = module.manual_seed
        module.manual_seed = module.random.manual_seed = lambda seed: manual_seed(int(seed) + 1)

    if PINNED:
        _reseed_after(module.nn.Module, "__init__", itertools.repeat(0))  # a Dataset may make a layer for each example
        _reseed_after(module.utils.data.dataset, "randperm", itertools.count(1))  # as random_split has imported it
        _reseed_after(module, "randperm", itertools.count(1))
        for name in "normal_", "uniform_":  # by which torch.nn.init draws
            _pin_draws(module, module.Tensor, name)
        for name in "rand", "randn", "rand_like", "randn_like", "normal":
            _pin_draws(module, module, name)
            with contextlib.suppress(AttributeError):  # a private function, without which TorchScript would compile the wrapper
                module.jit._builtins._register_builtin(getattr(module, name), f"aten::{name}")
    return module


def _reseed_after(owner: Any, name: str, seeds: Iterator[int]) -> None:
    function = getattr(owner, name)

    @functools.wraps(function)
    def reseeding(*args: Any, **kwargs: Any) -> Any:
        result = function(*args, **kwargs)
        seed(next(seeds))
        return result

    setattr(owner, name, reseeding)


def _pin_draws(module: Any, owner: Any, name: str) -> None:
    """Seeds each call of a function of torch. The generators are restored afterwards, since a program may call it once for each patient."""
    function = getattr(owner, name)
    draws: Counter[tuple[int, ...]] = Counter()

    def draw(*args: Any, **kwargs: Any) -> Any:
        of_gpus = module.cuda.default_generators if module.cuda.is_initialized() else ()  # a forked worker must not touch them
        number = hash(_count_draw(draws)) % 2**32
        with contextlib.ExitStack() as stack:
            for generator in module.default_generator, *of_gpus:
                stack.callback(generator.set_state, generator.get_state())
                generator.manual_seed(number)
            return function(*args, **kwargs)

    setattr(owner, name, draw)


def _pin_global_draws() -> None:
    """Seeds each call of the functions that draw from NumPy's global generator."""
    draws: Counter[tuple[int, ...]] = Counter()
    generator = np.random.RandomState()

    def draw(name: str, *args: Any, **kwargs: Any) -> Any:
        generator.seed(_count_draw(draws))
        return getattr(generator, name)(*args, **kwargs)

    for name in set(np.random.__all__) & set(vars(np.random.RandomState)) - {"seed", "get_state", "set_state"}:
        setattr(np.random, name, functools.partial(draw, name))


def _count_draw(draws: Counter[tuple[int, ...]]) -> tuple[int, ...]:
    """The number of a draw among those at its place in the program, and that place. Seeded by these, the weights do not depend on how much
    was drawn for the patients."""
    place = tuple(line or 0 for _, line in traceback.walk_stack(sys._getframe()))
    draws[place] += 1
    return draws[place], *place


def _pinned_generator() -> Any:
    """Returns a stand-in for a generator without a seed."""
    draws: Counter[tuple[int, ...]] = Counter()

    def draw(generator: Any, name: str, *args: Any, **kwargs: Any) -> Any:
        generator.bit_generator.state = np.random.PCG64(_count_draw(draws)).state
        return getattr(np.random.Generator, name)(generator, *args, **kwargs)

    names = {name for name in vars(np.random.Generator) if not name.startswith("_")} - {"bit_generator", "spawn"}
    methods = {name: functools.partialmethod(draw, name) for name in names}
    return type("Generator", (np.random.Generator,), methods)(np.random.PCG64(0))

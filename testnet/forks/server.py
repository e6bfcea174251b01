"""Imports a script's large libraries, and forks for each launcher.py that connects. See forks.go.

Its input is a JSON array of the packed sources. Where a fork might differ from a new interpreter, the server or that fork exits before
it has answered, and the launcher starts a new interpreter.
"""
import ast, builtins, contextlib, ctypes, gc, importlib.machinery, importlib.util, json, os, pathlib, pkgutil, random, re, select, signal
import socket, sys, tempfile, types
from typing import Any

LIBRARIES = {"numpy", "scipy", "pandas", "sklearn", "matplotlib", "seaborn", "torch", "torchvision"}  # they survive a fork

# The variables that a node, a shell or pyenv sets for each launch. No library reads them while it is imported.
OF_LAUNCH = re.compile(r"CONSILIUM_\w+|PYTHONPATH|TMPDIR|SLURM_UNBUFFEREDIO|PWD|OLDPWD|PYENV_DIR")
FIRST_ENVIRONMENT = dict(os.environ)

POLL = 10  # milliseconds between two looks at the forks that are running
PR_SET_PDEATHSIG = 1


def end_with_parent() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))


def import_libraries(sources: list[str]) -> None:
    """Runs the sources' imports of LIBRARIES, and those that a script's scaler and optimiser would cause."""
    imports: list[tuple[str, list[str]]] = []
    for node in (node for source in sources for node in ast.walk(ast.parse(source))):
        if isinstance(node, ast.Import):
            imports += [(alias.name, []) for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            imports.append((node.module, [alias.name for alias in node.names]))
    if any("StandardScaler" in source for source in sources):
        imports.append(("sklearn.preprocessing", []))

    for module, names in imports:
        library = module.partition(".")[0]
        if library in LIBRARIES and importlib.util.find_spec(library):  # the script may do without one that is not installed
            __import__(module, fromlist=names)
    if torch := sys.modules.get("torch"):
        torch.optim.SGD([torch.zeros(1)], lr=1)  # from PyTorch 2 on, the first optimiser imports the compiler


def preload(sources: list[str]) -> None:
    """Imports the libraries, and exits if that has done what a fork cannot undo."""
    if any(re.search(r"\benviron\b(?!\.get\()|putenv|dotenv|\bsys\.path\b", source) for source in sources):
        sys.exit("the script may configure a library before it imports it")

    import numpy.random

    def generators() -> Any:
        _, key, *position = numpy.random.get_state()
        return random.getstate(), key.tobytes(), position

    before = generators()
    import_libraries(sources)
    torch = sys.modules.get("torch")
    if generators() != before or torch and not torch.get_rng_state().equal(torch.Generator().manual_seed(torch.initial_seed()).get_state()):
        sys.exit("an import has drawn random numbers")

    if not os.fork():
        os._exit(bool(torch and torch.cuda._is_in_bad_fork()))
    if os.wait()[1]:
        sys.exit("an import has started CUDA")

    # That fork has made OpenBLAS end its threads. The allocator of pyarrow, which pandas imports, can do without its own.
    threads = [name.read_text() for name in pathlib.Path("/proc/self/task").glob("*/comm")]
    if sum(not name.startswith("jemalloc") for name in threads) > 1:
        sys.exit("an import has started a thread, which a fork would lack")


def serve(listener: socket.socket) -> socket.socket:
    """Returns only in a fork, with the connection to its launcher. The launcher gets the fork's exit status. If it ends first, the fork
    gets SIGTERM in its place."""
    events = select.poll()
    events.register(listener, select.POLLIN)
    launchers: dict[int, socket.socket] = {}  # by the process id of the fork
    while True:
        ready = dict(events.poll(POLL if launchers else None))
        for fork, launcher in list(launchers.items()):
            ended, status = os.waitpid(fork, os.WNOHANG)
            if ended:
                with contextlib.suppress(KeyError, OSError), launchers.pop(fork):  # both mean that the launcher has ended
                    events.unregister(launcher)
                    launcher.send(bytes([os.waitstatus_to_exitcode(status) % 256]))
            elif launcher.fileno() in ready:
                events.unregister(launcher)
                os.kill(fork, signal.SIGTERM)

        if listener.fileno() in ready:
            launcher = listener.accept()[0]
            if not (fork := os.fork()):
                for other in listener, *launchers.values():
                    other.close()
                return launcher
            launchers[fork] = launcher
            events.register(launcher, select.POLLHUP)


def take_launch(launcher: socket.socket) -> list[str]:
    """Makes this fork look like the interpreter that the launcher would have started, and returns the script with its arguments."""
    descriptors = socket.recv_fds(launcher, 1, 3)[1]
    with launcher.makefile("rb") as stream:
        request = json.loads(stream.readline())
    command, environment = request["command"], request["environment"]

    os.chdir(request["folder"])
    path = [os.path.dirname(os.path.realpath(command[0])), *map(os.path.abspath, environment.get("PYTHONPATH", "").split(os.pathsep))]
    changed = {name for name, _ in environment.items() ^ FIRST_ENVIRONMENT.items()}
    if request["python"] != sys.executable or getattr(sys.flags, "safe_path", False) or not all(map(OF_LAUNCH.fullmatch, changed)):
        sys.exit("the launch has another interpreter or environment")
    if any(module.name in sys.modules for module in pkgutil.iter_modules([entry for entry in path if entry not in sys.path])):
        sys.exit("a module of the script would hide one that has been imported")

    os.environ.update({name: environment[name] for name in changed & environment.keys()})
    tempfile.tempdir = None
    sys.path[:] = dict.fromkeys(path + sys.path[1:])
    sys.argv = command
    setattr(sys, "orig_argv", [sys.executable, "-X", "consilium", *command])

    # Otherwise a script that draws before it imports consilium would seem repeatable. The module random sees to that itself.
    sys.modules["numpy"].random.seed()
    if torch := sys.modules.get("torch"):
        torch.default_generator.seed()

    os.setpgid(0, request["group"])
    for number, descriptor in enumerate(descriptors):
        os.dup2(descriptor, number)
        os.close(descriptor)
    launcher.send(b"+")
    return command


def run(script: str) -> None:
    file = os.path.abspath(script)
    module = types.ModuleType("__main__")
    vars(module).update(__file__=file, __builtins__=builtins, __loader__=importlib.machinery.SourceFileLoader("__main__", file))
    sys.modules["__main__"] = sys.modules["__mp_main__"] = module  # multiprocessing has noted the server under the second name
    globals()["__name__"] = "server"  # the library looks for the script's frames among its callers

    try:
        exec(compile(pathlib.Path(file).read_bytes(), file, "exec"), vars(module))
    except Exception as error:
        frames = error.__traceback__ and error.__traceback__.tb_next  # without that of this function
        sys.excepthook(type(error), error.with_traceback(frames), frames)
        sys.exit(1)


def main() -> None:
    end_with_parent()
    listener = socket.socket(socket.AF_UNIX)
    listener.bind("socket")
    listener.listen()  # launchers wait in its queue during the imports
    print(os.getpid(), flush=True)  # which fails if the parent has already ended

    gc.disable()
    preload(json.load(sys.stdin))
    gc.freeze()  # or the collector of each fork would copy all pages
    gc.enable()

    server = os.getpid()
    with serve(listener) as launcher:
        end_with_parent()
        if os.getppid() != server:
            sys.exit("the server has ended")
        command = take_launch(launcher)
    run(command[0])


main()

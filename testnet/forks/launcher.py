"""Stands for one launch of a script, which a fork of server.py runs. See forks.go.

    python3 -I -S launcher.py INTERPRETER -- SCRIPT ARGUMENT...
"""
import json, os, socket, sys


def is_forked(server: socket.socket, command: list[str]) -> bool:
    """Hands this launch to the server, and waits until a fork has taken it or the server has hung up."""
    request = {"command": command, "folder": os.getcwd(), "environment": dict(os.environ), "group": os.getpgrp(), "python": sys.executable}
    try:
        folder = os.open(os.path.dirname(__file__), os.O_RDONLY)  # its path may be too long for a socket's address
        server.connect(f"/proc/self/fd/{folder}/socket")
        socket.send_fds(server, [b"\0"], [0, 1, 2])
        server.sendall(json.dumps(request).encode() + b"\n")
        return server.recv(1) == b"+"
    except OSError:
        return False


def main(interpreter: str, command: list[str]) -> None:
    server = socket.socket(socket.AF_UNIX)
    if not is_forked(server, command):
        os.execvp(interpreter, [interpreter, "-X", "consilium", *command])

    os.closerange(0, 3)  # so that the pipes close with the script's ends
    status = server.recv(1)
    os._exit(status[0] if status else 1)


main(sys.argv[1], sys.argv[3:])

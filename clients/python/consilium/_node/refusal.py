"""The error for a part of a script that the nodes cannot reproduce."""


class CannotHonour(SystemExit):
    """Ends the program without a traceback, and passes a script's own `except Exception`."""

    def __init__(self, what: str, remedy: str) -> None:
        super().__init__(f"consilium.fit cannot honour {what}: {remedy}")

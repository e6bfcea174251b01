"""The exchange with the node that has started a program. It needs only NumPy."""

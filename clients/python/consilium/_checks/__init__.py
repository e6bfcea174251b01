"""What is found out about a program while it is packed."""

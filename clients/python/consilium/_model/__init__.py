"""A PyTorch module's tensors, layers and hooks, and the file of a trained model."""

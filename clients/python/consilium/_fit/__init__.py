"""The parts of consilium.fit, from its arguments to its answer in a round."""

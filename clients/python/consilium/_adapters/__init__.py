"""What the adapters for Flower and NVFlare need."""

"""A hospital's table, images and batches, and statistics over the patients of all hospitals."""

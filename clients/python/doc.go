// Package python embeds the Python package consilium, so that a node can hand it to the programs that it runs.
package python

// Package python embeds the Python package consilium, so that a node can hand it to the programs that it runs.
//
// This API is kept for compatibility and is not extended. New programs should install the Python package itself.
package python

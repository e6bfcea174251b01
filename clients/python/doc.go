// Package python embeds the Python package consilium, so that a node can hand it to the programs that it runs.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should install the Python
// package itself.
package python

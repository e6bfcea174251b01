// Package poster repeats the experiments of the poster from which this project began (docs/design/poster.md): its tables, on nodes that
// continue from their own weights; XOR on weights that stay encrypted; and networks whose polynomial for the sigmoid explodes.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. To repeat the poster's experiments, use
// `hospital-node reproduce`.
package poster

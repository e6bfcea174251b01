// Package poster repeats the experiments of the poster from which this project began (docs/design/poster.md): its tables, on nodes that
// continue from their own weights; XOR on weights that stay encrypted; and networks whose polynomial for the sigmoid explodes.
package poster

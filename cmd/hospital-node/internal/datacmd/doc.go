// Package datacmd has the command `data`, which imports, describes, checks and removes a hospital's table.
package datacmd

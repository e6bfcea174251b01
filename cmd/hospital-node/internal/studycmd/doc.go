// Package studycmd has the commands that approve and watch studies and print their results (`study`), and those of the audit record
// (`record`, `evidence`). The flags of `study propose` are in package main, because the rehearsals share them.
package studycmd

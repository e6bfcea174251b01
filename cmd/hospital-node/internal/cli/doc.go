// Package cli has what all commands of hospital-node share: the [App] through which they print, their JSON documents (output.go), errors
// and exit codes (errors.go), common flags (flags.go), and dropping root's privileges (privileges.go).
package cli

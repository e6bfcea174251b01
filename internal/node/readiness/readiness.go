// Package readiness finds out what would keep a hospital's training program from starting, and says how to mend it.
package readiness

import "fmt"

// NoInterpreter returns the error for an interpreter that the node cannot start.
func NoInterpreter(err error) error {
	return fmt.Errorf("the interpreter cannot be started (%w): install it, or correct program in config.toml and restart the node", err)
}

// The remedies for a sandbox that cannot start a program.
const (
	MoreRoom         = "make room on the disk of its /tmp, or let it read the folder in place (docs/reference/programs.md)"
	OtherInterpreter = "install the interpreter below /usr or /opt, or name another with `systemctl edit consilium-program@.service`"
)

package rig

import (
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/policy"
)

// LiftRules gives a home the policy that lifts every disclosure rule which a hospital can lift.
func LiftRules(home string) error {
	var text []byte
	for _, rule := range []string{policy.Groups, policy.Patients, policy.Parameters} {
		text = fmt.Appendf(text, "lift.%s = { name = %q, reason = %q }\n", rule, "rehearsal", "one person holds all tables")
	}
	return durable.WriteFile(filepath.Join(home, policy.File), text, 0o600)
}

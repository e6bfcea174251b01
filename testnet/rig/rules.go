package rig

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node/policy"
)

// LiftRules gives a home the policy that lifts every disclosure rule which a hospital can lift, and has the largest privacy budget.
func LiftRules(home string) error {
	text := []byte("budget.epsilon = 100\n")
	for _, rule := range []string{policy.Groups, policy.Patients, policy.Parameters} {
		text = fmt.Appendf(text, "lift.%s = { name = %q, reason = %q }\n", rule, "rehearsal", "one person holds all tables")
	}
	return durable.WriteFile(filepath.Join(home, policy.File), text, 0o600)
}

// SeedDraws replaces the secret by which a home draws among its patients, such as those for a test. The draws then repeat, and are public.
func SeedDraws(m Member, seed uint64) error {
	key := sha256.Sum256(fmt.Appendf(nil, "%s %d", m.Name, seed))
	return durable.WriteFile(filepath.Join(m.Home, policy.SecretsFile), key[:], 0o600)
}

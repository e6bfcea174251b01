package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"consilium/internal/base/account"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/store"
)

type clusterSignFlags struct {
	home  string
	files []string
}

func newClusterSign(a *app) *cobra.Command {
	f := &clusterSignFlags{}
	cmd := &cobra.Command{
		Use:   "sign ROSTER [COPY...]",
		Short: "Sign a roster as a member",
		Long: "Adds this hospital's signature to the file, and merges the signatures of any further copies of the\n" +
			"same roster, so that the members can sign in parallel.",
		Example: "  hospital-node cluster sign --home north roster.toml",
		RunE: a.reports(func(_ *cobra.Command, args []string) (any, error) {
			f.files = args
			return runSign(a, f)
		}),
	}
	homeFlag(cmd, &f.home)
	return cmd
}

func runSign(a *app, f *clusterSignFlags) (*clusterReport, error) {
	r, err := signRoster(a, f)
	if err != nil {
		return nil, err
	}
	report := newClusterReport(r, f.files[0])
	if len(report.Unsigned) == 0 {
		a.printf("%s is signed by %s.\n", f.files[0], signers(r))
	} else {
		a.printf("%s is signed; still to sign: %s\n", f.files[0], strings.Join(report.Unsigned, ", "))
	}
	printKeyOrigin(a, r)
	return report, nil
}

func signRoster(a *app, f *clusterSignFlags) (*roster.Roster, error) {
	if len(f.files) == 0 {
		return nil, &usageError{errors.New("name the roster file to sign")}
	}
	id, err := identity.Load(f.home)
	if err != nil {
		return nil, &usageError{err}
	}
	r, err := account.Access(f.files[0], roster.Read)
	if err != nil {
		return nil, &usageError{err}
	}

	for _, file := range f.files[1:] {
		other, err := account.Access(file, roster.Read)
		if err == nil {
			err = r.Merge(other)
		}
		if err != nil {
			return nil, &usageError{fmt.Errorf("%s: %w", file, err)}
		}
	}

	if err := signAs(a, r, f.home, id); err != nil {
		return nil, err
	}
	// Unsigned verifies all signatures, including the merged ones. Missing ones are no error here.
	if _, err := r.Unsigned(); err != nil {
		return nil, &usageError{fmt.Errorf("%s: %w", f.files[0], err)}
	}
	if err := ensureKeyShare(f.home, r, id); err != nil {
		return nil, &usageError{err}
	}
	return r, writeRoster(f.files[0], r)
}

// signAs signs a roster as one of its members, and as one of the epoch before.
func signAs(a *app, r *roster.Roster, home string, id *identity.Identity) error {
	if r.Before != nil && !r.OnlyMoves() {
		a.progressf("This roster changes more than addresses: a study that has begun cannot continue under it. Finish it first.")
	}
	if r.Before != nil {
		if _, was := r.Before.Find(id.Public()); was {
			lock, err := store.LockHome(home) // a running node would go on computing under the epoch that this signature ends
			if err != nil {
				return &usageError{err}
			}
			defer lock.Unlock()
			// A roster may claim a jointly made key whose author knows the factors. TookPart refuses to sign that.
			if err := r.TookPart(home); err != nil {
				return &node.NotAdmittedError{Why: err.Error()}
			}
			if err := r.Consent(home, id); err != nil {
				return &node.NotAdmittedError{Why: err.Error()}
			}

			// A member that leaves consents to its successor, but does not sign as a member of it.
			if _, is := r.Find(id.Public()); !is {
				return nil
			}
		}
	}
	if err := r.Sign(id); err != nil {
		return &node.NotAdmittedError{Why: err.Error()}
	}
	return nil
}

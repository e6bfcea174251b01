package membercmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/account"
	"consilium/node/identity"
	"consilium/node/roster"
)

type clusterSignFlags struct {
	home  string
	files []string
}

func newClusterSign(a *cli.App) *cobra.Command {
	f := &clusterSignFlags{}
	cmd := &cobra.Command{
		Use:   "sign ROSTER [COPY...]",
		Short: "Sign a roster as a member",
		Long: "Adds this hospital's signature to the file, and merges the signatures of any further copies of the\n" +
			"same roster, so that the members can sign in parallel.",
		Example: "  hospital-node cluster sign --home north roster.toml",
		RunE: a.Reports(func(_ *cobra.Command, args []string) (any, error) {
			f.files = args
			return runSign(a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	return cmd
}

func runSign(a *cli.App, f *clusterSignFlags) (*clusterReport, error) {
	r, err := signRoster(a, f)
	if err != nil {
		return nil, err
	}
	report := newClusterReport(r, f.files[0])
	if len(report.Unsigned) == 0 {
		a.Printf("%s is signed by %s.\n", f.files[0], signers(r))
	} else {
		a.Printf("%s is signed; still to sign: %s\n", f.files[0], strings.Join(report.Unsigned, ", "))
	}
	printKeyOrigin(a, r)
	return report, nil
}

func signRoster(a *cli.App, f *clusterSignFlags) (*roster.Roster, error) {
	if len(f.files) == 0 {
		return nil, cli.BadInput(errors.New("name the roster file to sign"))
	}
	id, err := identity.Load(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	r, err := account.Access(f.files[0], roster.Read)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	for _, file := range f.files[1:] {
		other, err := account.Access(file, roster.Read)
		if err == nil {
			err = r.Merge(other)
		}
		if err != nil {
			return nil, cli.BadInput(fmt.Errorf("%s: %w", file, err))
		}
	}

	if r.Before != nil && !r.OnlyMoves() {
		a.Progressf("This roster changes more than addresses: a study that has begun cannot continue under it. Finish it first.")
	}
	if err := home.SignRoster(f.home, r, id); err != nil {
		return nil, err
	}
	// Unsigned verifies all signatures, including the merged ones. Missing ones are no error here.
	if _, err := r.Unsigned(); err != nil {
		return nil, cli.BadInput(fmt.Errorf("%s: %w", f.files[0], err))
	}
	if err := ensureKeyShare(f.home, r, id); err != nil {
		return nil, cli.BadInput(err)
	}
	return r, writeRoster(f.files[0], r)
}

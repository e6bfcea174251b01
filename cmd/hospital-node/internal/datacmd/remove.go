package datacmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
)

type dataRemoveFlags struct {
	home    string
	all     bool
	abandon []string
	as      string
}

func newDataRemove(a *cli.App) *cobra.Command {
	f := &dataRemoveFlags{}
	cmd := &cobra.Command{
		Use:   "remove [SNAPSHOT...]",
		Short: "List or delete the snapshots of this hospital's table",
		Long: "Deletes the snapshots that are named by the start of their checksums, and notes that in the record.\n" +
			"Without any, it only lists them. It refuses while a study that this hospital has approved or begun\n" +
			"needs one of them. Results, backups and the files that a table names are not touched.\n\n" +
			"With --all it also erases the working folders and logs of the programs of past studies, since a\n" +
			"program may have copied rows there. Save any file that `predict` needs from such a folder first.",
		Example: "  hospital-node data remove --home north\n  hospital-node data remove --home north 3fa9c1d27b40",
		RunE:    a.Reports(func(cmd *cobra.Command, args []string) (any, error) { return removeData(cmd.Context(), a, f, args) }),
	}
	flags := cmd.Flags()
	cli.HomeFlag(cmd, &f.home)
	flags.BoolVar(&f.all, "all", false, "delete every snapshot, and the working folders of programs")
	flags.StringArrayVar(&f.abandon, "abandon", nil, "give up an interrupted study that was started by hand, and free its reserved budget; repeatable")
	flags.StringVar(&f.as, "as", "", "who deletes them, for the record (default: your account's name)")
	return cmd
}

func removeData(ctx context.Context, a *cli.App, f *dataRemoveFlags, names []string) (*home.Removed, error) {
	if f.all && len(names) > 0 {
		return nil, cli.BadInput(errors.New("name snapshots or give --all, not both"))
	}

	r, err := home.RemoveData(ctx, f.home, home.Removal{
		Names:   names,
		All:     f.all,
		Abandon: f.abandon,
		Person:  cmp.Or(f.as, cli.PersonName()),
		Printf:  a.Printf,
	})
	switch {
	case r == nil:
		return nil, err
	case cli.As[*home.NeededError](err):
		return r, cli.WithHint(err, "let the study end or withdraw from it, and repeat this while the node runs; for a study that was "+
			"started by hand and will not be resumed, add --abandon STUDY")
	case err == nil && (len(r.Snapshots) == 0 || len(names) == 0 && !f.all):
		printSnapshots(a, r.Snapshots)
	}

	for _, s := range r.Snapshots {
		if !s.Removed {
			continue
		}
		a.Printf("Snapshot %s is deleted. Backups that were made earlier still contain it.\n", s.Name())
		if s.Current {
			a.Printf("Studies have no table here until: hospital-node data add FILE --home %s\n", words.Shell(f.home))
		}
	}
	return r, err
}

func printSnapshots(a *cli.App, all []*home.Snapshot) {
	if len(all) == 0 {
		a.Printf("This hospital has no snapshot.\n")
		return
	}

	for _, s := range all {
		line := s.Name() + "  " + s.Taken.Format("2006-01-02 15:04 UTC")
		if s.Current {
			line += "  read by future studies"
		}
		if len(s.NeededBy) > 0 {
			line += "  needed by " + words.And(s.NeededBy)
		}
		a.Printf("%s\n", line)
	}
	a.Printf("Nothing was removed: name snapshots, or give --all.\n")
}

package datacmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

type heldOutFlags struct {
	home  string
	study string
	out   string
}

// heldOutReport is the result of data held-out. It identifies no patient.
type heldOutReport struct {
	File string `json:"file"`
	Rows int    `json:"rows"` // of test patients
}

func newDataHeldOut(a *cli.App) *cobra.Command {
	f := &heldOutFlags{}
	cmd := &cobra.Command{
		Use:   "held-out STUDY",
		Short: "Write which of this hospital's patients a training held out",
		Long: "Writes the snapshot that the study read with a further column, held_out: yes for test patients, no\n" +
			"for training patients, and empty outside the study's population. Only the file's owner can read it,\n" +
			"and nothing leaves this machine. For a study that was started by hand, name its file.",
		Example: "  hospital-node data held-out fashion --home north --out split.csv",
		Args:    cli.OneArg("the study: its name, or the beginning of its hash"),
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.study = args[0]
			return writeHeldOut(cmd.Context(), a, f)
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.out, "out", "", "new file for the rows")
	return cmd
}

func writeHeldOut(ctx context.Context, a *cli.App, f *heldOutFlags) (*heldOutReport, error) {
	if f.out == "" {
		return nil, cli.BadInput(errors.New("name the file to write with --out, such as split.csv"))
	}
	if err := cli.CheckUnused(f.out); err != nil { // an existing file may be the table itself, or readable by others
		return nil, err
	}

	s, members, err := FindStudyIn(a, f.home, f.study)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	place, err := job.PlaceOf(f.home, members)
	if err != nil {
		return nil, err
	}
	text, rows, err := place.HeldOut(ctx, s)
	if err != nil {
		return nil, cli.BadInput(fmt.Errorf("study %s: %w", s.Name, err))
	}

	if err := cli.WriteOutput(f.out, text, 0o600); err != nil {
		return nil, cli.BadInput(err)
	}
	a.Printf("%s: %s with held_out = yes. The file has patients' records: keep it in this hospital.\n", f.out, words.Count(rows, "row"))
	return &heldOutReport{File: f.out, Rows: rows}, nil
}

// FindStudyIn returns a study that was proposed to a home, or reads one that is run by hand from its file.
func FindStudyIn(a *cli.App, home, name string) (*study.Study, *roster.Roster, error) {
	if !strings.EqualFold(filepath.Ext(name), ".toml") {
		c, err := catalogue.Read(home)
		if err != nil {
			return nil, nil, err
		}
		m, err := c.Find(name, catalogue.Current)
		if err != nil {
			return nil, nil, &service.NotFoundError{Why: err.Error()}
		}
		a.WarnOfNamesakes(m.Namesakes)
		return m.Study.Spec, m.Roster, nil
	}

	members, err := roster.Read(filepath.Join(home, node.RosterFile))
	if err != nil {
		return nil, nil, err
	}
	written, err := study.Read(name)
	if err != nil {
		return nil, nil, err
	}
	byHand, err := job.FindByHand(home, written, members.Thresholds())
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	_, err = byHand.Study.Settle(members.Thresholds())
	return byHand.Study, members, err
}

package studycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
)

type studyDeleteFlags struct {
	home string
	as   string
	yes  bool
}

func newStudyDelete(a *cli.App) *cobra.Command {
	f := &studyDeleteFlags{}
	cmd := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete the files and results of a study that is over",
		Long: "Says what would be lost, asks for confirmation, and then deletes the study's results, its program's\n" +
			"working folder and its other files at this hospital. They are not fetched again. The record, the\n" +
			"ledgers of sums and privacy, the table's snapshot and files that another study uses are kept.",
		Example: "  hospital-node study delete readmission --home bern",
		Args:    cli.OneArg("the study: its name, or the beginning of its hash"),
		RunE:    a.Reports(func(cmd *cobra.Command, args []string) (any, error) { return deleteStudy(cmd.Context(), a, f, args[0]) }),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.as, "as", "", "who deletes it, for the record (default: your account's name)")
	cmd.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	return cmd
}

func deleteStudy(ctx context.Context, a *cli.App, f *studyDeleteFlags, name string) (*studyfiles.Deletion, error) {
	// The node gets the typed word, since it refuses a name whose latest study is deleted while others remain.
	if _, err := a.FindCurrent(ctx, f.home, name); err != nil {
		return nil, err
	}

	client := service.NewClient(f.home)
	d := &studyfiles.Deletion{}
	if err := client.Do(ctx, "/studies/"+url.PathEscape(name)+"/delete", studyfiles.DeleteRequest{}, d); err != nil {
		return nil, err
	}

	losses := strings.Join(describeLosses(d), "\n")
	if f.yes {
		a.Printf("%s\n", losses)
	} else if !a.AskYes(losses + "\nDelete it?") {
		return nil, errors.New("nothing was deleted")
	}

	// The name may refer to a newer study by now, so the confirmed one is named by its hash.
	request := studyfiles.DeleteRequest{Confirmed: true, Person: cmp.Or(f.as, cli.PersonName()), Shown: d}
	if err := client.Do(ctx, "/studies/"+d.Hash+"/delete", request, d); err != nil {
		return nil, err
	}
	a.Printf("%s is deleted at this hospital. Earlier backups and the other hospitals keep their copies.\n", d.Name)
	return d, nil
}

// describeLosses returns the lines that a person reads before confirming a deletion.
func describeLosses(d *studyfiles.Deletion) []string {
	lines := []string{fmt.Sprintf("This permanently deletes the files of study %s (%s, %s).", d.Name, d.Hash[:home.ShortHash], words.Bytes(d.Bytes))}
	if d.Results != "" {
		lines = append(lines, "Its results in "+d.Results+" are deleted, and will not be fetched again: "+words.And(d.Files)+".",
			"Any other file in that folder stays.")
	}
	if d.WorkingFolder != "" {
		lines = append(lines, "Its program's working folder, "+d.WorkingFolder+", is deleted with all that the program has written there.")
	}
	if d.ScriptFiles != "" {
		lines = append(lines, "The files that its script has saved, in "+d.ScriptFiles+", are deleted. No other hospital has them.")
	}
	for _, place := range d.Spared {
		lines = append(lines, place.String())
	}
	if d.OwnTensors {
		lines = append(lines, "This hospital's own tensors (own.safetensors) are deleted. No other hospital has them.")
	}
	if d.Predictions {
		lines = append(lines, "The predictions for this hospital's patients are deleted. No other hospital has them.")
	}
	if len(d.Lacking) > 0 {
		lines = append(lines, fmt.Sprintf("As far as this node knows, %s fetched the result yet, and will have to get it from another member.",
			cli.HaveNot(d.Lacking)))
	}
	return lines
}

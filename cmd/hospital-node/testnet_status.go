package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/testnet/standing"
)

// This file has the commands that only look at a testnet: status and logs.

// pageFile, in a testnet's folder, has the address of its page while it runs.
const pageFile = "page.url"

type testnetStatus struct {
	*upReport
	Studies []testnetStudy `json:"studies"` // null if no node answers
}

// testnetStudy is a study as the first node without a fault sees it.
type testnetStudy struct {
	Name   string         `json:"name"`
	Hash   string         `json:"hash"`
	State  proposal.State `json:"state"`
	Round  int            `json:"round"` // as people count it; 0 unless it runs
	Paused bool           `json:"paused"`
	Now    string         `json:"now"` // the state in words, with any advice
}

func newTestnetStatus(a *cli.App) *cobra.Command {
	dir := ""
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show a testnet's hospitals, its studies and the address of its page",
		Args:  cli.NoArgs,
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			r, err := controlTestnet(cmd.Context(), a, dir, "", "", "")
			if err != nil {
				return nil, err
			}

			page, _ := os.ReadFile(filepath.Join(dir, pageFile)) // an earlier release may have started the testnet
			r.Page = string(page)
			status := &testnetStatus{r, listTestnetStudies(cmd.Context(), dir, r.Hospitals)}
			status.print(a)
			return status, nil
		}),
	}
	dirFlag(cmd, &dir)
	return cmd
}

func listTestnetStudies(ctx context.Context, dir string, hospitals []standing.Status) []testnetStudy {
	for _, h := range hospitals {
		if hasFault(h) {
			continue
		}
		all, err := service.NewClient(cmp.Or(h.HomePath, h.Home)).List(ctx)
		if err != nil { // it is starting or stopping
			continue
		}

		studies := []testnetStudy{}
		for _, l := range all {
			s := testnetStudy{Name: l.Name, Hash: l.Hash, State: l.State, Paused: l.Paused != nil}
			s.Round = cmp.Or(l.TrainingRound, int(l.Round))
			s.Now = cli.AddHomeToAdvice(l.Now, filepath.Join(dir, h.Name))
			if slices.ContainsFunc(hospitals, hasFault) { // healing is the way out here, and the proposer may be the one that is down
				s.Now, _, _ = strings.Cut(s.Now, " If it cannot go on")
			}
			studies = append(studies, s)
		}
		return studies
	}
	return nil
}

// print adds to the list of hospitals.
func (s *testnetStatus) print(a *cli.App) {
	for _, study := range s.Studies {
		state := string(study.State)
		if study.State == proposal.Running { // scripts count that word to see whether all nodes are up
			state = "in progress"
		}
		a.Printf("\nStudy %s (%s): %s\n", study.Name, state, study.Now)
	}
	if s.Studies == nil {
		a.Printf("\nNo node without a fault answers, so the studies are not listed.\n")
	}
	if slices.ContainsFunc(s.Hospitals, hasFault) {
		a.Printf("\n`hospital-node testnet heal%s` ends all faults.\n", dirArgument(s.Folder))
	}
	if s.Page != "" {
		a.Printf("\nThe testnet's page:\n\n  %s\n", s.Page)
	}
}

func newTestnetLogs(a *cli.App) *cobra.Command {
	dir := ""
	follows := false
	cmd := &cobra.Command{
		Use:   "logs NAME",
		Short: "Show a node's log",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return errors.New("name one hospital, of those that `hospital-node testnet status` lists")
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			if follows && a.JSON {
				return nil, cli.BadInput(errors.New("--follow never ends, and --json writes one document: leave out one of them"))
			}
			r, err := residentOf(dir, args[0])
			if err != nil {
				return nil, err
			}
			if follows {
				return nil, followLog(cmd.Context(), a, r.Log())
			}

			text, err := os.ReadFile(r.Log())
			a.PrintVerbatim(string(text))
			return map[string]string{"log": string(text)}, err
		}),
	}
	dirFlag(cmd, &dir)
	cmd.Flags().BoolVarP(&follows, "follow", "f", false, "also show new lines as they are written, until Ctrl-C")
	return cmd
}

// followLog prints a file as it grows, until the context ends. A node that restarts appends to the same file.
func followLog(ctx context.Context, a *cli.App, name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()

	for {
		added, err := io.ReadAll(file)
		if err != nil {
			return fmt.Errorf("follow the log: %w", err)
		}
		if len(added) > 0 {
			a.PrintVerbatim(string(added))
		}
		if !cli.AwaitNextPoll(ctx) {
			return nil // Ctrl-C is the ordinary end
		}
	}
}

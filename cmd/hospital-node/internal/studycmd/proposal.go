package studycmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// ProposeFromStdin proposes the files that a program writes to standard input, as JSON by their names.
func ProposeFromStdin(ctx context.Context, a *cli.App, f *Flags) (*Report, error) {
	files, err := SentFiles(a.Stdin)
	if err != nil {
		return nil, err
	}

	var keys study.Study
	_, _ = toml.Decode(string(files[proposal.StudyFile]), &keys) // the node reports a faulty file
	if f.Exact && keys.Privacy != nil {
		return nil, cli.BadInput(study.ErrExactWithNoise)
	}
	return ProposeOnce(ctx, a, f, files)
}

// ProposeOnce proposes a study, unless one with the same files is open or has finished.
func ProposeOnce(ctx context.Context, a *cli.App, f *Flags, files map[string][]byte) (*Report, error) {
	if err := f.TakeAnswers(ctx, a, files); err != nil {
		return nil, err
	}
	shown, err := service.NewClient(f.Home).Propose(ctx, service.Wanted{
		Person: cmp.Or(f.As, cli.PersonName()),
		Files:  files,
		Accept: f.Accepts(),
		Ask:    true,
		Again:  f.Again,
		Draft:  f.Draft,
		Folder: f.Folder(),
	})
	if err != nil {
		return nil, WithQuestions(err)
	}
	return ReportProposal(a, shown), nil
}

// ReportProposal prints the node's answer to a proposal. It says even with --quiet if that is a stored study.
func ReportProposal(a *cli.App, shown *service.Shown) *Report {
	reportReadiness(a, shown.Provenance)
	a.TakeNamesakes(&shown.Listed)
	r := &Report{Listed: shown.Listed, Text: shown.Text, Proposed: new(!shown.Known), Changes: shown.Provenance.Changes}
	if a.Remote {
		r.Listed = shown.Outside()
		r.Text = ""
		a.Printf("%s: %s\n", r.Name, r.Now)
	} else {
		a.Printf("%s%s", cmp.Or(approvalText(a, shown), r.Name+": "+r.Now+"\n"), howToApproveShown(a, shown))
	}
	if !shown.Known {
		if slices.Contains(shown.Repeats, catalogue.SpendsAgain) {
			a.Warnf("Another study asks the same, and this one would spend the privacy budget again. If you do not mean that, stop this "+
				"study before the others approve: `hospital-node study stop %.12s`.", shown.Hash)
		}
		return r
	}

	date := shown.Proposed.Format("2 January 2006")
	stored := fmt.Sprintf("Nothing was proposed: this is the study of %s (%.12s).", date, shown.Hash)
	again := "--again proposes a new one. A study with differential privacy then spends the budget again."
	if !shown.State.Closed() {
		again = "Once it has finished, --again proposes a new one."
	}
	a.Screen().Note(strings.Join(slices.Concat([]string{stored}, r.Changes, []string{again}), "\n"))
	return r
}

// SentFiles reads {"study.toml": "…", "dictionary.toml": "…"}.
func SentFiles(from io.Reader) (map[string][]byte, error) {
	var texts map[string]string
	// Twice the size of a notice leaves room for JSON's escapes. The node applies the exact limit.
	if err := json.NewDecoder(io.LimitReader(from, 2*proposal.MaxNotice)).Decode(&texts); err != nil || texts[proposal.StudyFile] == "" {
		return nil, cli.BadInput(errors.New(`standard input has to be JSON with the study's files: {"study.toml": "…", "dictionary.toml": "…"}`))
	}
	files := map[string][]byte{}
	for name, text := range texts {
		files[name] = []byte(text)
	}
	return files, nil
}

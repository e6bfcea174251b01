package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/draft"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	reports "consilium/model/report"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/testnet"
)

// liftAdvice follows a refusal by a disclosure rule.
const liftAdvice = "A study of these tables would be refused in the same way. To rehearse without the disclosure rules, add --lift-rules."

// runAsk puts questions to hospitals on this machine, and repeats the warnings after their answers.
func runAsk(ctx context.Context, a *cli.App, d *design, r prepared) (any, error) {
	d.demo.EndsWithModel = r.model != nil
	d.demo.Reseeded = d.reseededCommand(r.model)
	result, err := d.runDemo(ctx, a, r.manifest, testnetProgress(a).Event)
	if err != nil {
		return nil, err
	}
	asked := result.Report.(*testnet.AskReport)
	asked.Replay = d.replayCommand()
	asked.Notes = slices.Concat(asked.Notes, r.warnings)
	report := &askedReport{asked, forClients(asked.Results.Page)}

	if d.out != "" {
		if err := errors.Join(asked.Results.Write(d.out), durable.WriteJSON(filepath.Join(d.out, "report.json"), asked)); err != nil {
			return report, err
		}
	}
	a.Printf("%s", asked.Text(a.Verbose))
	a.WarnAll(r.warnings)
	if r.model != nil && asked.Answers[0].Model != nil {
		a.Printf("%s", d.describeNextStep())
	}

	// If some questions were refused, the command fails, although the other answers are printed and saved.
	if err = job.Unanswered(asked.Answers); err == nil {
		return report, nil
	}
	if asked.BreaksRule {
		err = fmt.Errorf("%w\n%s", err, liftAdvice)
	}
	return report, cli.WithKind(err, cli.KindRefused)
}

// reseededCommand returns the demo of --outcome as a call with another seed, which --seed does not reach. It returns "" without trained
// hidden units, where every seed ends in the same optimum.
func (d *design) reseededCommand(m *outcome.Model) string {
	if m == nil {
		return ""
	}
	if call, _ := nnetcall.Read(m.Call.Text); !call.Has("hidden") || call.Has("seed") || call.IsTrue("adaptive") {
		return ""
	}

	call := nnetcall.With(m.Call.Text, nnetcall.Option{Name: "seed", Value: "2"})
	flags := typedFlags(d.flags, strings.Fields("json quiet verbose out outcome inputs without model rounds rate decay test-fraction")...)
	return strings.Join(slices.Concat([]string{d.path()}, cli.QuoteAll(d.tables), flags, []string{"--ask", words.Shell(call)}), " ")
}

// describeNextStep leads from a demo's model to its report and to predictions.
func (d *design) describeNextStep() string {
	if d.out == "" {
		return "--out DIR saves the model and a report.\n"
	}
	return fmt.Sprintf("Report: %s\n  hospital-node predict new.csv --model %s\n", filepath.Join(d.out, "index.html"), words.Shell(d.out))
}

// askedReport is the testnet's report, with its answers replaced by the fuller form that the clients read.
type askedReport struct {
	*testnet.AskReport
	Answers []results.ForProgram `json:"answers"`
}

// forClients returns the answers with their small counts, since one person has all tables. But the curves are those of a study's readers,
// since the hospitals' finer table would promise more than the study gives.
func forClients(page reports.Page) []results.ForProgram {
	all := results.ForPrograms(page, true)
	for i := range all {
		if exact := all[i].Answer; exact.Step > 0 { // its intervals follow the data
			all[i].Answer = exact.Protected()
			all[i].Events, all[i].Glance = exact.Events, exact.Glance // totals, which scripts read and Protected may drop
		}
	}
	return all
}

// unpackStudy writes the files that a program has sent into a new folder.
func unpackStudy(from io.Reader) (folder string, err error) {
	files, err := studycmd.SentFiles(from)
	if err != nil {
		return "", err
	}
	return draft.WriteTemporary(files)
}

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/draft"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/curve"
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
	m, model, warnings := r.manifest, r.model, r.warnings
	page := reports.Page{Name: m.Study.Name, Population: m.Study.Population}
	if d.kind != fileKind {
		page.Name = cmp.Or(d.keys.Name, "Demonstration")
	}

	d.demo.EndsWithModel = model != nil && !a.JSON
	d.demo.Reseeded = d.reseededCommand(model)
	result, err := d.runDemo(ctx, a, m, testnetProgress(a).Event)
	if err != nil {
		return nil, err
	}
	answers := result.Report.(*testnet.AskReport)
	answers.Replay = d.replayCommand()
	answers.Notes = slices.Concat(answers.Notes, warnings)
	page.Hospitals = answers.Hospitals
	page.Dictionary = result.Dictionary
	page.Answers = answers.Answers
	page.When = time.Now()

	if d.out != "" {
		err = saveAnswers(d.out, answers, page)
	}
	if err == nil {
		a.Printf("%s", answers.Text(page.Dictionary))
		for _, answer := range answers.Answers {
			studycmd.PrintMethod(a, answer.NoteFacts.OnMethod(), answer.Glance)
		}
		a.WarnAll(warnings)
		if model != nil && answers.Answers[0].Model != nil {
			a.Printf("\n%s", d.describeNextStep())
		}

		// If some questions were refused, the command fails, although the other answers are printed and saved.
		if without := job.Unanswered(answers.Answers); without != nil {
			if answers.BreaksRule {
				without = fmt.Errorf("%w\n%s", without, liftAdvice)
			}
			err = cli.WithKind(without, cli.KindRefused)
		}
	}
	return &askedReport{answers, titledAnswers(page)}, err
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

// describeNextStep gives the commands that lead from a demo's model to predictions.
func (d *design) describeNextStep() string {
	const predict = "  hospital-node predict new.csv --model %s\n"
	if d.out == "" {
		return fmt.Sprintf("To save the model and a report on the method, and then predict for the patients in new.csv:\n  %s --out model\n"+predict,
			d.replayCommand(), "model")
	}
	return fmt.Sprintf("The model is saved, and %s has notes on the method. To predict for the patients in new.csv:\n"+predict,
		filepath.Join(d.out, "index.html"), words.Shell(d.out))
}

// askedReport is the testnet's report, with its answers replaced by the fuller form that the clients read.
type askedReport struct {
	*testnet.AskReport
	Answers []results.ForProgram `json:"answers"`
}

// titledAnswers returns the answers, each with a title. One person has all tables here, so small counts are not hidden. But the curves
// of a rehearsed study are those of its readers, since the hospitals' finer table would promise more than the study gives.
func titledAnswers(page reports.Page) []results.ForProgram {
	// Step is set for a survival curve whose intervals follow the data. Protected returns the form that readers get.
	all := results.ForPrograms(page, true)
	for i := range all {
		if exact := all[i].Answer; exact.Step > 0 {
			all[i].Answer = exact.Protected()
			// totals, which scripts read and Protected may drop
			all[i].Events = exact.Events
			all[i].Glance = exact.Glance
		}
		all[i].Title = cmp.Or(all[i].Title, all[i].Question)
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

// saveAnswers writes the same files as run, and how the answers were computed.
func saveAnswers(dir string, r *testnet.AskReport, page reports.Page) (err error) {
	page.Trainings = r.Training
	if page.Preface, err = r.Preface(); err != nil {
		return err
	}

	err = errors.Join(results.Answers(dir, page), results.Networks(dir, r.Networks),
		curve.WriteWithPreface(dir, page.Name, page.Preface, r.Training))
	if err != nil {
		return err
	}
	return durable.WriteJSON(filepath.Join(dir, "report.json"), r)
}

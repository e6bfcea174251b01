package results

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/model/analysis"
	"consilium/model/effects"
	"consilium/model/fitted"
	"consilium/model/report"
	"consilium/node/results/modelfile"
)

// summary is results.json: the same at all hospitals, apart from last digits that depend on the processor.
type summary struct {
	Study      string             `json:"study"`
	Population string             `json:"population,omitempty"`
	Attendance *report.Attendance `json:"attendance,omitempty"`
	Answers    []analysis.Answer  `json:"answers"`
}

// Files in the folder of a study with questions.
const (
	summaryFile = "results.json"
	pageFile    = "index.html"
	errorsFile  = "errors.txt"
)

// Answers writes the answers of a study. results.json, in which small counts are not hidden, comes first. Then follow
// answer-1.csv, answer-2.csv, …, the model of each answer that is a formula, as model-2.json, and last index.html for people.
// A file that cannot be made from its answer costs no other file: errors.txt names it.
func Answers(dir string, p report.Page) error {
	all := summary{Study: p.Name, Population: p.Population, Attendance: p.Attendance, Answers: p.Answers}
	text, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')

	old, _ := os.ReadFile(filepath.Join(dir, summaryFile))
	if _, err := os.Stat(filepath.Join(dir, pageFile)); err == nil && bytes.Equal(old, text) {
		return nil // a node that was started again; everything keeps its date
	}

	var earlier struct{ Answers []json.RawMessage }
	_ = json.Unmarshal(old, &earlier) // there may be none
	if err := removeDerived(dir, max(len(earlier.Answers), len(p.Answers))); err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(dir, summaryFile), text, 0o600); err != nil {
		return err
	}
	for _, f := range derive(p) {
		if err := durable.WriteFile(filepath.Join(dir, f.name), f.data, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// removeDerived removes the files of an earlier study of the same name, which may have asked more questions.
// It goes by the number of questions, because a pattern would also match people's copies. Somebody may have removed results.json, with
// its small counts, so answers that continue the numbering count too.
func removeDerived(dir string, questions int) error {
	exists := func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err == nil
	}

	names := []string{pageFile, errorsFile}
	for i := 0; i < questions || exists(answerFile(i)); i++ {
		names = append(names, answerFile(i), effectsFile(i), modelfile.FittedFile(i))
	}

	for _, name := range names {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func answerFile(index int) string { return fmt.Sprintf("answer-%d.csv", index+1) }

func effectsFile(index int) string { return fmt.Sprintf("effects-%d.csv", index+1) }

type derivedFile struct {
	name string
	data []byte
}

// derive makes the files that people open and that other programs read, in the order in which they are written.
func derive(p report.Page) (files []derivedFile) {
	var failures bytes.Buffer
	add := func(name string, render func() ([]byte, error)) {
		var data []byte
		if err := panics.Catch(func() (err error) { data, err = render(); return err }); err != nil {
			fmt.Fprintf(&failures, "%s could not be made: %v. %s has all answers.\n", name, err, summaryFile)
			return
		}
		if data != nil {
			files = append(files, derivedFile{name, data})
		}
	}

	for i, answer := range p.Answers {
		add(answerFile(i), func() ([]byte, error) { return []byte(report.CSV(answer)), nil })
		if answer.Model != nil {
			add(modelfile.FittedFile(i), func() ([]byte, error) { return modelfile.Fitted(answer, p).Text() })
			add(effectsFile(i), func() ([]byte, error) { return effectsCSV(answer), nil })
		}
	}
	add(pageFile, func() ([]byte, error) { return report.HTML(p) })

	if failures.Len() > 0 {
		files = slices.Insert(files, 0, derivedFile{errorsFile, failures.Bytes()})
	}
	return files
}

// effectsCSV returns nil for an answer without effects.
func effectsCSV(a analysis.Answer) []byte {
	if learned := effects.Of(a); learned != nil {
		return []byte(learned.CSV())
	}
	return nil
}

// ForProgram is an answer with all that a program needs to show it and to use it.
type ForProgram struct {
	analysis.Answer
	Model   *fitted.Model `json:"model,omitempty"` // if the answer is a formula
	Text    string        `json:"text"`            // for a terminal
	Shown   [][][]string  `json:"shown"`           // tables for people; the first row of each is the header
	Remarks []string      `json:"remarks"`         // below them

	// Equation is set if Model is a network without hidden layers.
	Equation *fitted.Equation `json:"equation,omitempty"`
	// Interpolated says that a survival curve has points at the ends of intervals and is linear between them, not a step function.
	Interpolated bool `json:"interpolated,omitempty"`
	// MethodNote is the part of Note that Text leaves out, because it is much the same in every run.
	MethodNote string `json:"method_note,omitempty"`
}

// ForPrograms returns the answers of a study for --json and the clients. Small counts are suppressed unless exact is set.
func ForPrograms(p report.Page, exact bool) []ForProgram {
	all := []ForProgram{}
	for i, answer := range p.Answers {
		one := ForProgram{Answer: answer, Model: modelfile.Fitted(answer, p)}
		one.Text = report.Lead{Lines: trainingOf(p, i).Omissions()}.Text(answer, p.Dictionary)
		one.Equation = answer.Model.Equation()
		one.MethodNote = answer.NoteFacts.OnMethod()
		one.Interpolated = answer.Intervals
		one.Shown, one.Remarks = report.Shown(answer, p.Dictionary)
		if !exact {
			one.Answer = answer.Protected()
		}
		all = append(all, one)
	}
	return all
}

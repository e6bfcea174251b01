package live

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node/results"
	"consilium/node/service"
	"consilium/testnet/standing"
)

// result is what a finished study has found.
type result struct {
	Name     string   // of the study
	Text     string   // as readers see it
	Commands []string // that predict, one for each model
	Another  string   // the command that tries another model on the same hospitals

	gain               string // of the hospital that was asked, for the terminal
	study              string // its hash
	questions, refused int
}

// answer is the part of a results.ForProgram that decides how a study has ended.
type answer struct {
	Title, Refused string
	Model          *struct{}
}

// fetchResult asks a node that holds the results of a study.
func fetchResult(ctx context.Context, node *standing.Resident, study *service.Listed) (*result, error) {
	found, err := node.Client().Results(ctx, study.Hash, service.ResultsView{})
	if err != nil {
		return nil, err
	}
	var answers []answer
	if err := json.Unmarshal(found.Answers, &answers); err != nil {
		return nil, err
	}

	folder := filepath.Base(study.Results)
	predict := fmt.Sprintf("hospital-node predict new.csv --home %s --study %s", words.Shell(node.Home), words.Shell(folder))
	r := &result{study: study.Hash, Name: study.Called(), Text: found.Text}
	r.Another = fmt.Sprintf("hospital-node study propose --home %s --outcome COLUMN", words.Shell(node.Home))
	r.addAnswers(answers, predict)

	if study.Trains {
		reports, err := node.Client().Training(ctx, study.Hash, 0)
		if err != nil {
			return nil, err
		}
		if len(reports) == 1 {
			r.gain = describeGain(reports[0])
		}
	}
	folder = results.Folder(node.Home, folder)
	if advice := results.UsedInPython(folder); advice != "" {
		r.Text = strings.TrimSpace(r.Text) + "\n\n" + advice
	} else if results.HasTrained(folder) {
		r.Commands = []string{predict}
	}

	r.Text = strings.TrimSpace(strings.TrimSpace(r.Text) + "\n\nThe results are in " + folder + ".")
	return r, nil
}

// describeGain compares a network with the one that the reporting hospital has trained alone. It returns "" if there is none.
func describeGain(r curve.Report) string { return strings.Join(r.Benefit(), " ") }

// addAnswers counts the refusals, and completes the command that predicts for each model.
func (r *result) addAnswers(answers []answer, predict string) {
	r.questions = len(answers)
	for _, a := range answers {
		if a.Refused != "" {
			r.refused++
		}
		if a.Model != nil {
			r.Commands = append(r.Commands, predict+" --title "+words.Shell(a.Title))
		}
	}

	if len(r.Commands) == 1 {
		r.Commands[0] = predict
	}
}

// ending completes a sentence that begins with the study.
func (r *result) ending() (predicate, tone string) {
	switch r.refused {
	case 0:
		return "has finished.", good
	case r.questions:
		return "has ended without an answer.", warning
	}
	return fmt.Sprintf("has ended, with %d of %d questions unanswered.", r.refused, r.questions), warning
}

// announce logs the end of a study. The page has a card for the result, so only the terminal gets it here.
func (s *state) announce(name string, r *result) {
	s.printed, s.table = r, nil
	if s.announced != r.study { // a resumed testnet has logged it before
		s.announced = r.study
		predicate, tone := r.ending()
		s.note(tone, "The study %s %s", name, predicate)
	}

	text := "Its result:\n\n" + strings.TrimSpace(r.Text+"\n\n"+r.gain) + "\n"
	if r.Commands != nil {
		text += "\nTo predict for the patients in new.csv:\n\n  " + strings.Join(r.Commands, "\n  ") + "\n"
	}
	text += "\nTo try another model, propose it with any flags of a study, and approve it on each other hospital's page:\n\n  " + r.Another + "\n"
	s.tell(text)
}

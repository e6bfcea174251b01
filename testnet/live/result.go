package live

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/results"
	"consilium/node/service"
	"consilium/testnet/comparison"
	"consilium/testnet/standing"
)

// result is what a finished study has found.
type result struct {
	Name     string   // of the study
	Text     string   // as readers see it
	Commands []string // that predict, one for each model
	Another  string   // the command that tries another model on the same hospitals

	Comparison *comparison.Table // of each hospital alone and all together, or nil; Text then has no figures

	study              string // its hash
	questions, refused int
}

// answer is the part of a results.ForProgram that decides how a study has ended.
type answer struct {
	Title, Refused string
	Model          *struct{}
}

// fetchResult asks a node that holds the results of a study.
func (p *poller) fetchResult(ctx context.Context, node *standing.Resident, study *service.Listed) (*result, error) {
	table, err := p.tableOf(ctx, node, study)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	found, err := node.Client().Results(ctx, study.Hash, service.ResultsView{HasFigures: table != nil})
	if err != nil {
		return nil, err
	}
	var answers []answer
	if err := json.Unmarshal(found.Answers, &answers); err != nil {
		return nil, err
	}

	folder := filepath.Base(study.Results)
	predict := fmt.Sprintf("hospital-node predict new.csv --home %s --study %s", words.Shell(node.Home), words.Shell(folder))
	r := &result{study: study.Hash, Name: study.Called(), Text: found.Text, Comparison: table}
	r.Another = fmt.Sprintf("hospital-node study propose --home %s --outcome COLUMN", words.Shell(node.Home))
	r.addAnswers(answers, predict)

	folder = results.Folder(node.Home, folder)
	if advice := results.UsedInPython(folder); advice != "" {
		r.Text = strings.TrimSpace(r.Text) + "\n\n" + advice
	} else if results.HasTrained(folder) {
		r.Commands = []string{predict}
	}

	r.Text = strings.TrimSpace(strings.TrimSpace(r.Text) + "\n" + results.Locate(folder))
	return r, nil
}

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
	s.printed = r
	if s.announced != r.study { // a resumed testnet has logged it before
		s.announced = r.study
		predicate, tone := r.ending()
		s.note(tone, "The study %s %s", name, predicate)
	}

	text := r.Text
	if r.Comparison != nil {
		text = r.Comparison.Text(false) + text
	}
	s.tell(strings.Join(append([]string{"\n" + text}, r.Commands...), "\n  "))
}

package page

import (
	"context"
	"net/http"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/service"
	"consilium/node/study/catalogue"
)

// studyLine is a study in a list.
type studyLine struct {
	ID, Title, Href string
	State           string
	Summary         string // what it trains or asks
	Mark            string // its hash and folder, if another study is called the same
	Results         string // where they can be read
	Waits           bool   // for a person here
	By, Day         string // who proposed it, and when
}

// linesOf returns a line for each of some studies.
func linesOf(all []service.Listed) (lines []studyLine) {
	names := map[string]int{}
	titles := map[string]int{}
	for _, l := range all {
		names[l.Name]++
		titles[l.Called()]++
	}

	for _, l := range all {
		line := studyLine{
			ID:      l.Hash,
			Title:   l.Called(),
			Href:    "/studies/" + l.Hash,
			State:   l.Now,
			Summary: l.PlainSummary,
			Results: resultsOf(l),
			Waits:   l.AwaitsDecision(),
			By:      words.Name(l.AskedBy),
			Day:     day(l.Proposed),
		}
		if names[l.Name] > 1 || titles[l.Called()] > 1 {
			line.Mark = catalogue.Mark(l.Hash, l.Results)
		}
		lines = append(lines, line)
	}
	return lines
}

// resultsOf returns the address of a study's results or of the model that its stop has left, or "".
func resultsOf(l service.Listed) string {
	if l.Results == "" || !l.HasFinishedHere() && l.StoppedAfter == 0 {
		return ""
	}
	return "/studies/" + l.Hash + "/results"
}

// listFor lists all studies, and asks for no decision of a person who may only read.
func (p *Server) listFor(ctx context.Context, who visitor) ([]service.Listed, error) {
	all, err := p.service.List(ctx)
	for i, l := range all {
		if who.ReadOnly && l.AwaitsDecision() {
			all[i].Now = strings.Replace(l.Now, "your decision", "a decision", 1)
		}
	}
	return all, err
}

type studiesView struct {
	Now, Earlier []studyLine
	EarlierTitle string
}

// studies renders the Studies tab: those that were proposed, and then those that only the record knows.
func (p *Server) studies(w http.ResponseWriter, r *http.Request, who visitor) error {
	all, err := p.listFor(r.Context(), who)
	if err != nil {
		return err
	}
	listed, others, err := allLines(all, catalogue.New(p.hospital.Home))
	if err != nil {
		return err
	}

	v := studiesView{Now: listed, Earlier: others, EarlierTitle: words.Count(len(others), "study", "studies") + " that only the record knows"}
	return p.write(w, "studies", frame{Title: "Studies", Tab: "studies", Who: who}, v)
}

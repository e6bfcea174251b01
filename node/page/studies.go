package page

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/words"
	"consilium/node/proposal"
	"consilium/node/service"
)

// studyLine is a study in a list.
type studyLine struct {
	ID, Title, Href string
	State           string
	Results         string // where they can be read
	Waits           bool   // for a person here
	By, Day         string // who proposed it, and when
}

func (p *Server) line(l service.Listed) studyLine {
	line := studyLine{
		ID: l.Hash, Title: l.Called(), Href: "/studies/" + l.Hash, State: l.Now, Waits: awaitsDecision(l), By: words.Name(l.AskedBy), Day: l.Asked,
	}
	if at, err := time.Parse(time.DateOnly, l.Asked); err == nil {
		line.Day = day(at)
	}
	if l.State == proposal.Finished && l.Results != "" {
		line.Results = line.Href + "/results"
	}
	return line
}

// endOf returns when a study ended here, as its results say.
func endOf(results string) time.Time {
	about, _ := aboutOf(results)
	return about.Ended
}

// aboutOf reads the description of a study from its folder of results.
func aboutOf(results string) (about service.About, ok bool) {
	if results == "" {
		return about, false
	}
	text, err := os.ReadFile(filepath.Join(results, service.AboutFile))
	return about, err == nil && json.Unmarshal(text, &about) == nil
}

type studiesView struct {
	Now, Earlier []studyLine
	EarlierTitle string
}

// studies renders the Studies tab: those of the present roster, and then those that only the record knows.
func (p *Server) studies(w http.ResponseWriter, r *http.Request, who visitor) error {
	all, err := p.service.List(r.Context())
	if err != nil {
		return err
	}

	var v studiesView
	known := map[string]bool{}
	for _, l := range slices.Backward(all) {
		known[l.Hash] = true
		v.Now = append(v.Now, p.line(l))
	}

	past, err := p.past()
	if err != nil {
		return err
	}
	for _, c := range past {
		if !known[c.ID] {
			v.Earlier = append(v.Earlier, studyLine{Title: c.Title, Href: "/record/" + c.ID, State: c.State, Results: c.Results,
				By: words.Name(c.By), Day: day(c.First)})
		}
	}
	v.EarlierTitle = fmt.Sprintf("%s from before the members changed", words.Count(len(v.Earlier), "study", "studies"))
	return p.write(w, "studies", frame{Title: "Studies", Tab: "studies", Who: who}, v)
}

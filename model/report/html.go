package report

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/panics"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	learning "consilium/model/curve"
	"consilium/model/effects"
	"consilium/model/plain"
	"consilium/model/table"
)

// Page has the results of a study, for readers who have not followed it.
type Page struct {
	Name       string   // of the study
	Population string   // of the dictionary; empty: all patients
	Hospitals  []string // that answered
	When       time.Time
	Dictionary *table.Dictionary
	Answers    []analysis.Answer
	Attendance *Attendance // nil: no hospital was missing from any round

	// Trainings are the learning curves of the study's networks. The page shows their joint part, which says who was missing.
	Trainings []learning.Report
	// Preface is a section of the caller's, which follows the networks' summaries in a file of its own.
	Preface template.HTML
	// Verdict stands in place of the only network's figures in its summary. A rehearsal has better ones, in its Preface.
	Verdict string
}

//go:embed results.html.tmpl
var resultsText string

// within renders the results inside the hospital's own page, and standalone as a file of its own.
var (
	within     = template.Must(template.New("within").Parse(resultsText + `{{template "results" .}}`))
	standalone = htmlpage.Standalone(resultsText + `{{define "title"}}{{.Name}}: results{{end}}
{{define "main"}}<h1>{{.Name}}: results</h1><p class="lead">{{.About}}</p>
{{- range .Summaries}}<section class="card answer" aria-label="In short">{{range .}}<p><strong>{{.}}</strong></p>{{end}}</section>{{end}}
{{- .Preface}}{{template "results" .}}{{end}}`)
)

// resultsView is the data of results.html.tmpl.
type resultsView struct {
	Page
	About     string
	Summaries [][]string // of the networks
	Short     []string
	Sections  []section
	Curves    template.HTML
}

// HTML returns one file that needs no other, with a table for each answer, and figures. It shows readers what Text shows, and
// nothing more.
func HTML(p Page) ([]byte, error) { return p.write(standalone) }

// Within returns the same for a page that has the style sheet of internal/base/htmlpage.
func Within(p Page) (template.HTML, error) {
	text, err := p.write(within)
	return template.HTML(text), err // the template has escaped it
}

func (p Page) write(with *template.Template) ([]byte, error) {
	view := resultsView{Page: p, About: p.about()}
	shown := make([]analysis.Answer, len(p.Answers))
	for i, a := range p.Answers {
		shown[i] = a.Protected()
	}

	sds := standardDeviations(shown)
	for i, a := range shown {
		s := newSection(a, p.Dictionary, sds)
		s.ID = fmt.Sprintf("answer-%d", i+1)
		view.Sections = append(view.Sections, s)
		if sentences := summary(a, cmp.Or(p.Verdict, Headline(a))); sentences != nil {
			view.Summaries = append(view.Summaries, append(sentences, p.omissions(i+1)...))
		}
	}
	view.Short = inShort(shown, p.Dictionary)

	var joint []learning.Report
	for _, r := range p.Trainings {
		joint = append(joint, r.Joint())
		view.Attendance = nil // the curves show the attendance themselves
	}
	var err error
	if view.Curves, err = learning.HTML(joint); err != nil {
		return nil, err
	}

	var b bytes.Buffer
	if err := with.Execute(&b, view); err != nil {
		return nil, fmt.Errorf("write the page of %s: %w", p.Name, err)
	}
	return b.Bytes(), nil
}

// omissions names the hospitals that the network of a question, numbered from 1, or its figures lack.
func (p Page) omissions(question int) []string {
	for _, r := range p.Trainings {
		if r.Question == question {
			return r.Omissions()
		}
	}
	return nil
}

// about says whose patients they are, and when the question was asked.
func (p Page) about() string {
	// where nothing was answered
	whom := "Patients"
	used := 0
	for _, a := range p.Answers {
		if a.Rows != nil && a.Rows.Used > used {
			whom = words.Capital(people(a.Rows))
			used = a.Rows.Used
		}
	}
	if p.Population != "" {
		whom += " (" + p.Population + ")"
	}
	hospitals := words.And(words.Names(p.Hospitals))
	if len(p.Trainings) > 0 && p.Trainings[0].Underserved() != nil {
		hospitals += " (the training partly lacks " + words.And(words.Names(p.Trainings[0].Underserved())) + ")"
	}
	return fmt.Sprintf("%s of %s, %s.", whom, hospitals, p.When.Format("2 January 2006"))
}

func titleOf(a analysis.Answer) string { return cmp.Or(a.Title, kindOf(a).title) }

// section shows an answer on the page.
type section struct {
	ID, Title string
	Author    string // what the study's author calls it
	Question  string
	Patients  string
	Figures   []drawn
	Effects   template.HTML // of a network's inputs
	Equation  *equation     // of a network that is a regression
	Check     *drawn        // of a model
	Tables    []tableView
	Refused   string
	Explained []string // how to read it
	Remarks   []string // tests, and how well a model fits
}

// drawn is a figure. A table shows its numbers, too.
type drawn struct {
	SVG       template.HTML
	Says, How string // what it shows, for people who cannot see it; and how to read it
}

// newSection lays out one answer. sds has the standard deviations of variables, by which termRow chooses readable units.
func newSection(a analysis.Answer, d *table.Dictionary, sds map[string]float64) section {
	kind := kindOf(a)
	s := section{Title: words.Capital(plain.Title(a.Question, d)), Author: a.Title, Question: a.Question, Refused: refusal(a)}
	// A question that cannot be put into words, or was refused, is headed by its author's title or by its kind.
	if plain.Read(a.Question, d).Kind == "" || a.Refused != "" {
		s.Title = titleOf(a)
		s.Author = ""
	}
	if a.Refused != "" {
		return s
	}

	s.Explained = slices.Clone(kind.explained)
	if a.Ends != nil { // a piecewise baseline hazard
		s.Explained = slices.Insert(s.Explained, 0, "These figures are approximate, because the hospitals count events in periods of time.")
	}
	if a.Privacy != nil && a.Network == nil { // the table cannot be read without the size of its noise
		s.Explained = slices.Insert(s.Explained, 0, a.Note)
		a.Note = ""
	}
	for _, text := range remarks(a, d) {
		s.Remarks = append(s.Remarks, strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })...)
	}

	if a.Rows != nil {
		s.Patients = patients(a, d)
	}
	s.Tables = append(tables(a, d, sds), followUps(a, d)...)
	s.Equation = equationOf(a)
	s.addFigures(a, d)
	if a.Network != nil { // it has no table, so how well it predicts is the answer
		s.Explained = append(s.Remarks, s.Explained...)
		s.Remarks = nil
	}
	return s
}

// addFigures draws the figures of an answer. A figure that cannot be drawn is left out with a note, since the tables have its numbers.
func (s *section) addFigures(a analysis.Answer, d *table.Dictionary) {
	err := errors.Join(
		panics.Catch(func() error {
			figure, err := survivalFigure(a, d)
			if figure != nil {
				s.Figures = append(s.Figures, *figure)
			}
			return err
		}),
		panics.Catch(func() error {
			curves, err := splineFigures(a, d)
			s.Figures = append(s.Figures, curves...)
			return err
		}),
		panics.Catch(func() (err error) {
			s.Check, err = calibrationFigure(a)
			return err
		}),
		panics.Catch(func() (err error) {
			if learned := effects.Of(a); learned != nil {
				s.Effects, err = learned.HTML(d)
			}
			return err
		}),
	)
	if err != nil {
		s.Explained = append(s.Explained, "A figure could not be drawn. The tables have its numbers.")
	}
}

package curve

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
)

// This file renders a report as HTML: within a hospital's page, or as the standalone report.html of a training's results.

//go:embed view.html.tmpl
var viewText string

var (
	within     = template.Must(template.New("within").Funcs(htmlpage.Functions).Parse(viewText + `{{range .Views}}{{template "training" .}}{{end}}`))
	standalone = htmlpage.Standalone(viewText + `{{define "title"}}{{.Study}}: training{{end}}
{{define "main"}}<div class="report"><h1>{{.Study}}: training</h1>
{{- .Preface}}{{range .Views}}{{template "training" .}}{{end}}</div>{{end}}`)
)

// view is a Report as the template needs it.
type view struct {
	Title, Summary  string
	Omissions       []string
	Figures, Groups *table
	Cutoffs         *table
	Other           *table // the figures of the model that is not the result
	Charts          []chart
	Own, Alone      string // what the legend calls these lines; "" without them
	Hospitals       []line // the legend of own curves that have a style each
	Scheme          string
	Pooled          bool
	Private         string // who sees the own curve
	Best, Bands     bool   // the charts have them
	Cautions        []string
	Grid            *grid
	Attendance      []string
}

// HTML shows the trainings of a study within a page that has the style sheet of internal/base/htmlpage.
func HTML(reports []Report) (template.HTML, error) {
	text, err := render(within, "", "", reports)
	return template.HTML(text), err // the template has escaped it
}

// Chart draws the first of the report's charts, for a page with a legend of its own. It is empty before two evaluations.
func Chart(r Report) (template.HTML, error) {
	charts := r.charts()
	if len(charts) == 0 {
		return "", nil
	}
	return renderPart("chart", charts[0])
}

// Grid draws who was in which round, for a place of about that many pixels. It is empty before the first round has ended.
func Grid(r Report, width int) (template.HTML, error) {
	g := r.grid(width)
	if g == nil {
		return "", nil
	}
	return renderPart("grid", g)
}

func renderPart(name string, data any) (template.HTML, error) {
	var b strings.Builder
	err := within.ExecuteTemplate(&b, name, data)
	return template.HTML(b.String()), err // the template has escaped it
}

func render(t *template.Template, study string, preface template.HTML, reports []Report) ([]byte, error) {
	data := struct {
		Study   string
		Preface template.HTML
		Views   []view
	}{Study: study, Preface: preface}
	for _, r := range reports {
		data.Views = append(data.Views, r.view(len(reports) > 1))
	}

	var b bytes.Buffer
	if err := t.Execute(&b, data); err != nil {
		return nil, fmt.Errorf("draw the learning curve: %w", err)
	}
	return b.Bytes(), nil
}

func (r Report) view(titled bool) view {
	v := view{
		Summary:    strings.Join(r.summary(), " "),
		Omissions:  r.Omissions(),
		Charts:     r.charts(),
		Scheme:     r.Scheme,
		Pooled:     len(r.Pooled) > 1,
		Bands:      len(r.absences()) > 0,
		Cautions:   r.cautions(),
		Groups:     r.groupTable(),
		Cutoffs:    r.cutoffTable(),
		Grid:       r.grid(gridWidth),
		Attendance: r.attendance(),
	}

	if titled {
		v.Title = r.Title
	}
	if caption, rows := r.figures(); rows != nil {
		v.Figures = &table{Caption: caption, Head: rows[0][1:], Rows: rows[1:]}
	}
	if caption, rows := r.otherFigures(); rows != nil {
		v.Other = &table{Caption: caption, Head: rows[0][1:], Rows: rows[1:]}
	}
	v.Best = slices.ContainsFunc(v.Charts, func(c chart) bool { return c.Best != nil })

	switch {
	case len(r.Own) > 1 && len(r.Own) <= 2*hues:
		for i, own := range r.Own {
			v.Hospitals = append(v.Hospitals, line{Class: r.ownClass(i), Name: words.Name(own.Hospital)})
		}
	case len(r.Own) > 1:
		v.Own = "Each hospital's own test examples"
	case len(r.Own) == 1:
		name := words.Name(r.Own[0].Hospital)
		v.Own = name + "'s own test examples"
		v.Private = fmt.Sprintf("Only %[1]s sees the figures at %[1]s.", name)
		if r.Own[0].Alone != nil {
			v.Alone = name + " alone"
			v.Private += fmt.Sprintf(" “%s” is a model that has learned from %s's patients only.", v.Alone, name)
		}
	}
	return v
}

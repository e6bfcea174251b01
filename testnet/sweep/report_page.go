package sweep

import (
	"bytes"
	_ "embed"
	"html/template"
	"sync"

	"consilium/internal/base/htmlpage"
)

//go:embed report.html.tmpl
var pageText string

var pageTemplate = sync.OnceValue(func() *template.Template { return htmlpage.Standalone(pageText) })

// pageView is what the template shows.
type pageView struct {
	Conclusion   []string
	Introduction string
	Summary      htmlpage.Table
	Durations    htmlpage.Table
	Time         htmlpage.Table
	Quorum       htmlpage.Table
	Notes        []string
	Sections     []section
	Compares     bool // whether the figures have a line for each of several variants
}

func (r *Report) page(sections []section) ([]byte, error) {
	view := pageView{Sections: sections, Compares: r.compares()}
	if len(r.runs) > 0 {
		view.Conclusion = r.conclusion()
		view.Introduction = r.introduction()
		view.Summary = r.summary()
		view.Quorum = r.quorumTable()
		view.Durations = r.durationTable()
		view.Time = r.timeTable()
		view.Notes = r.notes()
	}

	var out bytes.Buffer
	err := pageTemplate().Execute(&out, view)
	return out.Bytes(), err
}

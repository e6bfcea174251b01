package sweep

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"strings"
	"sync"

	"consilium/internal/base/htmlpage"
	"consilium/model/nnetcall"
	"consilium/node/study"
)

//go:embed report.html.tmpl
var pageText string

var pageTemplate = sync.OnceValue(func() *template.Template { return htmlpage.Standalone(pageText) })

// pageView is what the template shows.
type pageView struct {
	Subject      string
	Conclusion   []string
	Alone        string
	Introduction string
	Summary      htmlpage.Table
	Durations    htmlpage.Table
	Time         htmlpage.Table
	Quorum       htmlpage.Table
	Notes        []string
	Sections     []section
	Compares     bool // whether the figures have a line for each of several variants
}

// describeSubject says what a study trains or asks, for a reader who has not seen the command.
func describeSubject(s *study.Study) string {
	switch {
	case s.ModelTask() != nil:
		return fmt.Sprintf("The hospitals train a model of the task %s.", s.ModelTask().Name)
	case !s.Asks():
		return fmt.Sprintf("The hospitals train the program of the study %s.", s.Called())
	}

	var sentences []string
	for _, q := range s.Questions() {
		call, isNetwork := nnetcall.Read(q.Text)
		if isNetwork {
			sentences = append(sentences, fmt.Sprintf("The hospitals train %s to predict %s. The first run's call is `%s`.",
				call.Model(), call.Outcome, q.Text))
		} else {
			sentences = append(sentences, fmt.Sprintf("The hospitals ask `%s`.", q.Text))
		}
	}
	return strings.Join(sentences, " ")
}

func (r *Report) page(sections []section) ([]byte, error) {
	view := pageView{Sections: sections, Compares: r.compares()}
	if len(r.runs) > 0 {
		view.Subject = r.runs[0].Setting.Subject
		view.Alone = r.describeAlone()
		view.Conclusion = r.conclusion()
		view.Introduction = r.introduction()
		view.Summary = r.summary(false)
		view.Quorum = r.quorumTable()
		view.Durations = r.durationTable()
		view.Time = r.timeTable()
		view.Notes = r.notes()
	}

	var out bytes.Buffer
	err := pageTemplate().Execute(&out, view)
	return out.Bytes(), err
}

package results

import (
	"slices"
	"strings"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/report"
)

// Reader says what one reader gets beside the results that all hospitals have.
type Reader struct {
	Findings  []string // on some hospital's patients; they follow the figures of the first network
	IsVerbose bool     // adds the call that --outcome has written, and the notes on method

	IsBrief    bool // a study of a single network has only its short summary
	HasFigures bool // the reader has better figures than the hospitals' own, so that summary leaves these out
}

// Text returns the results of a finished study for a terminal: its answers, who was missing, and how its trainings went.
func Text(p report.Page, r Reader) string {
	if r.IsBrief && len(p.Answers) == 1 && p.Answers[0].Network != nil {
		return brief(p, r)
	}

	var b strings.Builder
	for i, answer := range p.Answers {
		lead := report.Lead{IsHeadline: true, IsShort: !r.IsVerbose}
		if answer.Network != nil {
			training := trainingOf(p, i)
			lead.Lines = slices.Concat(r.Findings, training.Omissions(), training.Benefit())
			r.Findings = nil
		}
		b.WriteString(lead.Text(answer, p.Dictionary) + "\n")
	}

	for _, sentence := range unreportedAttendance(p).Sentences() {
		b.WriteString(sentence + "\n")
	}
	trainings := belowAnswers(p)
	b.WriteString(curve.Texts(trainings))

	if r.IsVerbose {
		b.WriteString(curve.Details(trainings))
		for _, answer := range p.Answers {
			b.WriteString(methodText(answer))
		}
	}
	return b.String()
}

// brief returns the short summary: how well the network predicts, whether joining has helped, and every warning.
func brief(p report.Page, r Reader) string {
	answer := p.Answers[0]
	headline, remarks := report.Brief(answer, p.Dictionary)
	benefit, cautions := trainingOf(p, 0).Brief(answer.NoteFacts.OnRun(answer.Note), r.HasFigures)

	lead := slices.Concat([]string{headline}, r.Findings, benefit)
	if r.HasFigures {
		lead = r.Findings
	}

	var b strings.Builder
	for _, line := range slices.Concat(lead, unreportedAttendance(p).Sentences(), cautions, remarks) {
		b.WriteString(line + "\n")
	}
	return b.String()
}

// trainingOf returns the report of the answer with an index, or an empty one.
func trainingOf(p report.Page, index int) curve.Report {
	if at := slices.IndexFunc(p.Trainings, func(r curve.Report) bool { return r.Question == index+1 }); at >= 0 {
		return p.Trainings[at]
	}
	return curve.Report{}
}

// belowAnswers shortens the report of each network that has an answer, so that nothing is said twice.
func belowAnswers(p report.Page) []curve.Report {
	reports := slices.Clone(p.Trainings)
	for i, r := range reports {
		if at := r.Question - 1; at >= 0 && at < len(p.Answers) && p.Answers[at].Refused == "" {
			reports[i] = r.BelowAnswer(p.Answers[at].NoteFacts.OnRun(p.Answers[at].Note))
		}
	}
	return reports
}

// unreportedAttendance returns the absences that no training's report names. Such a report counts only the rounds of the training. A
// hospital may also miss just the sums around them, in which a private network chooses its features.
func unreportedAttendance(p report.Page) *report.Attendance {
	all := p.Attendance
	if len(p.Trainings) == 0 {
		return all
	}
	if first := p.Trainings[0]; all == nil || first.Question == 0 || first.Privacy == nil {
		return nil
	}

	some := &report.Attendance{Rounds: all.Rounds}
	for _, run := range all.Missing {
		isUnreported := func(a report.Absence) bool {
			return a.Hospital == run.Hospital && a.FirstTrained == 0 && a.To+1 < all.Rounds
		}
		if slices.ContainsFunc(all.Missing, isUnreported) {
			some.Missing = append(some.Missing, run)
		}
	}
	return some
}

// methodText returns what the text of an answer leaves out: a part of its note, and the bounds of its AUC.
func methodText(a analysis.Answer) (text string) {
	if method := a.NoteFacts.OnMethod(); method != "" {
		text = "\n" + method + "\n"
	}

	glance := a.Protected().Glance
	low, hasBounds := glance["auc.bound.low"]
	if _, hasInterval := glance["auc.conf.low"]; hasBounds && hasInterval {
		auc := curve.AUC{Metric: "auc", Bounds: [2]float64{float64(low), float64(glance["auc.bound.high"])}}
		text += "\n" + auc.DescribeBounds() + "\n"
	}
	return text
}

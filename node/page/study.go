package page

import (
	"cmp"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// studyView is the page of a study: what an approver reads before deciding, and its state afterwards.
type studyView struct {
	ID, Hospital, By    string
	Purpose, LegalBasis string
	Text                string // SHA-256 of the approval text, which the record keeps with the decision
	Contact             contact
	Brief               study.Brief
	Facts               []study.Fact // of the first screen
	Risks               [][]string   // each with its remedies
	Details             []study.Fact // on these risks
	Provenance          catalogue.Provenance
	Misfits             []string     // what the data team has to do first
	Answers             []answerView // to the questions among these
	OverBudget          string       // why the privacy budget does not cover the study, or empty
	Weigh               []string
	Reveals             []revealed
	Consents            []service.Consent // other than Reveals and Examples
	Examples            string            // asks for the most examples of one patient, or is empty
	Earlier             []earlier
	Documents           []documentView
	Decisions           []saidView
	State, Results      string
	Starts              string // when the study starts
	Blocked             string // why nobody can approve yet
	MayDecide           bool
	MayWithdraw         bool
	Running             *runningView
}

type (
	revealed     struct{ Name, Code, Why, Asked string }
	documentView struct{ Title, Size, Href string }
	saidView     struct{ Class, Text string }
	earlier      struct {
		Title, Href, Items, Patients string
		Near                         bool
	}
)

// study renders a study. It asks for a decision while one is due, and shows the progress while the study runs.
func (p *Server) study(w http.ResponseWriter, r *http.Request, who visitor) error {
	f, err := p.service.Read(r.Context(), r.PathValue("hash"), "")
	if err != nil {
		return err
	}

	v := p.view(f)
	fr := frame{Title: f.Spec.Called(), Tab: "studies", Who: who, Kicker: &place{Text: fmt.Sprintf("Study proposed by %s, %s", v.By,
		day(f.Proposed))}}
	switch {
	case f.State == service.Draft:
		fr.Kicker.Text = fmt.Sprintf("Draft of %s, %s", drafter(f.Listed), day(f.Proposed))
		fr.Title += fmt.Sprintf(": shall %s propose it?", v.Hospital)
		v.MayDecide = !who.ReadOnly
		v.Starts = fmt.Sprintf("If you approve it, %s proposes it to the other hospitals. %s", v.Hospital, v.Starts)
	case f.AwaitsDecision():
		fr.Title += fmt.Sprintf(": does %s take part?", v.Hospital)
		v.MayDecide = !who.ReadOnly
		v.State = ""
	// With the parameter "all", a running study shows its full description instead of its progress.
	case f.State == proposal.Running && r.URL.Query().Get("all") == "":
		fr.Title += " " + f.Predicate() + "."
		if f.Health.IsFailingHere() {
			fr.Title = failingHeadline(v.Hospital, f.Spec.Called())
		}
		v.State = ""
		if v.Running, err = p.running(r.Context(), f); err != nil {
			return err
		}
	}

	if r.Header.Get("Live-Refresh") == "" { // page.js replaces only the live parts, and the archives are not among them
		if err := f.Provenance.NoteShown(); err != nil {
			return err
		}
	}

	v.MayWithdraw = !who.ReadOnly && f.Mine == "yes" && !f.State.Closed()
	return p.write(w, "study", fr, v)
}

// misfitsOf returns the reasons why a study cannot run here, apart from the privacy budget.
func misfitsOf(f *service.Shown) []string {
	return slices.DeleteFunc(slices.Clone(f.Reasons), func(reason string) bool { return reason == f.OverBudget })
}

// answerView is an answer to a question on the hospital's table, with the command that gives it and approves the study.
type answerView struct{ Meaning, Command string }

func answersOf(f *service.Shown) (all []answerView) {
	for _, q := range f.Questions {
		for _, a := range q.Answers {
			command := fmt.Sprintf("hospital-node study approve %s%s --answer %s", f.Name, service.Flags(f.Consents), words.Shell(a.Line))
			all = append(all, answerView{a.Meaning, command})
		}
	}
	return all
}

// drafter names the author of a draft, who may ask questions but not propose them to the other hospitals.
func drafter(l service.Listed) string { return cmp.Or(l.Person, "somebody who may ask") }

// view fills the fields of a study's page that do not depend on the visitor.
func (p *Server) view(f *service.Shown) studyView {
	own := p.ownName()
	v := studyView{
		ID: f.Hash, Hospital: own, By: words.Name(f.AskedBy), Purpose: f.Purpose, LegalBasis: strings.TrimSuffix(f.Spec.LegalBasis, "."),
		Text: f.TextHash(), Contact: contactOf(f.Spec, f.Person, words.Name(f.AskedBy)), Brief: f.Brief, Risks: f.Synopsis.Risks,
		Weigh: p.weigh(f), State: f.Now, Misfits: misfitsOf(f), OverBudget: f.OverBudget, Provenance: f.Provenance,
		Answers: answersOf(f),
	}
	for _, line := range f.Short {
		if !slices.Contains(weighed, line.Title) && !slices.Contains(shownApart, line.Title) {
			v.Facts = append(v.Facts, factOf(line))
		}
	}
	for _, line := range f.Lines {
		if slices.Contains([]string{"Leaves", "Others see", "Possible", "Noise"}, line.Title) {
			v.Details = append(v.Details, factOf(line))
		}
	}

	for _, d := range f.Documents {
		line := documentView{Title: d.Title, Size: words.Bytes(d.Size)}
		if d.Here {
			line.Href = "/studies/" + f.Hash + "/documents/" + d.SHA256
		} else {
			v.Blocked = "Not all documents are here yet. They come by themselves when " + v.By + " is connected."
		}
		v.Documents = append(v.Documents, line)
	}
	if len(v.Misfits) > 0 {
		v.Blocked = "Your data team has to prepare the table first. You can reject the study already."
	}
	if v.OverBudget != "" {
		v.Blocked = "The privacy budget does not cover this study. You can reject it."
	}
	for _, c := range f.Consents {
		if c.Code == service.Reveals(c.Hospital) {
			v.Reveals = append(v.Reveals, p.revealed(c))
		} else if c.Code == service.AskedExamples {
			v.Examples = c.Text
		} else {
			v.Consents = append(v.Consents, c)
		}
	}

	v.Decisions = p.decisions(f)
	v.Starts = fmt.Sprintf("The study starts when all %s hospitals have approved it.", words.Number(f.Needs))
	if f.Needs < len(f.Decisions) {
		v.Starts = fmt.Sprintf("The study starts when %s of %s hospitals have approved it.", words.Number(f.Needs),
			words.Number(len(f.Decisions)))
	}
	if f.Held && v.Examples != "" {
		v.Starts = "The record lacks your statement, as after a restore. The study waits until you approve it again."
	} else if f.Held && f.Nominates {
		v.Starts = "Your approval does not cover all that is listed above. The study waits until you approve it again."
	} else if f.Held {
		v.Starts = "Another study of these patients has run since your approval. This one waits until you approve it again."
	}

	v.Earlier = earlierStudies(f)
	v.Results = resultsOf(f.Listed)
	return v
}

// shownApart has the lines of `study show` for which the page has a place of their own. It renders all others as they are.
var shownApart = []string{
	"Cannot run", "Question", "Contact", "Legal basis", "Documents", "Table", "Your folder", "Reveals", "Shown to all", "Risks", "Decisions",
}

func factOf(line service.Line) study.Fact {
	return study.Fact{Name: line.Title, Lines: strings.Split(line.Text, "\n")}
}

var refusalVerbs = map[record.Act]string{record.ActStopped: "stopped it", record.ActWithdrew: "withdrew", record.ActRejected: "rejected"}

// decisions returns a line for each hospital's decision. A node's own no, which follows from others' decisions, is none. It replaces
// the hospital's approval among the notices, so the approver's name comes from the record.
func (p *Server) decisions(f *service.Shown) (all []saidView) {
	approvers := map[string]string{} // by hospital
	for _, e := range f.Provenance.Entry.History().Events {
		if e.Kind == record.Answered && e.Answer == "yes" {
			approvers[e.Hospital] = e.Person
		}
	}

	for _, d := range f.Decisions {
		approver, hasApproved := approvers[d.Hospital]
		if d.Follows {
			d.Person, d.Reason = approver, ""
		}

		line := saidView{Text: " has not decided yet", Class: "open"}
		switch {
		case d.Stage == proposal.No && !d.Follows:
			line = saidView{Text: " " + refusalVerbs[d.Act], Class: "no"}
		case hasApproved || d.HasApproved():
			line = saidView{Text: " approved"}
		case d.Follows || f.State.Closed():
			line.Text = " did not decide"
		case d.Hospital == p.hospital.Name(p.hospital.Self):
			line.Text = ": you"
		case !d.Connected:
			line.Text += ", and is offline"
		}

		line.Text = words.Name(d.Hospital) + line.Text
		if d.Person != "" {
			line.Text += ": " + d.Person
		}
		if d.Reason != "" {
			line.Text += fmt.Sprintf(" (“%s”)", d.Reason)
		}
		all = append(all, line)
	}
	return all
}

// runningView is a study while it runs.
type runningView struct {
	Hospital string
	Progress progress
	Started  string
	Training template.HTML
	Parties  []saidView
	Waited   []string
}

func (p *Server) running(ctx context.Context, f *service.Shown) (v *runningView, err error) {
	trainings := p.training(ctx, f.Listed)
	v = &runningView{Hospital: p.ownName(), Progress: p.progress(f.Listed, trainings), Waited: f.Waited.Sentences()}
	if history := f.Provenance.Entry.History(); history.Has(record.Began) {
		v.Started = fmt.Sprintf("Started at %s UTC.", history.Last(record.Began).Time.Format("15:04"))
	}
	for _, d := range f.Decisions {
		name := words.Name(d.Hospital)
		line := saidView{Text: name}
		leftOut := slices.IndexFunc(f.LeftOut, func(out health.LeftOut) bool { return out.Hospital == d.Hospital })
		switch {
		case d.Stage == "" || d.Stage == proposal.No:
			line = saidView{Text: name + " does not take part", Class: "no"}
		case f.Paused != nil && slices.Contains(f.Paused.Incompatible, d.Hospital):
			line = saidView{Text: name + " runs another version of the program.", Class: "away"}
		case !f.Advances() && !d.Connected:
			line = saidView{Text: name + " is not connected.", Class: "away"}
		case leftOut >= 0:
			line = saidView{Text: f.LeftOut[leftOut].String(), Class: "away"}
		case f.Advances() && d.Connected && f.Included != nil && !slices.Contains(f.Included, d.Hospital):
			line = saidView{Text: name + " is connected, but was not in the last round. The others go on.", Class: "away"}
		case !d.Connected:
			line = saidView{Text: fmt.Sprintf("%s is not connected. The others go on. %[1]s joins again when it is back.", name),
				Class: "away"}
		case d.Hospital == p.hospital.Name(p.hospital.Self) && f.Used > 0 && f.AllPatients > 0:
			line.Text += ", with " + words.Count(f.Used, "row")
		case d.Hospital == p.hospital.Name(p.hospital.Self) && f.Used > 0:
			line.Text += ", with " + words.Count(f.Used, "patient")
		}
		v.Parties = append(v.Parties, line)
	}

	v.Training, err = curve.HTML(trainings)
	return v, err
}

// document sends a study's attachment as a download. It may come from another hospital, so it must never run in this page's origin.
func (p *Server) document(w http.ResponseWriter, r *http.Request, _ visitor) error {
	f, err := p.service.Read(r.Context(), r.PathValue("hash"), "")
	if err != nil {
		return err
	}
	i := slices.IndexFunc(f.Documents, func(d service.Document) bool { return d.Here && d.SHA256 == r.PathValue("document") })
	if i < 0 {
		return errNotFound
	}
	file, err := p.service.Document(f.Documents[i])
	if err != nil {
		return err
	}
	defer file.Close()
	w.Header().Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'; sandbox")
	w.Header().Set("Content-Type", "application/pdf")
	w.Header().Set("Content-Disposition", attachment(f.Documents[i].Title+".pdf"))
	http.ServeContent(w, r, "", time.Time{}, file)
	return nil
}

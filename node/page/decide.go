package page

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"

	"consilium/internal/base/words"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// decide carries out a person's decision about the study on the page. For a rejection without a reason it shows the page that
// asks for one.
func (p *Server) decide(w http.ResponseWriter, r *http.Request, who visitor) error {
	if who.ReadOnly {
		return refusedError{http.StatusForbidden, who.Name + ", who may only read, wanted to decide something",
			"You can read studies here, but you cannot decide on them. Your IT department can change that."}
	}

	hash := r.PathValue("hash")
	answer := r.PostFormValue("answer")
	reason := oneLine(r.PostFormValue("reason"))
	switch length := utf8.RuneCountInString(reason); {
	case answer != "yes" && answer != "no":
		return errors.New("the page has sent neither a yes nor a no. Go back and press a button")
	case answer == "no" && reason == "":
		return p.askForReason(w, r, who, "Please give a reason. The other hospitals cannot mend the study without one.")
	case answer == "no" && length > study.MaxLine:
		return p.askForReason(w, r, who, fmt.Sprintf("Your reason has %d characters. Please shorten it to %d.", length, study.MaxLine))
	}

	// Text is the hash of the approval text that the form was shown with, which the audit record keeps as what the person has read.
	reply := service.Reply{
		Approve: answer == "yes", Person: who.Name, Reason: reason, Hash: hash, Text: r.PostFormValue("text"),
		Accept: r.PostForm["accept"], Note: oneLine(r.PostFormValue("note")),
		Folder: strings.TrimSpace(r.PostFormValue("folder")),
	}
	if most := r.PostFormValue("examples"); most != "" {
		reply.Accept = append(reply.Accept, service.Examples(most))
	}
	before, err := p.service.Look(r.Context(), hash)
	isConsent := err == nil && before.Held // which is recorded although the study has been approved
	hadLeft := err == nil && before.Mine == "no"
	listed, err := p.service.Answer(r.Context(), hash, reply)
	if late := p.describeLateDecision(r.Context(), reply, hadLeft, listed, err); late != nil && !(isConsent && err == nil) {
		p.showMessage(w, frame{Status: http.StatusConflict, Title: "Your decision was not recorded.", Who: who},
			messageView{Lines: late, Href: "/studies/" + hash, Link: "Back to the study"})
		return nil
	}
	if err != nil {
		return err
	}
	http.Redirect(w, r, "/studies/"+hash, http.StatusSeeOther)
	return nil
}

// describeLateDecision says what has happened while a form was open, given the outcome of its reply. It returns nil if nothing has.
// hadLeft says that this hospital's no was there before the reply.
func (p *Server) describeLateDecision(ctx context.Context, reply service.Reply, hadLeft bool, after *service.Listed, failure error) []string {
	if errors.Is(failure, service.ErrUnseenTexts) {
		return []string{"Your table has new answers, which all members would see.", "Please read them on the study's page, and decide again."}
	}
	if failure != nil {
		switch l, err := p.service.Look(ctx, reply.Hash); {
		case err == nil && l.State.Closed() && (reply.Approve || hadLeft || l.Mine != "no"):
			return []string{"The study has ended in the meantime.", l.Now}
		case err == nil && hadLeft:
			return []string{l.Now}
		}
		return nil
	}

	for _, d := range after.Decisions {
		if reply.Approve && d.Hospital == p.hospital.Name(p.hospital.Self) && d.Stage != "" && d.Stage != proposal.No && d.Person != reply.Person {
			return []string{fmt.Sprintf("%s had already approved the study for %s.", cmp.Or(d.Person, "Somebody"), p.ownName()),
				"That approval holds. The record has neither your name nor your file number."}
		}
	}
	return nil
}

// oneLine makes one printable line of a pasted text. Invisible characters such as soft hyphens go, but joiners are part of a spelling.
func oneLine(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || unicode.IsSpace(r) || unicode.Is(unicode.Join_Control, r) {
			return r
		}
		return -1
	}, strings.ToValidUTF8(text, ""))
	return strings.Join(strings.Fields(text), " ")
}

type rejectView struct {
	ID, Hospital, By string
	Withdraw         bool // this hospital has approved it before
	Patient          bool // the study still awaits decisions, so there is time to ask its contact first
	Happens          []string
	Button           string
	Contact          contact
	Reason, Wrong    string
	MaxReason        int
	Readers          string // who reads the reason
}

// reject shows what a rejection means for the others, before it is final.
func (p *Server) reject(w http.ResponseWriter, r *http.Request, who visitor) error {
	return p.askForReason(w, r, who, "")
}

func (p *Server) askForReason(w http.ResponseWriter, r *http.Request, who visitor, wrong string) error {
	f, err := p.service.Read(r.Context(), r.PathValue("hash"), "")
	if err != nil {
		return err
	}
	if f.State.Closed() || f.Mine == "no" || who.ReadOnly {
		http.Redirect(w, r, "/studies/"+f.Hash, http.StatusSeeOther)
		return nil
	}

	v := rejectView{
		ID: f.Hash, Hospital: p.ownName(), By: words.Name(f.AskedBy), Withdraw: f.Mine == "yes", Patient: f.State == proposal.Asked,
		Contact: contactOf(f.Spec, f.Person, words.Name(f.AskedBy)), Wrong: wrong, Readers: "All hospitals read",
		Reason: r.PostFormValue("reason"), MaxReason: study.MaxLine,
	}
	ends := f.EndsWithoutUs
	if f.State == service.Draft {
		v.Readers = fmt.Sprintf("%s reads", words.Capital(drafter(f.Listed)))
	}
	v.Happens, v.Button = p.describeRejection(f, v, ends)

	title := "Reject this study?"
	if v.Withdraw {
		title = fmt.Sprintf("Withdraw %s from this study?", v.Hospital)
	} else if ends && f.State != service.Draft {
		title = fmt.Sprintf("Reject this study for all %s hospitals?", words.Number(len(f.Decisions)))
	}
	return p.write(w, "reject", frame{Title: title, Tab: "studies", Who: who, Kicker: &place{f.Spec.Called(), "/studies/" + f.Hash}}, v)
}

// describeRejection returns the consequences of a rejection or withdrawal, and the label of the button that confirms it.
func (p *Server) describeRejection(f *service.Shown, v rejectView, ends bool) (lines []string, button string) {
	var all []string
	if f.State == service.Draft {
		return []string{"The other hospitals never hear of it.", "You cannot take this back. Somebody can propose it again."}, "Reject"
	}
	for _, s := range f.Decisions {
		all = append(all, words.Name(s.Hospital))
	}
	does := "Reject"
	if v.Withdraw {
		does = "Withdraw " + v.Hospital
		lines = append(lines, fmt.Sprintf("%s sends nothing more from that moment. Totals calculated until then stay with the others.",
			v.Hospital))
	}
	switch {
	case ends && f.Whole:
		lines = append(lines, fmt.Sprintf("The study ends for %s. It needs all %s.", words.And(all), words.Number(len(all))))
		button = does + " and end the study"
	case ends:
		lines = append(lines, fmt.Sprintf("The study ends for %s.", words.And(all)))
		button = does + " and end the study"
	default:
		lines = append(lines, fmt.Sprintf("The others go on without %s.", v.Hospital))
		button = does
		if !v.Withdraw {
			button = "Reject for " + v.Hospital
		}
	}
	lines = append(lines, "You cannot take this back.")
	if v.Withdraw && len(p.hospital.Connected()) == 0 {
		lines = append(lines, "No other hospital is connected, so an older backup could undo this. Ask your IT department for a new backup.")
	}
	if ends {
		lines = append(lines, fmt.Sprintf("%s can change the study and propose it again. Then all hospitals decide again.", v.By))
	}
	return lines, button
}

package service

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// Listed is a study in a list.
type Listed struct {
	Name        string             `json:"name"`
	Title       string             `json:"title"` // or empty
	Hash        string             `json:"hash"`
	State       proposal.State     `json:"state"`
	AskedBy     string             `json:"asked_by"`
	Asked       string             `json:"asked"` // day
	Purpose     string             `json:"purpose"`
	Answers     map[string]*string `json:"answers"` // "yes", "no" or null, by hospital
	Mine        string             `json:"mine"`    // this hospital's answer, or empty
	RowsUsed    int                `json:"rows_used"`
	Rows        int                `json:"rows"`
	AllPatients int                `json:"all_patients,omitempty"` // of those rows, where some have several; else 0
	Now         string             `json:"now"`                    // one sentence
	Round       uint64             `json:"round"`                  // that it is in, while it runs here
	Rounds      uint64             `json:"rounds"`                 // that it has at most, where that is known
	Included    []string           `json:"included"`               // in its last sum
	Curve       *Curve             `json:"curve,omitempty"`        // of a network, while it learns here
	Results     string             `json:"results"`                // folder in the home, empty before there are any
	Ended       *Ended             `json:"ended,omitempty"`        // why there are none, and never will be

	Consents  []Consent  `json:"consents"`    // what a yes has to accept by name
	Decisions []Decision `json:"decisions"`   // of all hospitals, in the order of the roster
	Person    string     `json:"person"`      // who proposed it
	Proposed  time.Time  `json:"proposed_at"` // by the clock of that hospital
	Whole     bool       `json:"whole"`       // every sum needs all hospitals
	Needs     int        `json:"needs"`       // how many hospitals have to approve

	Started time.Time `json:"started,omitzero"` // here, or when it resumed after a restart; while it runs

	Trains       bool `json:"trains,omitempty"`        // it has a learning curve: see [Service.Training]
	StoppedAfter int  `json:"stopped_after,omitempty"` // the last round of a stopped training, whose model is in Results
	Saving       bool `json:"saving,omitempty"`        // the results of a stopped training are being written

	Troubled  bool `json:"troubled,omitempty"`  // this hospital cannot take part yet, and Now says why
	Unwritten bool `json:"unwritten,omitempty"` // it has finished, but its results could not be written here; Now says why
}

// Ended says why a study is over without results.
type Ended struct {
	By     string `json:"by"`     // the hospital that rejected it, or withdrew; empty: none did
	Person string `json:"person"` // there
	Reason string `json:"reason"`
	Begun  bool   `json:"begun"` // it withdrew after the start
}

func (e *Ended) String() string {
	text := "Rejected by " + words.Name(e.By)
	switch {
	case e.By == "" && e.Reason == "":
		return "Over: too few hospitals take part."
	case e.By == "":
		return "Over: " + e.Reason + "."
	case e.Begun:
		text = words.Name(e.By) + " withdrew"
	}
	if e.Reason != "" {
		return fmt.Sprintf("%s: “%s”", text, e.Reason)
	}
	return text + "."
}

// Decision is where a hospital stands in a study.
type Decision struct {
	Hospital  string         `json:"hospital"`
	Stage     proposal.Stage `json:"stage"` // empty: it has not decided
	Person    string         `json:"person"`
	Reason    string         `json:"reason"`
	Begun     bool           `json:"begun"`   // of a no: it withdrew after the start
	Follows   bool           `json:"follows"` // of a no: nobody there said so; the reason is why its part ended
	Connected bool           `json:"connected"`
}

// Called is the study's title, or its name.
func (l Listed) Called() string { return cmp.Or(l.Title, l.Name) }

// Arriving reports whether others have finished a study whose results this hospital will have, too, and does not have yet.
func (l Listed) Arriving() bool {
	return l.State == proposal.Finished && l.Mine == "yes" && l.Results == "" && !l.Unwritten
}

// list is a study as it stands.
func (s *Service) list(study *proposal.Study) Listed {
	l := Listed{
		Name:     study.Name,
		Title:    study.Spec.Title,
		Hash:     study.ID.String(),
		State:    study.State(),
		AskedBy:  s.hospital.Name(study.By),
		Asked:    study.Proposal.Time.Format("2006-01-02"),
		Purpose:  study.Purpose,
		Answers:  map[string]*string{},
		Consents: s.consents(study.Spec),
		Person:   study.Proposal.Person,
		Proposed: study.Proposal.Time,
		Whole:    study.Whole,
		Needs:    study.Needs,
	}
	here := s.here()
	for p := range s.hospital.Parties() {
		party := protocol.Party(p + 1)
		l.Answers[s.hospital.Name(party)] = answerOf(study.Said(party))
		d := Decision{Hospital: s.hospital.Name(party), Connected: here.Has(party)}
		if said := study.Said(party); said != nil {
			d.Stage, d.Person, d.Reason, d.Begun, d.Follows = said.Stage, said.Person, said.Reason, said.Begun, said.Follows
		}
		l.Decisions = append(l.Decisions, d)
	}
	if mine := l.Answers[s.hospital.Name(s.hospital.Self)]; mine != nil {
		l.Mine = *mine
	}
	if mine := study.Said(s.hospital.Self); mine != nil && mine.Stage == proposal.Ended {
		l.Results = resultsOf(s.hospital.Home, study)
	}
	if r := s.running; r != nil && r.study.ID == study.ID && r.at.Load() != nil {
		at := r.at.Load()
		l.Round, l.Rounds, l.Started, l.Curve = at.Round, at.Last, r.since, r.trial.now()
		if set := r.summed.Load(); set != nil {
			l.Included = s.hospital.Roster.Names(set.Parties())
		}
	}
	if l.State == proposal.Over {
		l.Ended = s.over(study)
	}
	l.Now, l.Troubled = s.now(study, l), s.troubles(study, l)
	l.Unwritten = l.Troubled && s.trouble[study.ID].unwritten
	s.listTraining(study, &l)
	if d := s.draftOf(study.ID); d != nil {
		s.describeDraft(d, &l)
	}
	return l
}

func answerOf(said *proposal.Statement) *string {
	answer := "yes"
	switch {
	case said == nil || said.Follows && !said.Begun:
		return nil
	case said.Stage == proposal.No:
		answer = "no"
	}
	return &answer
}

// troubles reports whether something here keeps this hospital from a study that it approved.
func (s *Service) troubles(study *proposal.Study, l Listed) bool {
	_, ok := s.trouble[study.ID]
	return ok && l.State != proposal.Over && l.Mine != "no" && l.Results == ""
}

// now says in one sentence where a study stands.
func (s *Service) now(study *proposal.Study, l Listed) string {
	self := words.Name(s.hospital.Name(s.hospital.Self))
	if t := s.trouble[study.ID]; s.troubles(study, l) {
		if t.unwritten {
			return "Finished, but " + self + " could not write the results: " + t.why
		}
		return self + " cannot take part yet: " + t.why
	}
	end, _ := study.End()
	switch {
	case l.State == proposal.Finished:
		return "Finished."
	case l.State == proposal.Over && end.Reason != "":
		return "Stopped without results: " + end.Reason
	case l.State == proposal.Over:
		return l.Ended.String()
	case l.Mine == "":
		return "Waits for your decision."
	case l.Mine == "no" && study.Said(s.hospital.Self).Begun:
		return self + " has withdrawn."
	case l.Mine == "no":
		return self + " has rejected it."
	case l.State == proposal.Asked:
		open := s.capitals(protocol.AllOf(s.hospital.Parties()), func(p protocol.Party) bool { return study.Said(p) == nil })
		return strings.TrimSpace(words.And(open) + words.Plural(len(open), " has", " have") + " not decided yet. " +
			s.awaitsVersions(study))
	case s.running == nil && s.awaitsVersions(study) != "":
		return s.awaitsVersions(study)
	case l.State == proposal.Waiting:
		if away := s.away(study); len(away) > 0 {
			return fmt.Sprintf("Approved. The study starts when %s connected.", words.And(away)+words.Plural(len(away), " is", " are"))
		}
		for _, other := range s.book.Studies() { // one runs at a time
			if other.State() == proposal.Running {
				return fmt.Sprintf("Approved. The study starts when %s has finished.", other.Name)
			}
		}
		return "Approved. The study starts now."
	}
	return s.progress(study)
}

// away are hospitals that have approved a study, and are not connected.
func (s *Service) away(study *proposal.Study) []string {
	return s.capitals(study.Approved().Minus(s.here()), func(protocol.Party) bool { return true })
}

// capitals are the names of those in a set for whom which holds, as people write them.
func (s *Service) capitals(set protocol.Set, which func(protocol.Party) bool) (names []string) {
	for _, party := range set.Parties() {
		if which(party) {
			names = append(names, words.Name(s.hospital.Name(party)))
		}
	}
	return names
}

// progress is how far the study is that runs here.
func (s *Service) progress(study *proposal.Study) string {
	r := s.running
	if r == nil || r.study.ID != study.ID {
		return "Running."
	}
	at := r.at.Load()
	if at == nil || at.OnShares { // then all have to be there
		if away := s.away(study); len(away) > 0 {
			return fmt.Sprintf("Paused until %s connected.", words.And(away)+words.Plural(len(away), " is", " are"))
		}
	}
	switch {
	case at == nil && len(s.missingBlobs(study.Spec)) > 0:
		return "Fetching the program's files from the other hospitals."
	case at == nil:
		return "Running."
	case at.OnShares && !at.Early && at.Round > 0:
		return fmt.Sprintf("Step %d of %d is done.", at.Round, at.Last)
	}
	text := fmt.Sprintf("Round %d", at.Round) // programs wait for these words
	another := func(p protocol.Party) bool { return p != s.hospital.Self }
	if waiting := s.capitals(protocol.NewSet(at.Status.Waiting...), another); len(waiting) > 0 {
		text += ", waiting for " + words.And(waiting)
	}
	return text + "."
}

// over names the hospital whose person has rejected a study first, or withdrawn from it, and the reason.
func (s *Service) over(study *proposal.Study) *Ended {
	if end, _ := study.End(); end.Reason != "" {
		return &Ended{Reason: end.Reason}
	}
	others := &Ended{} // such as one that waited in vain
	for party := range protocol.Party(s.hospital.Parties()) {
		said := study.Said(party + 1)
		switch {
		case said == nil || said.Stage != proposal.No:
		case !said.Follows:
			return &Ended{s.hospital.Name(party + 1), said.Person, said.Reason, said.Begun}
		case others.Reason == "" || strings.Contains(said.Reason, couldNotCompute):
			others.Reason = said.Reason
		}
	}
	return others
}

// find is the study that a person means: by its hash, or by its name the one that is open, or
// else the latest.
func (s *Service) find(name string) (*proposal.Study, error) {
	var found []*proposal.Study
	var names []string
	for _, study := range s.studies() {
		names = append(names, study.Name)
		if study.Name == name || len(name) >= 12 && strings.HasPrefix(study.ID.String(), name) {
			found = append(found, study)
		}
	}
	if len(found) == 0 {
		return nil, &NotFoundError{fmt.Sprintf("no study %q%s", name, strict.DidYouMean(name, names))}
	}
	open := slices.DeleteFunc(slices.Clone(found), func(s *proposal.Study) bool { return s.State().Closed() })
	if len(open) > 1 {
		var all []string
		for _, study := range open {
			all = append(all, fmt.Sprintf("%s of %s", study.ID.Short(), s.hospital.Name(study.By)))
		}
		return nil, &NotFoundError{fmt.Sprintf("several studies are called %s. Add the code of the one you mean: %s", name,
			strings.Join(all, ", "))}
	}
	if len(open) == 1 {
		return open[0], nil
	}
	return found[len(found)-1], nil
}

// NotFoundError says that there is no such study, and which is meant perhaps.
type NotFoundError struct{ Why string }

func (e *NotFoundError) Error() string { return e.Why }

// shown is what a person here has read last about a study of a name.
type shown struct {
	Study string `json:"study"` // its ID
	Text  string `json:"text"`  // SHA-256
}

const shownFile = "shown.json"

func readShown(home string) (map[string]shown, error) {
	all := map[string]shown{}
	data, err := os.ReadFile(filepath.Join(home, shownFile))
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err == nil {
		if wrong := json.Unmarshal(data, &all); wrong != nil { // then people read their studies again
			return map[string]shown{}, nil
		}
	}
	return all, err
}

// TextHash names the text in the record: SHA-256, in hex.
func (s *Shown) TextHash() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s.Text))) }

// show notes what the person who answers next has read: a study by its ID, a text by its hash.
func (s *Service) show(name, id, text string) error {
	if _, err := hex.DecodeString(text); err != nil || len(text) != 2*sha256.Size {
		return errors.New("the text that was read is named by no SHA-256")
	}
	s.shown[name] = shown{id, text}
	data, err := json.Marshal(s.shown)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(s.hospital.Home, shownFile), data, 0o600)
}

// describe is what a hospital must know before it says yes, from the study and its own table; why is all that keeps the
// study from running here. It runs outside the main loop, so it reads only those parts of p that never change.
func (s *Service) describe(p *proposal.Study, j *job.Job, why error, shown *Shown) {
	person := ""
	if p.Proposal.Person != "" {
		person = " (" + p.Proposal.Person + ")"
	}
	shown.Head = fmt.Sprintf("%s, proposed by %s%s on "+
		"%s", p.Name, words.Name(s.hospital.Name(p.By)), person, p.Proposal.Time.Format("2 January 2006"))
	if p.Purpose != "" {
		shown.Head += fmt.Sprintf(": “%s”", p.Purpose)
	}
	shown.Documents = s.documentsOf(p)
	shown.Spec, shown.Used, shown.All, shown.Missing, shown.Reasons = p.Spec, j.Used, j.Rows, j.Missing, []string{}
	shown.UsedPatients, shown.AllPatients = countRepeated(j)
	for _, reason := range job.Reasons(why) {
		shown.Reasons = append(shown.Reasons, reason.Error())
	}
	if j.Sums != nil {
		shown.Near = j.Sums.Near()
		shown.Earlier, shown.Unknown = j.Sums.Earlier()
	} else if j.Together {
		shown.Unknown = "One person holds all tables here. So this study is not compared with earlier ones."
	}
	shown.Implausible = describeImplausible(j)
	brief := p.Spec.Brief(s.Members())
	lines := []Line{
		{"Cannot run", strings.Join(shown.Reasons, "\n")},
		{"Warning", s.describeTestKey(p.Spec)},
		{"No table", s.withoutTables(p, shown.State)},
		{"Contact", contactOf(p.Spec)},
		{"Legal basis", p.Spec.LegalBasis},
		{"Documents", documentsText(shown.Documents)},
		{"Patients", describePatients(j)},
		{"Your table", strings.Join(shown.Implausible, "\n")},
		{"Limits", strings.Join(j.Limits(), "\n")},
		{"Earlier", strings.Join(j.Earlier(), "\n")},
		{"Wants to know", strings.Join(brief.Questions, "\n")},
		{"Uses", words.And(brief.Items)},
		{"Leaves", brief.Leaves},
		{"Others see", strings.Join(brief.Seen, "\n")},
		{"Possible", strings.Join(brief.Possible, "\n")},
		{"Takes", j.Takes()},
		{"Definitions", describeDefinitions(j)},
	}
	for _, fact := range brief.Exact {
		lines = append(lines, Line{fact.Name, strings.Join(fact.Lines, "\n")})
	}
	for _, line := range append(lines,
		Line{"Noise", describeNoise(j)},
		Line{"Asked before", strings.Join(shown.Repeats, "\n")},
		Line{"So far", s.describeSoFar()},
		Line{"Reveals", describeConsents(shown.Consents)},
		Line{"Answers", answersText(shown.Decisions)}) {
		if line.Text != "" {
			shown.Lines = append(shown.Lines, line)
		}
	}
}

func (s *Service) describeTestKey(spec *study.Study) string {
	if spec.Scheme != protocol.SchemePaillier || !s.hospital.Roster.HasTestKey() {
		return ""
	}
	return "The encryption key is a test key and protects nothing. Every member could read " + s.Members().Self + "'s own numbers."
}

func describeConsents(all []Consent) string {
	var texts []string
	for _, c := range all {
		texts = append(texts, c.Text)
	}
	return strings.Join(texts, "\n")
}

// answersText is "aachen yes, bern -".
func answersText(decisions []Decision) string {
	var all []string
	for _, d := range decisions {
		answer := "yes"
		switch {
		case d.Stage == "" || d.Follows && !d.Begun:
			answer = "-"
		case d.Stage == proposal.No:
			answer = "no"
		}
		all = append(all, d.Hospital+" "+answer)
	}
	return strings.Join(all, ", ")
}

// Members are the hospitals as this one sees them.
func (s *Service) Members() study.Members {
	m := study.Members{Self: words.Name(s.hospital.Name(s.hospital.Self)), Thresholds: s.hospital.Roster.Thresholds()}
	for _, party := range s.hospital.Others() {
		m.Others = append(m.Others, words.Name(s.hospital.Name(party)))
	}
	if key, err := s.hospital.Roster.PaillierKey(); err == nil && key != nil {
		m.KeyHolders, m.DealtKey = key.Holders(), !s.hospital.Roster.JointKey
	}
	return m
}

func contactOf(spec *study.Study) string {
	if spec.Contact == nil {
		return ""
	}
	known := slices.DeleteFunc([]string{spec.Contact.Name, spec.Contact.Phone, spec.Contact.Email},
		func(text string) bool { return text == "" })
	return strings.Join(known, ", ")
}

func documentsText(all []Document) string {
	var lines []string
	for _, d := range all {
		line := d.Title + ", " + words.Bytes(d.Size)
		if !d.Here {
			line += " (not here yet)"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

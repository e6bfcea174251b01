package service

import (
	"context"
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

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// shownText identifies the study and the approval text that were last shown under a name.
type shownText struct {
	Study string `json:"study"` // its ID
	Text  string `json:"text"`  // SHA-256

	Table tableVersion `json:"table,omitzero"` // that the text describes
}

const shownFile = "shown.json"

func readShown(home string) (map[string]shownText, error) {
	all := map[string]shownText{}
	data, err := os.ReadFile(filepath.Join(home, shownFile))
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err == nil {
		if err := json.Unmarshal(data, &all); err != nil { // harmless: the studies have to be shown again
			return map[string]shownText{}, nil
		}
	}
	return all, err
}

// TextHash returns the hexadecimal SHA-256 of Text, by which the audit record says what was approved.
func (s *Shown) TextHash() string { return fmt.Sprintf("%x", sha256.Sum256([]byte(s.Text))) }

// rememberShown durably stores which study, by ID, and which text, by hash, were shown under a name.
func (s *Service) rememberShown(name, id, text string) error {
	if _, err := hex.DecodeString(text); err != nil || len(text) != 2*sha256.Size {
		return errors.New("the text that was read must be named by its SHA-256, in 64 hexadecimal digits: show the study again")
	}

	s.shown[name] = shownText{id, text, s.versionShown(name, id, text)}
	data, err := json.Marshal(s.shown)
	if err != nil {
		return err
	}

	// On a full disk a study can still be read and stopped. After a restart it then has to be read again.
	if err := durable.WriteFile(filepath.Join(s.hospital.Home, shownFile), data, 0o600); !durable.IsFull(err) {
		return err
	}
	return nil
}

// describe fills in the approval text from the study and this hospital's table. why joins all errors that keep the study from
// running here. It runs outside the main loop, so it reads only the immutable parts of the study.
func (s *Service) describe(ctx context.Context, j *job.Job, why error, rivals []*study.Study, shown *Shown) {
	e := shown.Provenance.Entry
	p := e.Study
	person := ""
	if p.Proposal.Person != "" {
		person = " (" + p.Proposal.Person + ")"
	}
	shown.Head = fmt.Sprintf("%s, proposed by %s%s on "+
		"%s", p.Name, words.Name(shown.AskedBy), person, p.Proposal.Time.Format("2 January 2006"))
	if p.Purpose != "" {
		shown.Head += fmt.Sprintf(": “%s”", p.Purpose)
	} else {
		shown.Head += ": no purpose given"
	}

	shown.Documents = s.documentsOf(p)
	shown.Spec = p.Spec
	shown.Used = j.Used
	shown.All = j.Rows
	shown.Missing = j.Missing
	shown.Reasons = []string{}
	shown.UsedPatients, shown.AllPatients = countRepeated(j)
	if shown.State == proposal.Finished { // its snapshot may have been removed since
		why = nil
	}
	shown.Questions = questionsIn(why)
	for _, reason := range job.Reasons(why) {
		shown.Reasons = append(shown.Reasons, reason.Error())
		if errors.As(reason, new(*budget.SpentError)) {
			shown.OverBudget = reason.Error()
		}
	}

	if j.Sums != nil {
		shown.Earlier, _ = j.Sums.Earlier() // the line "Earlier" says if some are unknown
	}
	shown.Implausible = slices.Concat(describeOutOfRange(p, j), describeOutcomes(j), describeEqualRows(j))
	if !shown.State.Closed() && (shown.State != proposal.Running || shown.Mine == "") { // a running study's page is read every second
		shown.Implausible = append(shown.Implausible, j.ForecastValidation(ctx)...)
	}

	folder := folderChoice{j.Place, p.Spec}
	folder.describe(&shown.Provenance)
	s.preflights.describe(folder, shown)
	shown.Use = shown.describeUse(ctx, j, rivals)
	if shown.State != proposal.Running { // its page is read every second, and a model can be large
		shown.Provenance.Start = describeStart(e)
	}

	s.writeLines(j, shown)
}

// writeLines writes the whole approval text and its first screen. What is particular to this study and this hospital comes before what
// every study of its kind reveals.
func (s *Service) writeLines(j *job.Job, shown *Shown) {
	from := shown.Provenance
	e := from.Entry
	m := e.Members()
	m.Proposer = words.Name(shown.AskedBy)
	shown.Brief = shown.Spec.Brief(m)
	shown.Synopsis = shown.Spec.Synopsis(m)
	brief, synopsis := shown.Brief, shown.Synopsis

	both := func(title, text string) { shown.addLine(Line{title, text}) }
	either := func(long, short Line) {
		shown.Lines = append(shown.Lines, long)
		shown.Short = append(shown.Short, short)
	}

	both("Cannot run", joinLines(shown.Reasons...))
	both("Your table", joinLines(shown.Implausible...))
	shown.TestKey = describeTestKey(e)
	both("Warning", shown.TestKey)
	both("Members", describeEarlierMembers(e))
	both("No table", s.describeMissingTables(e.Study, shown.State))
	either(Line{"Wants to know", joinLines(brief.Questions...)}, Line{"Question", joinLines(brief.Questions...)})
	both("Starts from", from.Start)
	both("Contact", contactOf(shown.Spec))
	both("Legal basis", shown.Spec.LegalBasis)
	both("Documents", documentsText(shown.Documents))

	both("Patients", shown.Use.Patients)
	either(Line{"Table", joinLines(from.Table, from.Replaced, from.Stale)},
		Line{"Table", joinLines(tableDetails.ReplaceAllString(from.Table, ""), from.Replaced, from.Stale)})
	both("New answers", shown.Use.Texts)
	both("Your folder", joinLines(from.Folder...))
	both("Archives", from.Archives)
	both("Limits", joinLines(j.Limits()...))
	both("Earlier", joinLines(j.Earlier()...))
	both("Asked before", joinLines(shown.Repeats...))
	both("Caution", shown.Use.overdraft)
	both("So far", describeEarlierAggregates(e))
	both("Reveals", describeConsents(shown.Consents))

	unnamed := Line{"Also uses", words.And(synopsis.Items)}
	if len(synopsis.Items) == len(brief.Items) {
		unnamed.Title = "Uses"
	}
	either(Line{"Uses", words.And(brief.Items)}, unnamed)
	either(Line{"Leaves", strings.TrimSpace(brief.Leaves + " " + brief.Remark)}, Line{"Protection", joinLines(synopsis.Protection...)})
	either(Line{"Others see", joinLines(brief.Seen...)}, Line{"Others see", joinLines(synopsis.Seen...)})
	shown.Short = append(shown.Short, linesOf(synopsis.Facts)...)
	either(Line{"Possible", joinLines(brief.Possible()...)}, Line{"Risks", numbered(synopsis.Risks)})
	both("Takes", j.Takes())
	both("Definitions", describeDefinitions(j))
	shown.Lines = append(shown.Lines, linesOf(brief.Exact)...)

	both("Stronger", study.SuggestColluders(shown.Spec, e.Roster.Thresholds()))
	if !shown.State.Closed() {
		both("You state", describeStatement(j))
	}
	either(Line{"Noise", shown.Use.chargeInFull}, Line{"Privacy budget", shown.Use.Charge})
	either(Line{"Answers", answersText(shown.Decisions)}, Line{"Decisions", describeDecisions(shown.Decisions, shown.Now)})

	isEmpty := func(line Line) bool { return line.Text == "" }
	shown.Lines = slices.DeleteFunc(shown.Lines, isEmpty)
	shown.Short = slices.DeleteFunc(shown.Short, isEmpty)
}

// joinLines joins the lines that are not empty.
func joinLines(lines ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line == "" }), "\n")
}

func describeEarlierMembers(e *catalogue.Entry) string {
	if !e.Earlier {
		return ""
	}
	return strings.Join(e.Roster.Names(protocol.AllOf(len(e.Roster.Members)).Parties()), ", ") + ", until the members or their key changed"
}

func describeTestKey(e *catalogue.Entry) string {
	if e.Study.Spec.Scheme != protocol.SchemePaillier || !e.Roster.HasTestKey() {
		return ""
	}
	return "The encryption key is a test key and protects nothing. Every member could read " + e.Members().Self + "'s own numbers.\n" +
		"For real patients, ask your IT team for a new key first."
}

func describeConsents(all []Consent) string {
	var texts []string
	for _, c := range all {
		if c.Code != Exact { // its risk is among the general ones
			texts = append(texts, c.Text)
		}
	}
	return strings.Join(texts, "\n")
}

// answersText formats decisions as "aachen yes, bern -".
func answersText(decisions []Decision) string {
	var all []string
	for _, d := range decisions {
		all = append(all, d.Hospital+" "+d.answer())
	}
	return strings.Join(all, ", ")
}

// Members returns the federation from this hospital's point of view, for the description of a study.
func (s *Service) Members() study.Members { return s.presentEpoch().Members() }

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

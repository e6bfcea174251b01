package table

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file has the decisions that one line of table.toml settles, in the form in which a command offers them.

// Question is a decision that has answers.
type Question struct {
	Hospital string   `json:"hospital,omitempty"` // in a rehearsal on several tables
	Text     string   `json:"text"`
	Answers  []Answer `json:"answers"`
}

// QuestionsError is a refusal that answers may lift.
type QuestionsError struct {
	Cause     error
	Questions []Question
}

func (e *QuestionsError) Error() string { return e.Cause.Error() }
func (e *QuestionsError) Unwrap() error { return e.Cause }

// WithQuestions attaches questions to a refusal, if there are any.
func WithQuestions(refusal error, questions []Question) error {
	if refusal == nil || len(questions) == 0 {
		return refusal
	}
	return &QuestionsError{refusal, questions}
}

// OpenQuestions returns the decisions that have answers. Of those on one variable, or with a key in common, it returns the first: its
// answer may settle the others, and changes the lines that they offer.
func (r *Report) OpenQuestions() (questions []Question) {
	var asked []Finding
	for _, f := range r.Findings {
		overlaps := func(earlier Finding) bool {
			return f.Variable != "" && f.Variable == earlier.Variable || slices.ContainsFunc(f.answerKeys(), earlier.offers)
		}
		if !f.Decide || f.Answers == nil || slices.ContainsFunc(asked, overlaps) {
			continue
		}

		asked = append(asked, f)
		questions = append(questions, Question{Text: strings.TrimPrefix(f.Variable+": ", ": ") + f.Message, Answers: f.Answers})
	}
	return questions
}

func (f Finding) answerKeys() (keys []string) {
	for _, a := range f.Answers {
		key, _ := splitLine(a.Line)
		keys = append(keys, key.String())
	}
	return keys
}

func (f Finding) offers(key string) bool { return slices.Contains(f.answerKeys(), key) }

// describeAnswers words some answers as a hint.
func describeAnswers(answers []Answer) string {
	var sentences []string
	for i, a := range answers {
		if i == 0 {
			sentences = append(sentences, "if "+a.Meaning+", write "+a.Line+" in table.toml")
		} else {
			sentences = append(sentences, "If "+a.Meaning+", write "+a.Line)
		}
	}
	return strings.Join(sentences, ". ")
}

// blank matches a value that ends in "…", after its key. A key may be a cell's text, which may have that sign too.
var blank = regexp.MustCompile(`((?:"(?:[^"\\]|\\.)*"|[\w.-])+ = "(?:[^"\\]|\\.)*)…"`)

// HasBlanks reports whether the line has a "…" that a person must replace.
func (a Answer) HasBlanks() bool { return blank.MatchString(a.Line) }

// Fill returns the line without blanks. ask gets each with its key, as in IV = "…", and returns what "…" stands for.
func (a Answer) Fill(ask func(blank string) string) string {
	return blank.ReplaceAllStringFunc(a.Line, func(pair string) string {
		return strings.TrimSuffix(pair, `…"`) + strings.TrimPrefix(tomlText(ask(pair)), `"`)
	})
}

// setting returns the answer that gives one of the keys at the top of table.toml a text.
func setting(meaning, key, text string) Answer { return Answer{meaning, key + " = " + tomlText(text)} }

func columnLine(variable, text string) string {
	return "column." + tomlKey(variable) + " = " + tomlText(text)
}

// offerProposals gives answers to the decisions that have a proposal. It runs last, since several checks rewrite these findings.
func (o *loader) offerProposals() {
	for i := range o.report.Findings {
		if f := &o.report.Findings[i]; f.Decide && f.Answers == nil {
			f.Answers = o.answersOf(f)
		}
	}
}

func (o *loader) answersOf(f *Finding) []Answer {
	switch p := f.proposed; {
	case p.sheet != "":
		return []Answer{setting("that sheet has the patients", "sheet", p.sheet)}
	case p.column != "" && f.isOutOfRange:
		return []Answer{{"that is its unit", columnLine(f.Variable, p.column)}}
	case p.column != "":
		answers := []Answer{
			{"this is its column", columnLine(f.Variable, p.column)},
			{"another column has it", columnLine(f.Variable, "…")},
			{"it is not in this table", columnLine(f.Variable, "")},
		}
		if p.column == "…" {
			return answers[1:]
		}
		return answers
	case len(p.limits) > 0:
		return []Answer{
			{"these numbers stand for them", o.mapping.recodeLineOf(f.Variable, sortedKeys(p.limits), p.limits)},
			{"other numbers do", o.mapping.recodeLine(f.Variable, sortedKeys(p.limits), "…")},
		}
	case len(p.recode)+len(p.missing) > 0:
		meanings := maps.Clone(p.recode)
		for _, text := range p.missing {
			meanings[text] = ""
		}
		return []Answer{{`these are their meanings, with "" for missing`, o.mapping.recodeLineOf(f.Variable, sortedKeys(meanings), meanings)}}
	}
	return nil
}

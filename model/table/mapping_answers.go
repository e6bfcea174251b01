package table

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/BurntSushi/toml"
	"golang.org/x/text/unicode/norm"
)

// This file takes an answer, which is one line of table.toml, into a mapping.

// An answer says what the rows mean, and never where they come from: it names no file, folder or command.
var (
	keysOfVariables = []string{"column", "recode", "confirm"}
	keysOfTable     = []string{"decimal", "dates", "sheet", "patient", "row", "hidden", "merged"}
)

// AnswerError refuses an answer.
type AnswerError struct {
	Line  string
	Cause error
}

func (e *AnswerError) Error() string {
	return fmt.Sprintf("the answer %s is not taken: %v", OneLine(e.Line), e.Cause)
}
func (e *AnswerError) Unwrap() error { return e.Cause }

// splitLine returns the key of a statement of TOML, and the text of its value. The key is nil if there is none.
func splitLine(line string) (key toml.Key, value string) {
	for at, r := range line {
		if r != '=' {
			continue
		}
		if keys := keysInOrder(norm.NFC.Bytes([]byte(line[:at] + "= 0"))); keys != nil { // else that sign is inside a quoted key
			return keys[len(keys)-1], strings.TrimSpace(line[at+1:])
		}
	}
	return nil, ""
}

// CheckAnswer returns an *AnswerError unless a line has the form of an answer.
func CheckAnswer(line string) error {
	key, _ := splitLine(line)
	var err error
	switch {
	case key == nil || strings.ContainsFunc(line, unicode.IsControl):
		err = errors.New(`write one line of table.toml, such as confirm.age = ["unit"]`)
	case !(len(key) == 1 && slices.Contains(keysOfTable, key[0]) || len(key) == 2 && slices.Contains(keysOfVariables, key[0])):
		err = fmt.Errorf("its key must be one of %s.NAME, %s", strings.Join(keysOfVariables, ".NAME, "), strings.Join(keysOfTable, ", "))
	case Answer{Line: line}.HasBlanks():
		err = errors.New(`replace each "…" first`)
	default:
		_, err = ParseMapping([]byte(line))
	}
	if err != nil {
		return &AnswerError{line, err}
	}
	return nil
}

// Answered returns a copy of the mapping with some answers. Each replaces what the mapping, or an earlier answer, has under its key.
func (m *Mapping) Answered(lines ...string) (*Mapping, error) {
	own := m.clone()
	own.Confirm = map[string][]any{}
	maps.Copy(own.Confirm, m.Confirm)

	for _, line := range lines {
		if err := CheckAnswer(line); err != nil {
			return nil, err
		}
		if _, err := toml.Decode(norm.NFC.String(line), own); err != nil {
			return nil, &AnswerError{line, err}
		}
	}
	return own, nil
}

// CheckSettled returns an *AnswerError unless a line answers a question of the report before. after is the report with that line.
func CheckSettled(line string, before, after *Report) error {
	key, _ := splitLine(line)
	at := slices.IndexFunc(before.Findings, func(f Finding) bool { return f.Decide && f.offers(key.String()) })
	if at < 0 {
		return &AnswerError{line, fmt.Errorf("no open question on %s has an answer with the key %s", before.Source, key)}
	}

	asked := before.Findings[at]
	for _, f := range after.Findings {
		if !f.Decide || f.Variable != asked.Variable || f.Rows < asked.Rows && f.Rows > 0 { // a long list of texts takes several answers
			continue
		}

		// A further question is progress. The same one is not, nor is a new decision that no answer could undo.
		isSame := slices.Equal(f.answerKeys(), asked.answerKeys())
		isNew := !slices.ContainsFunc(before.Findings, func(g Finding) bool { return g.Variable == f.Variable && g.Message == f.Message })
		if isSame || isNew && f.Answers == nil {
			return &AnswerError{line, fmt.Errorf("with it, %s", strings.TrimPrefix(f.Variable+": ", ": ")+f.Message)}
		}
	}
	return nil
}

package table

import (
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
	"golang.org/x/text/unicode/norm"
)

// This file adds an answer to the text of a table.toml. People keep that file by hand, so all its other bytes stay.

const byteOrderMark = "\ufeff"

// statement is a section's header or a key with its value, each with the rest of its last line. Or it is a line with neither.
type statement struct {
	text     string
	section  toml.Key // in which it stands, or which it opens
	key      toml.Key // in full; nil for a comment or an empty line
	isHeader bool
}

// statementsOf divides a valid text of TOML.
func statementsOf(text string) (all []statement) {
	var s statement
	for line := range strings.Lines(text) {
		s.text += line
		meta, err := toml.Decode(norm.NFC.String(s.text), new(map[string]any))
		if err != nil { // the value goes on in the next line
			continue
		}

		if keys := meta.Keys(); strings.HasPrefix(strings.TrimSpace(s.text), "[") {
			s.isHeader, s.section, s.key = true, keys[0], keys[0]
		} else if len(keys) > 0 {
			own, _ := splitLine(s.text)
			s.key = slices.Concat(s.section, own)
		}
		all = append(all, s)
		s = statement{section: s.section}
	}
	return all
}

// WithAnswers returns the text of a table.toml with further lines, each in place of what it has under the same key.
func WithAnswers(text []byte, lines []string) (_ []byte, err error) {
	for _, line := range lines {
		if text, err = withAnswer(text, line); err != nil {
			return nil, err
		}
	}
	return text, nil
}

func withAnswer(text []byte, line string) ([]byte, error) {
	before, err := ParseMapping(text)
	if err != nil {
		return nil, err
	}
	want, err := before.Answered(line)
	if err != nil {
		return nil, err
	}
	isWanted := func(m *Mapping) bool {
		full, _ := m.Answered() // whose maps are never nil
		return reflect.DeepEqual(full, want)
	}
	if isWanted(before) {
		return text, nil
	}

	body, hasMark := strings.CutPrefix(string(text), byteOrderMark)
	edited := insertLine(body, line)
	if hasMark {
		edited = byteOrderMark + edited
	}
	if after, err := ParseMapping([]byte(edited)); err != nil || !isWanted(after) { // as with column = { … } in one line
		return nil, &AnswerError{line, errors.New("table.toml has no place for it without a change of other lines: edit that file")}
	}
	return []byte(edited), nil
}

func insertLine(text, line string) string {
	key, value := splitLine(line)
	ending := "\n"
	if strings.Contains(text, "\r\n") {
		ending = "\r\n"
	}

	all := statementsOf(text)
	at, section := placeFor(key, all)
	var b strings.Builder
	for i, s := range append(all, statement{}) {
		if i == at {
			if b.Len() > 0 && !strings.HasSuffix(b.String(), "\n") {
				b.WriteString(ending)
			}
			b.WriteString(key[len(section):].String() + " = " + value + ending)
		}
		if isReplaced := len(s.key) >= len(key) && slices.Equal(s.key[:len(key)], key); !isReplaced {
			b.WriteString(s.text)
		}
	}
	return b.String()
}

// placeFor returns the statement before which a key goes, and the section that it is then in.
func placeFor(key toml.Key, all []statement) (at int, section toml.Key) {
	if at := slices.IndexFunc(all, func(s statement) bool { return !s.isHeader && slices.Equal(s.key, key) }); at >= 0 {
		return at, all[at].section
	}
	if !slices.ContainsFunc(all, func(s statement) bool { return s.isHeader }) {
		return len(all), nil
	}

	// TOML forbids column.x = … above a section [column]. The comments after a section's last key belong to the next one.
	if slices.ContainsFunc(all, func(s statement) bool { return s.isHeader && slices.Equal(s.key, key[:1]) }) {
		section = key[:1]
	}
	for i, s := range all {
		if s.key != nil && slices.Equal(s.section, section) {
			at = i + 1
		}
	}
	return at, section
}

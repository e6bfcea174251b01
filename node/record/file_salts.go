package record

import (
	"bytes"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
)

// Exports give a study's lines to readers, so no line may contain what readers must not learn, nor its plain hash, which they could
// confirm by guessing. In place of such a value a line has the commitment SHA-256(salt ‖ value). The openings stay in the home, and
// record.Read puts the values back.

// saltsFile has a line with each salt, a space, and its value.
const saltsFile = "record-salts.txt"

// onlyParticipantsKnow is what readers get in place of the reason of an abort.
const onlyParticipantsKnow = "only the hospitals that took part know why"

// privateField is a field of an event that readers get only as a commitment, after a prefix.
type privateField struct {
	value  *string
	prefix string
}

// privateFields returns the fields of an event that depend on patients' values.
func (e *Event) privateFields() []privateField {
	fields := []privateField{{value: &e.Table}, {value: &e.Shown}} // the text that was shown counts missing values
	if !e.Salted {
		fields = append(fields, privateField{value: &e.Result})
	}
	if e.Kind == "ended" && !e.Follows { // the reason of an abort may quote a sum, or name a small group
		fields = append(fields, privateField{&e.Reason, onlyParticipantsKnow + "; the reason has the checksum "})
	}
	return fields
}

// Commit replaces an event's private values by commitments, once their openings are durable. The caller holds the record's lock.
func (e *Event) Commit(home string) error {
	var openings strings.Builder
	for _, field := range e.privateFields() {
		value := Line(*field.value)
		if value == "" {
			continue
		}
		salt := newSalt()
		openings.WriteString("\n" + salt + " " + value) // the break comes first, to end a line that a power cut has torn
		*field.value = field.prefix + digestOf([]byte(salt+value))
	}
	if openings.Len() == 0 {
		return nil
	}

	return durable.AppendFile(filepath.Join(home, saltsFile), []byte(openings.String()), durable.Flush)
}

// saltOpenings holds the private values of a record, by commitment.
type saltOpenings map[string]string

// readOpenings reads the openings in a home. Call it after reading the events, whose openings are written before them.
func readOpenings(home string) (saltOpenings, error) {
	text, err := durable.ReadFile(filepath.Join(home, saltsFile))
	if err != nil {
		return nil, err
	}

	values := saltOpenings{}
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		salt, value, _ := strings.Cut(string(line), " ")
		if len(salt) == saltLen { // or one commitment would open to several values
			values[digestOf([]byte(salt+value))] = Line(value)
		}
	}
	return values, nil
}

// Open puts the private values back into an event. A commitment whose opening is lost or was changed stays as it is.
func (o saltOpenings) Open(e *Event) {
	for _, field := range e.privateFields() {
		if value, found := o[strings.TrimPrefix(*field.value, field.prefix)]; found {
			*field.value = value
		}
	}
}

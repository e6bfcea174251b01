// Package defaults holds the defaults that new studies get and stored ones do not, and writes them into the text of a proposal.
package defaults

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"

	"github.com/BurntSushi/toml"
)

// Clip bounds a patient's gradient in a new proposal of a private program that sets no clip. With a bound of 1, the patients
// with a rare outcome are clipped most, and the model predicts a quarter of its events. An absent clip means 1 all the same, because
// stored studies were approved and begun with that.
const Clip = 3

// Model is what the defaults depend on, of a program's model.
type Model struct {
	Weights int
	Inputs  Inputs
	HasRate bool // the program brings its own optimiser
}

// Inputs says how large a model's inputs tend to be together. The smaller they are, the larger its weights have to grow.
type Inputs int

const (
	Features      Inputs = iota // images, the output of a frozen body, or many columns
	Columns                     // a few columns, which are standardised or prepared by the program
	ScaledColumns               // a few columns that are scaled by their ranges, of which they usually fill a small part
)

// Rate returns the learning rate of a new private training with Adam that sets none, or 0 if the rate of 0.001 that stored studies have
// is to stay. At that rate a small model spends its budget before it has learnt anything. The noise carries the model a distance of
// rate·√(weights·rounds), so the rate falls as the root of both. docs/reference/private-studies.md has the measurements.
func Rate(m Model, rounds int) float64 {
	const defaultRounds = 200
	switch size := float64(m.Weights) * float64(max(rounds, defaultRounds)) / defaultRounds; {
	case size <= 500 && m.Inputs == ScaledColumns:
		return 0.1
	case size <= 5_000 && m.Inputs == ScaledColumns, size <= 500 && m.Inputs == Columns:
		return 0.03
	case size <= 50_000:
		return 0.01
	}
	return 0
}

// LargeModel is the number of weights from which a new proposal of a private program that leaves the scheme open gets masked. Its
// sum is then sliced, and takes half the bytes of shamir or fewer. The automatic choice cannot take that into account: it is not
// stored, so it has to stay what the hospitals approved under earlier releases.
const LargeModel = 1 << 18

// keys are those of a study that decide on its defaults.
type keys struct {
	Scheme, Start      string
	Reveal             string
	Analysis           map[string]string
	Packing, Colluders int
	Rounds             int
	Sliced             *bool
	Privacy, Program   map[string]any
}

// An edit replaces one match of a pattern. The replacement may refer to the match as ${0}.
type edit struct {
	pattern     *regexp.Regexp
	replacement string
}

var (
	startOfFile   = regexp.MustCompile(`^\x{feff}?`)
	programHeader = regexp.MustCompile(`(?m)^[ \t]*\[[ \t]*["']?program["']?[ \t]*\].*`)
	inlineProgram = regexp.MustCompile(`(?m)^[ \t]*["']?program["']?[ \t]*=[ \t]*\{`)

	// schemeEdits insert the key, or replace a value that leaves the scheme open.
	schemeEdits = []edit{
		{startOfFile, "${0}scheme = \"masked\"\n"},
		{regexp.MustCompile(`(scheme["']?[ \t]*=[ \t]*)["'](?:auto)?["']`), `${1}"masked"`},
	}
)

// Record returns the text to propose in place of a valid study's, or nil if the study needs no change. It records [Clip], [Rate],
// and the scheme of a [LargeModel].
func Record(text []byte, m Model) []byte {
	var k keys
	if _, err := toml.Decode(string(text), &k); err != nil || k.Privacy == nil || k.Program == nil {
		return nil
	}

	recorded := text
	if rate := Rate(m, k.Rounds); rate != 0 && !m.HasRate && k.takesDefaultRate() {
		recorded = setProgramKey(recorded, "rate", rate)
	}
	if k.Program["clip"] == nil {
		recorded = setProgramKey(recorded, "clip", Clip)
	}
	// packing and colluders can make shamir the cheaper scheme, and so does sliced = false.
	isOpen := (k.Scheme == "" || k.Scheme == "auto") && k.Packing == 0 && k.Colluders == 0 && (k.Sliced == nil || *k.Sliced)
	if isOpen && m.Weights >= LargeModel {
		recorded = apply(recorded, schemeEdits, isMasked)
	}

	if bytes.Equal(recorded, text) {
		return nil
	}
	return recorded
}

// WithMasked returns the text of a study with the scheme masked, or nil unless the study leaves its scheme open.
func WithMasked(text []byte) []byte {
	var k keys
	if _, err := toml.Decode(string(text), &k); err != nil || k.Scheme != "" && k.Scheme != "auto" {
		return nil
	}

	changed := apply(text, schemeEdits, isMasked)
	if bytes.Equal(changed, text) {
		return nil
	}
	return changed
}

func isMasked(k keys) bool { return k.Scheme == "masked" }

// takesDefaultRate reports whether the study trains a new model by Adam, and sets no rate. A trained model needs smaller steps.
func (k keys) takesDefaultRate() bool {
	isAdam := func(key string) bool { return k.Program[key] == nil || k.Program[key] == "adam" }
	return k.Program["rate"] == nil && k.Start == "" && isAdam("optimiser") && isAdam("optimizer")
}

// setProgramKey inserts a key after a [program] header, into an inline table, or as a dotted key.
func setProgramKey(text []byte, key string, value float64) []byte {
	edits := []edit{
		{programHeader, fmt.Sprintf("${0}\n%s = %v", key, value)},
		{inlineProgram, fmt.Sprintf("${0} %s = %v,", key, value)},
		{startOfFile, fmt.Sprintf("${0}program.%s = %v\n", key, value)},
	}
	return apply(text, edits, func(k keys) bool { return k.Program[key] != nil })
}

// apply returns the text with the first edit that has the wanted effect, or unchanged. The effect is checked because a match may lie
// inside a comment or a multi-line string.
func apply(text []byte, edits []edit, hasEffect func(keys) bool) []byte {
	for _, e := range edits {
		for _, match := range e.pattern.FindAllSubmatchIndex(text, -1) {
			changed := slices.Concat(text[:match[0]], e.pattern.Expand(nil, []byte(e.replacement), text, match), text[match[1]:])
			var k keys
			if _, err := toml.Decode(string(changed), &k); err == nil && hasEffect(k) {
				return changed
			}
		}
	}
	return text
}

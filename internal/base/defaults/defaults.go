// Package defaults holds the defaults that new studies get and stored ones do not, and writes them into the text of a proposal.
package defaults

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/BurntSushi/toml"
)

// Clip bounds a patient's gradient in a new proposal of a private program that sets no clip. With a bound of 1, the patients
// with a rare outcome are clipped most, and the model predicts a quarter of its events. An absent clip means 1 all the same, because
// stored studies were approved and begun with that.
const Clip = 3

// clipPlaces are the places after which the key clip can be inserted: a [program] header, an inline table, or the start of the file
// for a dotted key.
var clipPlaces = []struct {
	after *regexp.Regexp
	key   string
}{
	{regexp.MustCompile(`(?m)^[ \t]*\[[ \t]*["']?program["']?[ \t]*\].*`), "\nclip = %v"},
	{regexp.MustCompile(`(?m)^[ \t]*["']?program["']?[ \t]*=[ \t]*\{`), " clip = %v,"},
	{regexp.MustCompile(`^\x{feff}?`), "program.clip = %v\n"},
}

// Record returns the text to propose in place of a valid study's, which records [Clip], or nil if the study needs no change.
func Record(text []byte) []byte {
	var keys struct{ Privacy, Program map[string]any }
	if _, err := toml.Decode(string(text), &keys); err != nil || keys.Privacy == nil || keys.Program == nil || keys.Program["clip"] != nil {
		return nil
	}

	for _, place := range clipPlaces {
		for _, match := range place.after.FindAllIndex(text, -1) { // a match may lie inside a multi-line string, so the result is checked
			changed := slices.Concat(text[:match[1]], fmt.Appendf(nil, place.key, Clip), text[match[1]:])
			var decoded struct{ Program struct{ Clip float64 } }
			if _, err := toml.Decode(string(changed), &decoded); err == nil && decoded.Program.Clip == Clip {
				return changed
			}
		}
	}
	return nil
}

package study

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/BurntSushi/toml"
)

// DefaultClip bounds a patient's gradient in a new proposal of a private program that sets no clip. With a bound of 1, the patients
// with a rare outcome are clipped most, and the model predicts a quarter of its events. An absent clip means 1 all the same, because
// stored studies were approved and begun with that.
const DefaultClip = 3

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

// TextWithDefaults returns the text to propose in place of the study's, which records [DefaultClip], or nil if the study needs no
// change.
func (s *Study) TextWithDefaults() []byte {
	if s.Privacy == nil || s.External == nil || s.External.Clip != 0 {
		return nil
	}

	text := s.file.text
	for _, place := range clipPlaces {
		for _, match := range place.after.FindAllIndex(text, -1) { // a match may lie inside a multi-line string, so the result is checked
			changed := slices.Concat(text[:match[1]], fmt.Appendf(nil, place.key, DefaultClip), text[match[1]:])
			var decoded struct{ Program struct{ Clip float64 } }
			if _, err := toml.Decode(string(changed), &decoded); err == nil && decoded.Program.Clip == DefaultClip {
				return changed
			}
		}
	}
	return nil // it says clip = 0
}

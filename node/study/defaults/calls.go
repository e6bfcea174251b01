package defaults

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/model/nnetcall"
)

var closingBracket = regexp.MustCompile(`\)`)

// WithCallOptions returns the text of a study in which each network has the options of [nnetcall.Defaults] and [nnetcall.Renew].
func WithCallOptions(text []byte) []byte {
	var k keys
	if _, err := toml.Decode(string(text), &k); err != nil {
		return text
	}

	for _, title := range slices.Sorted(maps.Keys(k.Analysis)) {
		if renewed := nnetcall.Renew(k.Analysis[title]); renewed != k.Analysis[title] {
			edits := []edit{{nnetcall.OlderRevision, nnetcall.Revision.String()}}
			text = apply(text, edits, func(changed keys) bool { return changed.Analysis[title] == renewed })
		}

		options := nnetcall.Defaults(k.Analysis[title], k.Privacy != nil, k.Reveal != "")
		if len(options) == 0 {
			continue
		}

		// Only some of TOML's strings escape their quotes.
		added, want := nnetcall.List(options)+")", nnetcall.With(k.Analysis[title], options...)
		edits := []edit{{closingBracket, added}, {closingBracket, strings.ReplaceAll(added, `"`, `\"`)}}
		text = apply(text, edits, func(changed keys) bool { return changed.Analysis[title] == want })
	}
	return text
}

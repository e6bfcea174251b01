package study

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"consilium/protocol"
)

// DefaultWait is how long a study waits for hospitals that approved it.
const DefaultWait = 24 * time.Hour

// ProposedName matches names of proposed studies: people type them, and paths contain them.
var ProposedName = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)

// MaxLine limits a line that people write to other hospitals, in characters.
const MaxLine = 200

// CheckLine refuses text that is not one printable line, since other hospitals show it in terminals and on pages. It accepts the spaces
// that word processors insert, and the joiners that Persian and Indic scripts need.
func CheckLine(what, text string) error {
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > MaxLine {
		return fmt.Errorf("%s must be one line of at most %d characters", what, MaxLine)
	}
	for _, r := range text {
		if printable(r) != r {
			return fmt.Errorf("%s must be one printable line: remove %q", what, r)
		}
	}
	return nil
}

// printable returns r if it may stand in a line, and otherwise a blank.
func printable(r rune) rune {
	if unicode.IsGraphic(r) || unicode.Is(unicode.Join_Control, r) {
		return r
	}
	return ' '
}

// checkTitles refuses a question whose title has a character that CheckLine refuses.
func (s *Study) checkTitles() error {
	for _, title := range slices.Sorted(maps.Keys(s.Analysis)) {
		if strings.Map(printable, title) != title {
			return fmt.Errorf("the question's title %q: write one printable line", title)
		}
	}
	return nil
}

// Propose gives a study the ID of its proposal. The same text proposed twice is two studies, and a signature for one does not
// count for the other.
func (s *Study) Propose(id protocol.Hash) error {
	if !ProposedName.MatchString(s.Name) {
		return fmt.Errorf("name %q: the name of a proposed study must consist of up to 40 lower-case letters, digits and '-', such "+
			"as readmission-30d", s.Name)
	}
	s.id = id
	s.hash = protocol.Digest("consilium/proposed study/1", id[:], s.hash[:])
	return nil
}

// RecordedHash returns the hash by which the record knows the study: the ID of its proposal, or its own if it is run by hand.
func (s *Study) RecordedHash() protocol.Hash { return cmp.Or(s.id, s.hash) }

// checkProposal checks the keys for people who decide.
func (s *Study) checkProposal() error {
	if err := CheckLine("purpose", s.Purpose); err != nil {
		return err
	}
	if _, err := s.WaitFor(); err != nil {
		return err
	}
	switch needs := s.Needs.(type) {
	case nil:
		return nil
	case string:
		if needs == "all" {
			return nil
		}
	case int64:
		if needs >= 1 && needs <= protocol.MaxParties {
			return nil
		}
	}
	return errors.New("`needs` is the number of hospitals that have to approve: write a number or \"all\"")
}

// Approvals returns how many hospitals have to approve the study before it begins, in a federation with these thresholds. Fewer
// than a quorum cannot compute a sum.
func (s *Study) Approvals(t protocol.Thresholds) int {
	// Questions need all approvals, whatever the key says.
	if needs, ok := s.Needs.(int64); ok && !s.Asks() {
		fewest := s.RoundThresholds(t).Quorum()
		if s.trainsWithHelpers() {
			fewest = s.MinMembers(t)
		}
		return min(max(int(needs), fewest), t.Parties)
	}
	return t.Parties
}

// WaitFor returns how long the study waits for hospitals that approved it.
func (s *Study) WaitFor() (time.Duration, error) {
	if s.Wait == "" {
		return DefaultWait, nil
	}
	wait, err := time.ParseDuration(s.Wait)
	if err != nil || wait < time.Second || wait > 365*24*time.Hour {
		return 0, fmt.Errorf("wait %q: it must be a duration from 1s to 8760h, such as \"24h\"", s.Wait)
	}
	return wait, nil
}

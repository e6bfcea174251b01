package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/drawn"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/outcome"
)

// The search over drawn tables knows every true value. A wrong result of a table is mended together with a trait or a check that finds it.

func TestEveryTraitOfATableIsRead(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	s := newTableSearch(t, (*episode).checkReading)
	takes := long.Some(t, 3)
	for i, trait := range drawn.Traits() {
		if takes() {
			s.play(uint64(i), []string{trait})
		}
	}
}

// These episodes have found faults that need a rare draw, or several traits.
func TestEarlierFindingsInTablesStayMended(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	s := newTableSearch(t, (*episode).checkReading)
	s.play(181, []string{"few-thousands", "german"})
	s.play(407, []string{"capital-headers", "outcome-name"})
	s.play(508, []string{"huge", "privacy"})
	s.play(508, []string{"tinier", "privacy"})
	s.play(642, []string{"thousands", "german", "tabs"})
	s.play(649, []string{"header Weight (kg)|Weight"})
	s.play(14, []string{"other-coding", "gap NA"})
	s.play(0, []string{"shock-liver"})
	s.play(0, []string{"workbook"})
	s.play(3, []string{"workbook"})
	s.play(1, []string{"long-numbers"})
	s.play(1, []string{"other-encoding"})
	s.play(621791269, []string{"script", "other-encoding"})
	s.play(242, []string{"many-levels", "many-gaps", "privacy"})
	s.play(1, []string{"silent-unit", "privacy"})
	s.play(1, []string{"skewed-unit", "privacy"})
	s.play(1, []string{"survival-unit", "privacy"})
	s.play(1, []string{"survival-negative", "privacy"})
	s.play(1, []string{"new-decimals", "privacy"})
	s.play(1, []string{"coded-gaps", "privacy"})
	s.play(1, []string{"strays", drawn.Large})
	s.play(1, []string{"strays", "event-0-1", drawn.Large})
	s.play(1, []string{"exact-strays", drawn.Large})
	s.play(1, []string{"exact-strays", "event-0-1", drawn.Large})
	s.play(812093611, []string{"other-unit", "german"})
	s.play(1, []string{"hand-typed", "privacy"})
	s.play(1, []string{"visits", "privacy"})
	s.play(101, []string{"visits"}) // a patient is at two hospitals
	s.play(1, []string{"readmissions", "facilities"})
	s.play(1043, []string{"ticked-boxes", "bare-semicolons", "privacy"})
	s.play(85, []string{"yes-or-nothing", "privacy"})
	s.play(1507, []string{"many-levels", "privacy"})
}

func TestDrawnTablesAreRead(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	s := newTableSearch(t, (*episode).checkReading)
	for seed := range long.Seeds(t, 20, 400) {
		s.play(seed, drawn.Draw(seed))
	}
}

func TestDrawnTablesGiveThePooledModel(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	s := newTableSearch(t, (*episode).checkCommands)
	s.play(33008, []string{"other-twins"}) // its advice names a variable that only a proposal has
	s.play(1, []string{"carriers"})
	s.play(1, []string{"level-at-two"})
	s.play(1, []string{"heap", drawn.Large, "privacy"})
	s.play(1, []string{"survival-months", "privacy"})
	s.play(1, []string{"nine-unknown", "short-codes", "both-limits", "floats"})
	for seed := range long.Seeds(t, 4, 15) {
		s.play(seed, drawn.Draw(seed))
	}
}

// tableSearch plays episodes, and shrinks those that fail.
type tableSearch struct {
	t       *testing.T
	check   func(*episode) error
	excuses map[string]int // the episodes in which each was used
	causes  [][]string     // the traits that have failed, which are not played together again
}

func newTableSearch(t *testing.T, check func(*episode) error) *tableSearch {
	s := &tableSearch{t: t, check: check, excuses: map[string]int{}}
	t.Cleanup(func() {
		for _, excuse := range slices.Sorted(maps.Keys(s.excuses)) {
			t.Logf("%4d × %s", s.excuses[excuse], excuse)
		}
	})
	return s
}

func (s *tableSearch) play(seed uint64, traits []string) {
	if slices.ContainsFunc(s.causes, func(cause []string) bool { return len(outcome.Except(cause, traits)) == 0 }) {
		return
	}

	excuses, failure := s.try(seed, traits)
	for _, excuse := range excuses {
		s.excuses[excuse]++
	}
	if failure == nil {
		return
	}

	for _, trait := range traits {
		fewer := outcome.Except(traits, []string{trait})
		if _, err := s.try(seed, fewer); err != nil {
			traits, failure = fewer, err
		}
	}
	s.causes = append(s.causes, traits)
	s.t.Errorf("seed %d with %q: %v", seed, traits, failure)
}

func (s *tableSearch) try(seed uint64, traits []string) (excuses []string, failure error) {
	e := &episode{World: drawn.Build(seed, traits), t: s.t, dir: s.t.TempDir()}
	defer os.RemoveAll(e.dir)

	for site := range drawn.Hospitals {
		e.files = append(e.files, e.write(fmt.Sprintf("h%d.csv", site), e.Export(site, e.Rows(site))))
	}
	failure = s.check(e)
	return e.excuses, failure
}

// episode is a drawn world with its files.
type episode struct {
	*drawn.World
	t     *testing.T
	dir   string
	files []string // of the hospitals

	excuses []string // why a value did not have to be the true one
}

func (e *episode) write(name string, data []byte) (file string) {
	file = filepath.Join(e.dir, name)
	require.NoError(e.t, os.WriteFile(file, data, 0o600))
	return file
}

func (e *episode) excuse(format string, a ...any) {
	e.excuses = words.Add(e.excuses, fmt.Sprintf(format, a...))
}

func (e *episode) has(flag string) bool { return slices.Contains(e.Flags, flag) }

// exactFlag returns --exact unless the episode is private.
func (e *episode) exactFlag() []string {
	if e.has("--privacy") {
		return nil
	}
	return []string{"--exact"}
}

// design returns a command with the episode's flags and some further words.
func (e *episode) design(command *traits, further ...string) *design {
	line := append([]string{"--outcome", e.Term()}, further...)
	if !e.has("--drop") { // which reads nothing, and which a proposal refuses
		line = append(line, e.Flags...)
	}
	line = append(line, e.exactFlag()...)
	for i, word := range line {
		line[i] = words.Shell(word)
	}

	d, _, err := parseDesign(e.t, command, strings.Join(line, " "))
	require.NoError(e.t, err)
	return d
}

// judgeRefusal returns nil for a refusal that names a column in doubt.
func (e *episode) judgeRefusal(refusal error) error {
	for _, c := range e.Columns {
		if c.Doubt != "" && namesColumn(strings.ReplaceAll(refusal.Error(), e.dir, ""), c) {
			e.excuse("refused: %s", c.Doubt)
			return nil
		}
	}
	return fmt.Errorf("a sound table is refused: %w", refusal)
}

// checkSecrets returns an error if a text has one that identifies a person.
func (e *episode) checkSecrets(text string) error {
	found := map[string]bool{}
	for word := range strings.FieldsFuncSeq(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune("\"\\,[]()\n", r) }) {
		found[strings.TrimSpace(word)] = true
	}
	if slices.ContainsFunc(e.Secrets, func(secret string) bool { return found[strings.ToLower(secret)] }) {
		return errors.New("a text that identifies a patient has left the table")
	}
	return nil
}

// onPath says where an error has arisen, unless it is nil.
func onPath(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", path, err)
}

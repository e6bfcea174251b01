package daemon

import (
	"path/filepath"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// These plans have events of those on which the search has failed. The seed draws the federation and its tables.
func TestPlansThatHaveFailed(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		name   string
		seed   uint64
		events string
		needs  excuse // or ""
	}{
		{"a table gains a text after the approval", 1, "outgrow-approval/h2/1 restart/h2/1", ""},
		{"a hospital is off while a private training is prepared", 1, "miss-preparation/h2/1", ""},
		{
			"a restart with a full disk loses the line of a sum", 150044,
			"open/h2/692481 fill-disk/h4/883843 restart/h4/620585", lostStep,
		},
		{
			"only a hospital that is itself recalling holds a forgotten description", 150056,
			"open/h5/925954 repeat/h3/917278 cancel-removal/h3/140844 restore/h2/118932 decide-unheard/h3/615381 damage-notices/h3/968231 " +
				"repeat/h3/595067 import/h3/687069 change-members/h3/573165 cut-line/h3/141144 cancel-removal/h3/850378 cut-line/h3/812821 " +
				"approve/h3/14746 decide-unheard/h3/694777", "",
		},
		{
			"a restored home gets back its part in a private study of invented patients", 150038,
			"open/h5/619446 settle/h6/151719 restore/h2/717582", "",
		},
		{
			"a power cut meets a training whose metrics leave a hospital out", 160008,
			"open/h3/258913 cut-power/h3/489312 change-members/h3/507008 repeat/h3/354214 approve/h3/683333 approve/h3/83390 " +
				"restart/h3/696586 import/h3/617166 restart/h3/268079 back-up/h4/658638 repeat/h4/140438 cut-power/h4/750430 " +
				"cut-power/h1/854921", "",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := parsePlan(c.events)
			require.NoError(t, err)
			newDesk(t).play(t, federationOf(c.seed), c.seed, func(s *schedule) {
				p.play(s)
				if c.needs != "" {
					s.expectExcuse(c.needs)
				}
			})
		})
	}
}

// The search met this with the seed 170053.
func TestAPowerCutZeroesTheLastLineOfUsedPatients(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	d.play(t, four, 1, func(s *schedule) {
		s.run(s.members, "pilot", question)
		h := s.remaining[2]
		s.cutPower(h)
		require.NoError(s.t, durable.AppendFile(filepath.Join(h.dir, "used.jsonl"), append(make([]byte, 80), '\n'), durable.Flush))
		s.settle()
	})
	if d.tally.excused[tornLastLine] != 1 {
		t.Errorf("the search has not needed the excuse %q", tornLastLine)
	}
}

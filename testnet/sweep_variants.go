package testnet

import (
	"cmp"
	"fmt"

	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/testnet/sweep"
)

// choices returns every combination of the schemes and the tolerated dropouts that a sweep compares. Without lists that is one choice,
// which changes nothing.
func (opt SweepOptions) choices() (all []sweep.Choice) {
	schemes := opt.Schemes
	if len(schemes) == 0 {
		schemes = []string{""}
	}

	for _, scheme := range schemes {
		if len(opt.Dropouts) == 0 {
			all = append(all, sweep.Choice{Scheme: scheme})
		}
		for _, dropouts := range opt.Dropouts {
			all = append(all, sweep.Choice{Scheme: scheme, Dropouts: &dropouts})
		}
	}
	return all
}

// withChoice returns the manifest of one variant of a sweep. The key hybrid stays only with the scheme that has it.
func withChoice(m Manifest, c sweep.Choice) Manifest {
	m.Dropouts = cmp.Or(c.Dropouts, m.Dropouts)
	if c.Scheme != "" {
		m.Study.Scheme = c.Scheme
		m.Study.Hybrid = m.Study.Hybrid && c.Scheme == protocol.SchemePaillier
	}
	return m
}

// plan checks what can be checked before any run. That includes the study of each variant, so that a mistake in the last of them does
// not show only after the runs of the first.
func (e *experiment) plan(c sweep.Choice) error {
	isCompared := c != sweep.Choice{}
	err := e.checkSimulable()
	if err == nil && (isCompared || e.Study.Analysis != nil) {
		var s *scenario
		if s, err = e.scenarioOf(e.Study.Seed); err == nil {
			err = checkCount(s)
		}
	}
	if err == nil {
		e.files, err = e.digestFiles()
	}

	if err != nil && isCompared {
		return fmt.Errorf("%s: %w", c, err)
	}
	return err
}

// countMargin is the multiple of the least number of patients that a sweep asks for. Closer to it, the noise of the count would leave many
// runs without a model.
const countMargin = 1.25

// checkCount refuses to sweep a network with adaptive = TRUE over too few patients.
func checkCount(s *scenario) error {
	q, asks := s.workload.(*questions)
	if !asks || !q.Questions.IsAdaptive() {
		return nil
	}

	patients := 0
	for _, rows := range s.cohort.Tables {
		patients += min(rows.CountPatients(nil), q.Questions[0].Uses(rows).Rows)
	}
	least := q.private.MinPatients()
	if float64(patients) >= countMargin*float64(least) {
		return nil
	}

	why := "for the count to pass in every run. The study itself would probably give a model"
	if patients < least {
		why = "for its noise. The study itself would probably end after its count, without a model"
	}
	return fmt.Errorf("the private training cannot be swept, because the patients are too few %s: it needs about %s patients, and has %s.\n"+
		"--exact trains without noise, but any member may then reconstruct a patient", why, words.Thousands(least), words.Thousands(patients))
}

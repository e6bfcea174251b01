package testnet

import (
	"cmp"
	"fmt"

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
	if err == nil && isCompared {
		_, err = e.scenarioOf(e.Study.Seed)
	}
	if err == nil {
		e.files, err = e.digestFiles()
	}

	if err != nil && isCompared {
		return fmt.Errorf("%s: %w", c, err)
	}
	return err
}

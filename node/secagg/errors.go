package secagg

import (
	"errors"
	"fmt"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/driver"
)

// Errors of [Join] and [Peer.Sum], for [errors.Is].
var (
	// ErrClosed reports that the peer has been closed.
	ErrClosed = errors.New("the peer is closed")
	// ErrOverLimit reports a value whose magnitude exceeds Config.Limit. Nothing has been sent, so the round can be tried again.
	ErrOverLimit = errors.New("beyond the Limit")
	// ErrConfigMismatch reports that other members have joined with another name or Config, or that this home has already contributed
	// to the series with another Config.
	ErrConfigMismatch = errors.New("the configurations differ")
)

// explain rewords what the driver says in terms of study files.
func explain(err error) error {
	if differs, ok := errors.AsType[*driver.DiffersError](err); ok {
		return fmt.Errorf("%w: %d members agree with each other and not with this one: %s; join with their name and Config",
			ErrConfigMismatch, differs.Hospitals, differs.What)
	}
	if err == nil {
		return ErrClosed
	}
	return err
}

// explainWait adds to the error of a context whom the round was waiting for.
func (p *Peer) explainWait(cause error) error {
	h := p.hospital
	var awaited []string
	var mismatch error
	for _, party := range p.driver.Progress().Status.Waiting {
		if party == h.Self {
			continue
		}

		name := h.Name(party)
		if why, _ := p.differences.Load(party); !h.IsConnected(party) {
			name += " (not connected)"
		} else if version := h.VersionOf(party); version != "" && node.CompareVersions(version, computedSince) < 0 {
			name += fmt.Sprintf(" (runs release %s, and must upgrade to %s)", version, node.Version)
		} else if why != nil && why != "" {
			mismatch = fmt.Errorf("%w at %s: %s", ErrConfigMismatch, name, why)
			name += " (another name or Config)"
		}
		awaited = append(awaited, name)
	}

	switch {
	case awaited == nil:
		return cause
	case mismatch != nil:
		return fmt.Errorf("%w while waiting for %s; %w", cause, words.And(awaited), mismatch)
	}
	return fmt.Errorf("%w while waiting for %s", cause, words.And(awaited))
}

package service

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/feature"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/protocol"
)

// An improvement is a part of a packed program without which it trains as an earlier release would have packed it.
type improvement struct {
	feature feature.Feature
	drop    func(*trainer.Bundle) (hadIt bool)
	since   string // the release
	without string // what the proposer is told of a study that lacks it
}

var improvements = []improvement{
	{feature.JointNorms, dropJointNorms, "0.16.0", "BatchNorm uses only each hospital's own batch"},
	{feature.NormControl, dropNormControl, "0.17.0", "joint BatchNorm is more likely to oscillate"},
	{feature.BreaksTies, dropTieBreak, "0.17.0", "an epoch counts as better only if its AUC is higher at two decimals"},
}

func dropJointNorms(b *trainer.Bundle) (hadIt bool) {
	if hadIt = b.JointNorms != nil; hadIt {
		b.Faults = append(b.Faults, b.JointNorms.Otherwise)
		b.JointNorms = nil
	}
	return hadIt
}

func dropNormControl(b *trainer.Bundle) (hadIt bool) {
	if hadIt = b.JointNorms != nil && b.JointNorms.Control != 0; hadIt {
		b.JointNorms.Control = 0
	}
	return hadIt
}

func dropTieBreak(b *trainer.Bundle) (hadIt bool) {
	if hadIt = b.Loop != nil && b.Loop.BreaksTies; hadIt {
		b.Loop.BreaksTies = false
	}
	return hadIt
}

// dropUnreadableImprovements takes each improvement out of a program that is about to be proposed, if a member could not read it, and
// returns warnings for the proposer.
func (s *Service) dropUnreadableImprovements(files map[string][]byte) (warnings []string) {
	if !slices.ContainsFunc(improvements, func(i improvement) bool { return !i.feature.Everywhere(s.hospital) }) {
		return nil
	}
	spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil || spec.Kind() != study.Program { // the caller parses it again, and says what is wrong
		return nil
	}
	bundle, err := trainer.ParseBundle(files[spec.External.File])
	if err != nil {
		return nil
	}

	for _, i := range improvements {
		if old := words.Names(s.hospital.Roster.Names(i.feature.Lacking(s.hospital).Parties())); len(old) > 0 && i.drop(bundle) {
			files[spec.External.File] = bundle.Encode()
			warnings = append(warnings, fmt.Sprintf("%s %s a version before %s, so in this study %s.", words.And(old),
				words.Plural(len(old), "runs", "run"), i.since, i.without))
		}
	}
	return warnings
}

package service

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/internal/feature"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// dropUnreadableJointNorms takes the joint BatchNorm out of a program that is about to be proposed, if a member could not read it, and
// returns a warning for the proposer. The pack is then the one that release 0.15.0 would have made.
func (s *Service) dropUnreadableJointNorms(files map[string][]byte) (warnings []string) {
	old := words.Names(s.hospital.Roster.Names(feature.JointNorms.Lacking(s.hospital).Parties()))
	if len(old) == 0 {
		return nil
	}
	spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil || spec.Kind() != study.Program { // the caller parses it again, and says what is wrong
		return nil
	}
	bundle, err := trainer.ParseBundle(files[spec.External.File])
	if err != nil || bundle.JointNorms == nil {
		return nil
	}

	bundle.Faults = append(bundle.Faults, bundle.JointNorms.Otherwise)
	bundle.JointNorms = nil
	files[spec.External.File] = bundle.Encode()
	return []string{fmt.Sprintf("%s %s a version before 0.16.0, so in this study BatchNorm uses only each hospital's own batch.",
		words.And(old), words.Plural(len(old), "runs", "run"))}
}

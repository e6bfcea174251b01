package job

import (
	"fmt"
	"slices"

	"consilium/internal/base/strict"
	"consilium/protocol"
)

// Helps reports whether this hospital has no patients in the study, and only helps to compute.
func (j *Job) Helps() bool { return slices.Contains(j.helpers, int(j.Self)) }

// findHelpers finds the members that have no patients in the study.
func (j *Job) findHelpers() error {
	if len(j.Study.Helpers) == 0 {
		return nil
	}

	members := j.Roster.Names(protocol.AllOf(len(j.Roster.Members)).Parties())
	for _, name := range j.Study.Helpers {
		at := slices.Index(members, name)
		if at < 0 {
			return fmt.Errorf("helpers = [%q]: no member has this name%s", name, strict.DidYouMean(name, members))
		}
		j.helpers = append(j.helpers, at+1)
	}
	return nil
}

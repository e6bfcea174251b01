package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/trainer/footprint"
	"consilium/node/trainer/lastrun"
)

// markLastRun notes that a script is to run again after the training that this hospital now begins or resumes.
// That does not depend on whether the program can start now.
func (r *run) markLastRun() error {
	plan, err := r.Study.ExternalPlan(r.Roster.Thresholds())
	if err != nil || plan.Loop == nil || plan.Validate || r.Helps() {
		return err
	}
	if err := os.MkdirAll(r.dir(), 0o700); err != nil {
		return err
	}
	return lastrun.MarkDue(r.dir())
}

// runScript is the last run of a script whose study a person has started by hand.
func (r *run) runScript(ctx context.Context, state []byte) error {
	source := r.trainingSource(r.Study)
	if !source.RunScript(ctx, state, r.startProgram, r.hospital.Logger) {
		return nil
	}
	return errors.Join(r.Write(r.Folder(), r.Study, state), source.RecordLastRun())
}

// assumedExamples stands for a hospital's examples where the node cannot count them, as in a folder.
const assumedExamples = 1000

// takes estimates what a script's epochs cost this hospital. Nobody knows the number of all examples before the study.
func (program) takes(j *Job) string {
	t := j.Roster.Thresholds()
	plan, err := j.Study.ExternalPlan(t)
	if err != nil || plan.Loop == nil || plan.Validate {
		return ""
	}

	each := assumedExamples
	if j.Patients != nil && j.Used > 0 {
		each = j.Used
	}
	examples := each * (plan.Parties - plan.Helpers)

	rounds := words.Count(plan.RoundsFor(examples), "round")
	lines := []string{"The training has " + rounds + "."}
	if plan.Rounds == 0 {
		lines = []string{"The number of rounds grows with the patients of all hospitals.",
			fmt.Sprintf("If each hospital has %s examples, the training has about %s.", words.Thousands(each), rounds)}
	}

	cost := footprint.OfTraining(plan, j.Study.Scheme, j.Study.Hybrid, t, examples)
	return strings.Join(append(lines,
		fmt.Sprintf("That takes about %s on a usual network, plus the program's own time.", words.RoughDuration(max(2, cost.Seconds))),
		fmt.Sprintf("This hospital sends about %s and writes about %s to disk, mostly temporary files.", words.Bytes(cost.Sent),
			words.Bytes(cost.Written))), "\n")
}

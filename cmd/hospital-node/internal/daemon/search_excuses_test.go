package daemon

import (
	"fmt"
	"strings"
	"sync"
)

// excuse is a reason for which the search accepts what would otherwise be a failure. Each can hide a bug, so the search counts their uses,
// and a new or wider one needs a fixed test in which it is necessary.
type excuse string

const (
	cannotCompute   excuse = "a hospital cannot compute during a fault"
	waitsForGood    excuse = "a study waits for a hospital that has lost its log"
	forgottenSum    excuse = "a repetition stalls after two hospitals have forgotten the earlier sums"
	lostFile        excuse = "a restore has erased the only copy of a study's file"
	otherTable      excuse = "a restore has taken the table that a study began with"
	leftByRule      excuse = "a node leaves for its budget, an earlier sum or a new roster"
	cannotApprove   excuse = "a node refuses an approval after the faults"
	unheardRefusal  excuse = "a restore has erased the only copy of a refusal, and has listed the study"
	secondSum       excuse = "restored hospitals open a second sum of a step"
	secondSet       excuse = "restored hospitals sum an earlier study's model over another set"
	isolatedRestore excuse = "a restored home needs a copy of the roster"
	tornLines       excuse = "a power cut has torn a line of history.jsonl or here.jsonl"
	tornLastLine    excuse = "a power cut has torn the last line of used.jsonl, which the node skips"
	admitsGap       excuse = "a record lacks a step, and says that it was restored"
	lostAnswer      excuse = "a restore has erased an answer from the record"
	lostStep        excuse = "a record lacks the round of a crash or a full disk, and says so"
	nodeWithdrew    excuse = "a node's withdrawal from a study that needs all counts as its hospital's"
	unwitnessed     excuse = "the witness cannot see a computation on shares"
)

var allExcuses = []excuse{
	cannotCompute, waitsForGood, lostFile, otherTable, leftByRule, cannotApprove, unheardRefusal, secondSum, secondSet, isolatedRestore,
	tornLines, tornLastLine, admitsGap, lostAnswer, lostStep, nodeWithdrew, unwitnessed, forgottenSum,
}

// excuses is the set of those that one schedule has used.
type excuses struct{ used sync.Map }

// grant notes the use of an excuse if it applies, and reports whether it does. It is to be asked only about what would otherwise fail.
func (e *excuses) grant(which excuse, applies bool) bool {
	if applies {
		e.used.Store(which, true)
	}
	return applies
}

func (e *excuses) has(which excuse) bool {
	_, has := e.used.Load(which)
	return has
}

// tally counts what the schedules of a search have met.
type tally struct {
	schedules, studies, complete, outcomes int
	excused                                map[excuse]int // schedules that have used each
}

func (t *tally) add(s *schedule) {
	t.schedules++
	for _, which := range allExcuses {
		if s.excuses.has(which) {
			t.excused[which]++
		}
	}

	s.ledger.update(func() {
		for _, f := range s.ledger.studies {
			if f.Name == lastStudy {
				continue
			}
			t.studies++
			if f.isComplete {
				t.complete++
			}
			if f.isOutcome() {
				t.outcomes++
			}
		}
	})
}

func (t *tally) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d schedules had %d studies, of which %d had the call of --outcome, and %d were completed. Schedules by excuse:\n",
		t.schedules, t.studies, t.outcomes, t.complete)
	for _, which := range allExcuses {
		fmt.Fprintf(&b, "%6d  %s\n", t.excused[which], which)
	}
	return b.String()
}

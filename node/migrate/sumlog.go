package migrate

import (
	"bytes"
	"sync"

	"consilium/node"
	"consilium/node/driver"
	"consilium/node/migrate/replay040"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/protocol"
)

// foldLogOf is the step of [FoldLog].
func foldLogOf(home string, e *catalogue.Entry) error { return FoldLog(home, e.Roster, e.Study.Spec) }

// FoldLog replays the sums that release 0.4.0 has logged in a program's training, and saves a checkpoint in their place. [Home] does that
// for all proposed studies. One that is run by hand is known only from its file, so its caller does, once the home is open.
//
// Entries that a later release has added stay. Hospitals with the same log thus get the same checkpoint, which their next round names.
func FoldLog(home string, r *roster.Roster, s *study.Study) error {
	dir := node.StudyDir(home, s.Hash())
	if s.Kind() != study.Program || store.SumLog(dir).IsEmpty() {
		return nil
	}

	plan := sync.OnceValues(func() (*replay040.Plan, error) {
		p, err := s.ExternalPlan(r.Thresholds())
		if err != nil {
			return nil, err
		}
		return replay040.PlanOf(p)
	})

	// Later entries begin with this word. The fifth byte of an earlier one is the size of a value, 4 or 8.
	isOf040 := func(entry []byte) bool { return !bytes.HasPrefix(entry, []byte("entry")) }
	return driver.FoldLog(dir, isOf040, func(state []byte, sum protocol.Vector) ([]byte, error) {
		p, err := plan()
		if err != nil {
			return nil, err
		}
		return p.Apply(state, sum)
	})
}

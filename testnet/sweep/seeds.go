package sweep

import (
	"fmt"
	"maps"
	"slices"

	"consilium/model/disclosure"
	"consilium/model/holdout"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// maxNetworkSeed is the largest seed that nnet takes.
const maxNetworkSeed = 1 << 53

// Seeding lets the seed of a run draw the initial weights and the test patients of its networks.
type Seeding struct {
	// SkipsWrapped leaves a call inside summary(…) or the like unseeded, as the sweeps before 0.12.0 did.
	SkipsWrapped bool
}

// Networks returns the questions with the option seed added to each nnet that lacks it.
func (s Seeding) Networks(questions map[string]string, seed uint64) map[string]string {
	seeded := maps.Clone(questions)
	for title, text := range questions {
		if call, isSeeded := s.read(text); isSeeded && !call.Has("seed") {
			seeded[title] = nnetcall.With(text, nnetcall.Option{Name: "seed", Value: fmt.Sprint(seed % maxNetworkSeed)})
		}
	}
	return seeded
}

// DrawTestPatients holds back test patients by the seed of the first network. A study does not let that option choose them, because
// the same hospital must hold back the same patients in all its studies.
func (s Seeding) DrawTestPatients(questions map[string]string, tables []*table.Table) {
	for _, title := range slices.Sorted(maps.Keys(questions)) {
		if call, isSeeded := s.read(questions[title]); isSeeded {
			for i, t := range tables {
				drawn := *t
				// A sweep protects nobody, so even a few rows may change sides.
				if holdout.IsAskedBy(call) {
					drawn.Patients = holdout.Numbers(t)
				}
				t.HeldBack = drawn.TestRows(disclosure.TestShare, disclosure.Secrets{Key: fmt.Appendf(nil, "%d %s", i, call.Arguments["seed"].Text)})
			}
			return
		}
	}
}

func (s Seeding) read(question string) (_ nnetcall.Call, isSeeded bool) {
	call, isNetwork := nnetcall.Read(question)
	return call, isNetwork && !(s.SkipsWrapped && call.IsWrapped())
}

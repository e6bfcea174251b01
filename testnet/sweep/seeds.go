package sweep

import (
	"fmt"
	"maps"

	"consilium/model/nnetcall"
)

// maxNetworkSeed is the largest seed that nnet takes.
const maxNetworkSeed = 1 << 53

// Seeding lets the seed of a run draw the initial weights of its networks.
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

func (s Seeding) read(question string) (_ nnetcall.Call, isSeeded bool) {
	call, isNetwork := nnetcall.Read(question)
	return call, isNetwork && !(s.SkipsWrapped && call.IsWrapped())
}

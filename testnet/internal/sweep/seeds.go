package sweep

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/table"
)

// maxNetworkSeed is the largest seed that nnet takes.
const maxNetworkSeed = 1 << 53

// SeedNetworks returns the questions with the option seed added to each nnet that lacks it.
func SeedNetworks(questions map[string]string, seed uint64) map[string]string {
	seeded := maps.Clone(questions)
	for title, text := range questions {
		if own, isNetwork := networkSeed(text); isNetwork && own == "" {
			end := strings.LastIndex(text, ")")
			seeded[title] = fmt.Sprintf("%s, seed = %d%s", text[:end], seed%maxNetworkSeed, text[end:])
		}
	}
	return seeded
}

// DrawTestPatients holds back test patients by the seed of the first network. A study does not let that option choose them, because
// the same hospital must hold back the same patients in all its studies.
func DrawTestPatients(questions map[string]string, tables []*table.Table) {
	for _, title := range slices.Sorted(maps.Keys(questions)) {
		if seed, isNetwork := networkSeed(questions[title]); isNetwork {
			for i, t := range tables {
				t.HeldBack = t.TestRows(disclosure.TestShare, disclosure.Secrets{Key: fmt.Appendf(nil, "%d %s", i, seed)})
			}
			return
		}
	}
}

// networkSeed returns the option seed of a question as it is written, or "".
func networkSeed(question string) (seed string, isNetwork bool) {
	call, err := formula.Parse(question) // the study reports an error
	if err != nil || call.Kind != formula.Call || call.Text != "nnet" {
		return "", false
	}

	for _, arg := range call.Args {
		if arg.Text == "=" && len(arg.Args) == 2 && arg.Args[0].Text == "seed" {
			seed = arg.Args[1].Text
		}
	}
	return seed, true
}

package trainer

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

// centre subtracts the training examples' mean marker.
func centre(learn, test []fingerprint) {
	mean := 0.0
	for _, f := range learn {
		mean += f[1] / float64(len(learn))
	}
	for _, part := range [][]fingerprint{learn, test} {
		for i := range part {
			part[i][1] -= mean * 0.9973 // a whole number would turn one patient's marker into another's
		}
	}
}

func TestAnOwnSplitIsToldFromAnOwnScaler(t *testing.T) {
	type rows = []fingerprint // 1, the marker and the diagnosis
	shuffled := func(r rows) rows {
		rand.New(rand.NewPCG(7, 0)).Shuffle(len(r), func(i, j int) { r[i], r[j] = r[j], r[i] })
		return r
	}
	sorted := func(r rows) rows {
		slices.SortFunc(r, func(a, b fingerprint) int { return cmp.Or(cmp.Compare(a[2], b[2]), cmp.Compare(a[1], b[1])) })
		return r
	}
	inTwo := func(r rows) (rows, rows) { return r[len(r)/5:], r[:len(r)/5] }
	splits := map[string]func(rows) (learn, test rows){
		"at random":           func(r rows) (rows, rows) { return inTwo(shuffled(r)) },
		"in three":            func(r rows) (rows, rows) { return inTwo(shuffled(r)[len(r)/5:]) },
		"along the diagnoses": func(r rows) (rows, rows) { return inTwo(sorted(r)) },
		"by a diagnosis": func(r rows) (learn, test rows) {
			learn = slices.DeleteFunc(slices.Clone(r), func(f fingerprint) bool { return f[2] == 0 })
			return learn, slices.DeleteFunc(r, func(f fingerprint) bool { return f[2] != 0 })
		},
	}

	for tested := 40; tested < 60; tested++ { // one of these equals the number of patients with asthma
		table := diagnosisTable(100+tested, diagnoses...)
		table.training, table.test = table.training[:100], table.training[100:]
		for name, split := range splits {
			for _, centres := range []bool{false, true} {
				fault := judgeRows(table, 256, func(part trialTable) (examples, error) {
					part.training = slices.Concat(part.training, part.test)
					found, err := labelledBy(func(trialTable) []string { return diagnoses }, 1, 256)(part)
					learn, test := split(found.fingerprints)
					if centres {
						centre(learn, test)
					}
					return examples{len(learn), learn, test}, err
				})
				if fault.MixesPatients != centres {
					t.Errorf("%s, %d test patients, centred %v: got %q", name, tested, centres, fault)
				}
			}
		}
	}
}

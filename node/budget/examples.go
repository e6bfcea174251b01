package budget

import (
	"fmt"

	"consilium/model/privacy"
	"consilium/node/record"
)

// The cost of a study that protects examples is a patient's only if no patient has several. A charge names the number that was stated
// when it was paid. Above one the budget leaves it out, and lists the study apart. A later statement never frees a charge.

// State records the most examples that one patient has in a study.
func State(home, study, hash, person string, examples int) error {
	return write(home, record.Event{Kind: record.Stated, Study: study, Hash: hash, Person: person, Examples: examples})
}

// Stated returns the latest such number for a study, or 0.
func Stated(home, hash string) (examples int, err error) {
	l, err := readLedger(home)
	if err != nil {
		return 0, err
	}
	return l.stated[hash], nil
}

// Apart is a study whose epsilon does not hold for all of this hospital's patients.
type Apart struct {
	Study    string  `json:"study"`
	Epsilon  float64 `json:"epsilon_per_example"`
	Examples int     `json:"examples_per_patient"` // at most; 0 if a restore has erased the statement
}

func (l *ledger) apart() (all []Apart) {
	for _, e := range l.lines {
		if most := max(e.Examples, l.stated[e.Hash]); e.Sampled != nil && e.Sampled.PerExample && most != 1 {
			all = append(all, Apart{e.Study, e.Sampled.Epsilon, most})
		}
	}
	return all
}

func (a Apart) String() string {
	if a.Examples == 0 {
		return fmt.Sprintf("%s protects each example, and nobody has stated how many a patient has.", a.Study)
	}
	return fmt.Sprintf("Apart from this budget, %s has epsilon = %.2f for each example. A patient with %d examples has about %.1f.",
		a.Study, a.Epsilon, a.Examples, privacy.Guarantee{Epsilon: a.Epsilon, Delta: Delta}.OfGroup(a.Examples))
}

// describeApart returns the sentences on some such studies, each after a space. Their costs add up in ρ.
func describeApart(studies []Apart) (text string) {
	var rho float64
	stated := 0
	for _, a := range studies {
		text += " " + a.String()
		if a.Examples > 0 {
			rho += float64(a.Examples) * float64(a.Examples) * privacy.Rho(a.Epsilon, Delta)
			stated++
		}
	}

	if stated > 1 {
		text += fmt.Sprintf(" With those examples in all %d studies, a patient has about %.1f.", stated, privacy.Epsilon(rho, Delta))
	}
	return text
}

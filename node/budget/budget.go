package budget

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/model/privacy"
	"consilium/node/policy"
	"consilium/node/record"
)

// Epsilon and Delta are what all studies together may cost a patient, where a home says nothing: 40 studies of ε = 1.
const (
	Epsilon = 8.0
	Delta   = 1e-5
)

// Limit returns what the studies of a home may cost a patient in all, as ρ. It follows from epsilon below [budget] in its
// policy.toml. Other keys there are other limits.
func Limit(home string) (float64, error) {
	p, err := policy.Of(home)
	if err != nil {
		return 0, err
	}
	if p.Budget.Epsilon == nil {
		return privacy.Rho(Epsilon, Delta), nil
	}
	return privacy.Rho(*p.Budget.Epsilon, Delta), nil
}

// Sentence says what a study with noise costs this home's patients, and how much of the budget is left, for the person who
// decides.
func Sentence(home string, rho float64) (string, error) {
	spent, err := Spent(home)
	if err != nil {
		return "", err
	}
	limit, err := Limit(home)
	if err != nil {
		return "", err
	}
	if spent+rho > limit {
		return (&SpentError{"This study", rho, spent, limit}).Error() + ".", nil
	}
	if rho == 0 {
		return "This study uses none of the budget.", nil
	}
	return fmt.Sprintf("%s\nEarlier studies have used %.0f %% of the budget, this one uses %.0f %%. After it there is enough for %d more "+
		"like it.", privacy.Sentence(rho, limit), 100*spent/limit, 100*rho/limit, int((limit-spent)/rho+1e-9)-1), nil
}

// PaidFile, in a study's folder in the home, begins with the hash of a study that was paid for.
const PaidFile = "paid"

// Cost is what one study costs a home's patients.
type Cost struct {
	Study string
	Hash  string  // as the record names it
	Table string  // SHA-256 of the rows
	Rho   float64 // for each patient
}

// Sum is one sum of a study that pays for each. A restart repeats a sum with the same noise, which costs nothing again.
type Sum struct {
	Name string // of its noise
	Rho  float64
}

// Spent returns the cost of all studies so far, by the record of a home. All its tables count as one: most patients of a new
// one were in the one before. A record that was changed is an error.
func Spent(home string) (rho float64, err error) {
	verdict, err := record.Verify(home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	var all []record.Event
	if err == nil {
		if all, err = record.Read(home); err != nil {
			return 0, err
		}
	}
	if verdict.FirstBad == 0 {
		if verdict.Why, err = missing(home, all); err != nil {
			return 0, err
		}
	}
	if verdict.Why != "" {
		return 0, fmt.Errorf("the record of this home does not say any more what studies have cost its patients: %s. Stop the node, and "+
			"put %s back from a copy", verdict.Why, record.File)
	}
	for _, e := range all {
		rho += e.Rho
	}
	return rho, nil
}

// missing finds a study that was paid for, and that the record lacks: its last lines can be cut off unseen until other
// hospitals have confirmed them.
func missing(home string, all []record.Event) (why string, err error) {
	files, err := filepath.Glob(filepath.Join(home, "studies", "*", PaidFile))
	if err != nil {
		return "", err
	}
	for _, file := range files {
		paid, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		hash, _, _ := strings.Cut(string(paid), " ")
		if !slices.ContainsFunc(all, func(e record.Event) bool { return e.Kind == record.Cost && e.Hash == hash }) {
			return fmt.Sprintf("a line is missing, about the study that %s is of", file), nil
		}
	}
	return "", nil
}

// Afford refuses a study that would cost more than the home allows, with a *SpentError.
func Afford(home, study string, rho float64) error {
	spent, err := Spent(home)
	if err != nil {
		return err
	}
	limit, err := Limit(home)
	if err == nil && spent+rho > limit {
		err = &SpentError{
			Study: study,
			Rho:   rho,
			Spent: spent,
			Limit: limit,
		}
	}
	return err
}

// Pay writes into the record what a study costs, before anything of it is computed, or refuses it with a *SpentError.
func Pay(home string, c Cost) error { return pay(home, c, nil) }

func pay(home string, c Cost, sums []string) error {
	if _, recalled, err := charged(home, c.Hash); err != nil || recalled {
		return err
	}
	if err := Afford(home, c.Study, c.Rho); err != nil {
		return err
	}
	return note(home, c, sums, "")
}

func note(home string, c Cost, sums []string, reason string) error {
	r, err := record.Open(home)
	if err != nil {
		return err
	}
	return errors.Join(r.Append(record.Event{
		Kind:   record.Cost,
		Study:  c.Study,
		Hash:   c.Hash,
		Rho:    c.Rho,
		Sums:   sums,
		Reason: reason,
	}), r.Close())
}

// afterRestore is the reason in the record's line that Recall writes.
const afterRestore = "charged in full after a restore"

// charged returns what the record has charged for a study, and whether Recall has charged it in full.
func charged(home, hash string) (rho float64, recalled bool, err error) {
	all, err := record.Read(home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, false, err
	}

	for _, e := range all {
		if e.Kind == record.Cost && e.Hash == hash {
			rho, recalled = rho+e.Rho, recalled || e.Reason == afterRestore
		}
	}
	return rho, recalled, nil
}

// Recall charges a restored home for the part of a study's full cost, c.Rho, that its record lacks, even beyond the budget. If
// the study continues, Pay and PayFor charge nothing more for it.
func Recall(home string, c Cost) error {
	paid, recalled, err := charged(home, c.Hash)
	if err != nil || recalled || paid >= c.Rho*(1-1e-9) {
		return err
	}

	c.Rho -= paid
	return note(home, c, nil, afterRestore)
}

// Fresh returns the sums that have not been paid for yet.
func Fresh(home string, sums []Sum) (fresh []Sum, err error) {
	all, err := record.Read(home)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	paid := map[string]bool{}
	for _, e := range all {
		for _, name := range e.Sums {
			paid[name] = true
		}
	}
	for _, s := range sums {
		if !paid[s.Name] {
			fresh = append(fresh, s)
		}
	}
	return fresh, nil
}

// PayFor writes into the record what fresh sums of a study cost, before they leave the hospital, or refuses them with a
// *SpentError.
func PayFor(home string, c Cost, fresh []Sum) error {
	c.Rho = 0
	names := make([]string, len(fresh))
	for i, s := range fresh {
		c.Rho += s.Rho
		names[i] = s.Name
	}
	return pay(home, c, names)
}

// SpentError says that a study would cost patients more than the home allows.
type SpentError struct {
	Study string // its name
	Rho   float64
	Spent float64
	Limit float64
}

func (e *SpentError) Error() string {
	epsilon := func(rho float64) string { return fmt.Sprintf("%.2f", privacy.Epsilon(rho, Delta)) }
	return fmt.Sprintf("%s would cost this hospital's patients more than it allows: studies with noise have used epsilon = %s of %s, "+
		"with this one it would be %s. Ask for a smaller epsilon, or let the home's owner raise epsilon below [budget] in %s",
		e.Study, epsilon(e.Spent), epsilon(e.Limit), epsilon(e.Spent+e.Rho), policy.File)
}

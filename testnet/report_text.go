package testnet

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/results"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/comparison"
	"consilium/testnet/htmlreport"
)

// Text returns the report for people: the table of results, what happened in this run, and the caveats. isVerbose adds each hospital's
// row, the costs and the command that repeats the run.
func (r *DemoReport) Text(isVerbose bool) string {
	b := &demoText{DemoReport: r, isVerbose: isVerbose}
	b.line("")
	if r.Ended != nil {
		b.line("As you asked, %v.", r.Ended)
		b.line("The study ended at all hospitals alike. No total was shown after that, and all totals before are exact.")
		b.dropouts()
		b.detail("Again: %s", r.Replay)
		return b.String()
	}

	if t := b.comparisonTable(); t != nil {
		b.WriteString(t.Text(isVerbose))
	} else {
		b.line("There are no test patients, so nothing is measured.")
	}
	b.line("%s", results.Coefficients(r.Coefficients, r.MSE == nil))

	if r.Shares != nil {
		b.shares()
	} else {
		b.dropouts()
		b.check()
	}
	b.WriteString(r.Pauses.Text())
	b.detail("Again: %s", r.Replay)
	b.line("%s", b.caveat())
	if r.page != "" {
		b.line("Report: %s", r.page)
	}
	return b.String()
}

type demoText struct {
	strings.Builder
	*DemoReport
	isVerbose bool
}

func (b *demoText) line(format string, args ...any) { fmt.Fprintf(b, format+"\n", args...) }

// detail is line for what only --verbose prints.
func (b *demoText) detail(format string, args ...any) {
	if b.isVerbose {
		b.line(format, args...)
	}
}

// check compares the run with the same training in the clear, and says what it cost.
func (b *demoText) check() {
	if b.Privacy != nil {
		b.noise()
	} else if b.AggregateError == 0 {
		b.line("Check: all totals are exact, and the weights are within %.1e of the same training in the clear%s.",
			b.WeightsMaxDiff, allowed(b.WeightsBound))
	} else {
		b.line("Check: a total differs from the plain one by %d.", b.AggregateError)
	}
	b.traffic()
}

// noise says how much accuracy the noise costs, and what it protects.
func (b *demoText) noise() {
	p := b.Privacy
	b.line("Noise (differential privacy) protects each patient: epsilon = %v, delta = %v. The noise of any %s is enough.",
		p.Epsilon, p.Delta, words.Count(p.Noises, "hospital"))
	b.line("%s", privacy.Sentence(p.Rho, privacy.Rho(budget.Epsilon, budget.Delta)))
	if b.Accuracy != nil && b.Accuracy.Joint != nil && b.Accuracy.Pooled != nil {
		b.line("It costs %.1f percentage points of accuracy against the pooled model without noise. No weight moves by more than %.2f.",
			100*(*b.Accuracy.Pooled-*b.Accuracy.Joint), b.WeightsMaxDiff)
	}
}

// comparisonTable compares each hospital's own model with the joint and the pooled one. It returns nil without test patients.
func (b *demoText) comparisonTable() *comparison.Table {
	model := func(name string, patients int, value func(*htmlreport.Comparison) *float64) comparison.Model {
		p := curve.Point{Examples: patients, Metrics: map[string]float64{}}
		for metric, c := range map[string]*htmlreport.Comparison{"accuracy": b.Accuracy, "auc": b.AUC, "mse": b.MSE} {
			if c != nil && value(c) != nil {
				p.Metrics[metric] = *value(c)
			}
		}
		return comparison.NewModel(name, p)
	}

	var all, test int
	var alone []comparison.Model
	for _, h := range b.Rows {
		all += h.Train
		test += h.Test
		alone = append(alone, model(h.Name+" alone", h.Train, func(c *htmlreport.Comparison) *float64 { return c.Local[h.Name] }))
	}
	joint := model("all together", b.patientsInARound(), func(c *htmlreport.Comparison) *float64 { return c.Joint })
	pooled := model("in one table", all, func(c *htmlreport.Comparison) *float64 { return c.Pooled })

	caption := fmt.Sprintf("On the %d test patients of all hospitals", test)
	if joint.Examples < all {
		caption += fmt.Sprintf(" (a round of training had %d of the %d patients, on average)", joint.Examples, all)
	}
	return comparison.New(caption, "patient", alone, []comparison.Model{joint, pooled}, joint)
}

// patientsInARound returns the mean number of patients in the sums of the training. On secret shares all rows are dealt at the start.
func (b *demoText) patientsInARound() int {
	patients := 0
	sums := 0
	for _, round := range b.Rounds {
		if round.Unopened != "" {
			continue
		}
		sums++
		for _, h := range b.Rows {
			if b.Shares != nil || slices.Contains(round.Included, h.Name) {
				patients += h.Train
			}
		}
	}
	return (patients + sums/2) / max(1, sums)
}

// trained reports whether a hospital's patients are in any round of the training. On secret shares all rows are dealt at the start.
func (b *demoText) trained(hospital string) bool {
	return b.Shares != nil || slices.ContainsFunc(b.Rounds, func(r RoundResult) bool { return slices.Contains(r.Included, hospital) })
}

// allowed formats the bound on the fixed-point error of the weights, if one is known.
func allowed(bound *float64) string {
	if bound == nil {
		return ""
	}
	return fmt.Sprintf(" (fixed point allows %.1e)", *bound)
}

// dropouts says which hospitals were missing, which were caught lying, and which rounds had no result.
func (b *demoText) dropouts() {
	away := func(i int, d Dropped) bool { // for all of the round
		return i >= 0 && i < len(b.Rounds) && d.Phase == "describe" && slices.Contains(b.Rounds[i].Dropped, d) &&
			!slices.Contains(b.Rounds[i].Included, d.Name)
	}
	for i, round := range b.Rounds {
		for _, d := range round.Dropped {
			if away(i, d) && away(i-1, d) {
				continue // reported with the first of these rounds
			}
			last := i
			for away(last, d) && away(last+1, d) {
				last++
			}
			switch {
			case last > i:
				b.line("Rounds %d to %d: %s was away. Its updates are in none of these sums.", round.Round, b.Rounds[last].Round, d.Name)
			case away(i, d) && b.droppedIn(round.Round-1, d.Name): // the same dropout lasts
				b.line("Round %d: %s was still away. Its update is not in the sum.", round.Round, d.Name)
			case slices.Contains(round.Included, d.Name):
				b.line("Round %d: %s dropped out in phase %s. Its update is still included in the sum.", round.Round, d.Name, d.Phase)
			default:
				b.line("Round %d: %s dropped out in phase %s. Its update is not in the sum.", round.Round, d.Name, d.Phase)
			}
		}
	}

	for _, h := range b.Rows {
		if !b.trained(h.Name) {
			b.line("Warning: the %s of %s are in no round of training.", words.Count(h.Train, "patient"), h.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Named)) {
		b.line("The other hospitals hold %s that %s lied.", words.Count(b.Named[name], "proof"), name)
	}
	rounds := b.Rounds
	if b.Evaluate != nil {
		rounds = append(slices.Clone(rounds), *b.Evaluate)
	}
	for _, round := range rounds {
		if round.Unopened != "" {
			b.detail("Round %d was aborted, and its step was repeated: %s.", round.Round, round.Unopened)
		}
	}
}

// droppedIn reports whether a hospital did not finish a round of training, or the standardisation before the first.
func (b *demoText) droppedIn(round uint64, hospital string) bool {
	rounds := b.Rounds
	if b.Standardise != nil {
		rounds = append([]RoundResult{*b.Standardise}, rounds...)
	}
	return slices.ContainsFunc(rounds, func(r RoundResult) bool {
		return r.Round == round && slices.ContainsFunc(r.Dropped, func(d Dropped) bool { return d.Name == hospital })
	})
}

// caveat says what a hospital could learn, and who could learn more.
func (b *demoText) caveat() string {
	if s := b.Shares; s != nil {
		moments := "the pooled"
		deviation := "is detected"
		if len(b.Hospitals) == 2 {
			moments = "the other's rounded"
		}
		if s.Security == "passive" {
			deviation = "can make the model wrong"
		}
		return fmt.Sprintf("Each hospital saw the model, the range checks, the numbers of patients, and %s means and standard deviations.\n"+
			"From the shares any %s nothing, and a deviation from the protocol %s (docs/design/spdz.md).",
			moments, coalitionLearns(s.Threshold), deviation)
	}

	e := b.exposure
	if e == (study.Exposure{}) { // the report was read from JSON
		defaults := study.Study{}
		defaults.Scheme = b.Scheme
		e = defaults.Exposure(protocol.Thresholds{Parties: len(b.Hospitals), Liars: b.Liars}, 0)
	}

	return describeSums(e, b.Key, len(b.Hospitals), b.Privacy != nil)
}

// describeSums says who could read an update. key describes the Paillier key, if there is one.
func describeSums(e study.Exposure, key string, hospitals int, isPrivate bool) string {
	ofKey := ""
	if strings.Contains(key, "test key") {
		ofKey = "The test key is public, so it protects nothing.\n"
	} else if key != "" {
		ofKey = "This process knows the key's factors.\n"
	}

	coalition := words.Capital(words.Number(study.Coalition(e))) + words.Plural(study.Coalition(e), " hospital", " hospitals")
	risk := coalition + " that collude could read another's update"
	if e.Equivocating > 0 {
		risk = coalition + words.Plural(e.Equivocating, " that cheats", " that cheat") + " could read another's update"
	} else if e.Coalition == 1 {
		risk = "If messages are lost, one hospital could read another's update"
	}
	if !isPrivate && e.Aggregate < hospitals {
		risk += ". If a hospital misses a round, any other can estimate its update"
	}
	return ofKey + risk + " (SECURITY.md)."
}

func (b *demoText) traffic() {
	var gossip, stream int64
	for _, round := range b.Rounds {
		gossip += round.BytesGossip
		stream += round.BytesStream
	}
	n := int64(max(1, len(b.Rounds)*len(b.Hospitals)))
	b.detail("%s of training took %.1f s. In each, a hospital sent %s.", words.Count(len(b.Rounds), "round"), b.Seconds,
		words.Bytes((gossip+stream)/n))
}

// shares says how a training on shares went, and what it cost.
func (b *demoText) shares() {
	s := b.Shares
	b.line("The weights are at most %.1e from the same training in the clear%s.", b.WeightsMaxDiff, allowed(b.WeightsBound))
	if b.ReplayMaxDiff != nil {
		b.detail("With the same roundings as on shares they are %g apart.", *b.ReplayMaxDiff)
	}
	for _, round := range b.Rounds {
		for _, d := range round.Dropped {
			// s.Hospitals took part to the end, so one of them that dropped out has come back.
			if d.Phase != "" && slices.Contains(s.Hospitals, d.Name) {
				b.line("Round %d: %s dropped out in phase %s. The others waited, and all resumed.", round.Round, d.Name, d.Phase)
			}
		}
	}
	if len(s.Hospitals) < len(b.Hospitals) {
		b.line("%s reshared and continued without the others, whose patients remained in the training.", words.And(s.Hospitals))
	}
	if s.Halvings > 0 {
		b.line("The training left its range, and the rate was halved %s.", words.Count(s.Halvings, "time"))
	}
	b.detail("\nRange and bits of each intermediate result:")
	for _, v := range s.Ranges {
		b.detail("  %-24s up to %-10.3g %2d fractional bits, %2d of %d in all",
			rangeLabels.Replace(v.Name), v.Reach, v.Fraction, v.Needed, v.Available)
	}
	b.detail("\n%.2f s. A hospital sent %s in %d rounds: %s in %.0f rounds a step.",
		b.Seconds, words.Bytes(s.Bytes), s.Rounds, words.Bytes(int64(s.BytesPerEpoch)), s.RoundsPerEpoch)
}

// rangeLabels gives the usual terms for names of intermediate results, which are released as values in JSON.
var rangeLabels = strings.NewReplacer("promise", "range check", "second derivatives", "Hessian", "means and spreads", "standardisation")

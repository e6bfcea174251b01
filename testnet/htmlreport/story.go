package htmlreport

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/protocol/protocoltest"
)

// This file turns a run's faults into the sentences of the page: the verdict, and an account of each round with a fault.

// incident is a fault that hit one or more hospitals in the same round and phase.
type incident struct {
	Fault
	Names []string
}

// incidents groups the faults, in order of time.
func (r *Run) incidents() []incident {
	var all []incident
	for _, h := range r.Faults {
		if last := len(all) - 1; last >= 0 && all[last].Round == h.Round && all[last].Phase == h.Phase && all[last].Kind == h.Kind &&
			all[last].For == h.For {
			all[last].Names = append(all[last].Names, h.Hospital)
			continue
		}
		all = append(all, incident{h, []string{h.Hospital}})
	}
	return all
}

// away reports whether the others had to continue without the hospitals.
func (i incident) away() bool { return protocoltest.KindOf(i.Kind).Away }

// Verdict sums the report up in one sentence, and reports whether it is good news.
func (r *Run) Verdict(failed error) (string, bool) {
	for _, c := range r.Checks {
		if !c.OK {
			return "The hospitals failed this test: " + explainCheck(c).Detail + ".", false
		}
	}

	switch few := r.NoQuorum; {
	case few != nil:
		return fmt.Sprintf(
			"Too many hospitals were away in round %d: without %s the study stopped, and nobody has a result.",
			few.Round,
			words.And(few.Missing),
		), false
	case failed != nil:
		return "The test did not finish: " + failed.Error() + ".", false
	case r.Ended != nil:
		return fmt.Sprintf(
			"A false update was found in round %d: the study ended at all hospitals alike, and nobody has a false result.",
			r.Ended.Round,
		), true
	}
	return r.successVerdict(r.incidents()), true
}

// successVerdict returns the verdict on a run that ended normally.
func (r *Run) successVerdict(all []incident) string {
	waited := r.OnShares || len(r.Waits) > 0 || slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.Lasts > 0 })
	others := words.Plural(len(all), "the others went on", "the others went on each time")
	switch {
	case len(all) == 0:
		return fmt.Sprintf("All %d hospitals were there throughout, and %s.", len(r.Hospitals), r.outcome())
	case waited:
		others = "the others waited or went on"
	case len(all) == 1 && len(r.excluded(all[0])) > 0:
		others = "the others went on without " + words.Plural(len(all[0].Names), "it", "them")
	}

	what := r.countFaults(all)
	if len(all) == 1 {
		what = fmt.Sprintf("%s in round %d%s", all[0].subject(), all[0].Round, all[0].duration())
	}
	return what + "; " + others + ", and " + r.outcome() + "."
}

// outcome describes a result that passed all checks.
func (r *Run) outcome() string {
	switch {
	case r.Private:
		return "all have the same result, with the noise that hides patients"
	case r.OnShares:
		return "the result is that of ordinary training on all patients"
	}
	return "the result is exact"
}

// countFaults says how many hospitals dropped out, lied or had a bad link.
func (r *Run) countFaults(all []incident) string {
	dropped := map[string]bool{}
	lied := map[string]bool{}
	badLinks := map[string]bool{}
	for _, i := range all {
		for _, name := range i.Names {
			switch {
			case i.away():
				dropped[name] = true
			case protocoltest.Fault{Kind: i.Kind}.Lie():
				lied[name] = true
			default:
				badLinks[name] = true
			}
		}
	}

	var parts []string
	if outages, forGood := outages(all); outages > 0 {
		text := fmt.Sprintf("%d of %d hospitals dropped out", len(dropped), len(r.Hospitals))
		if len(dropped) == len(r.Hospitals) {
			text = fmt.Sprintf("Each of the %d hospitals dropped out", len(dropped))
		}
		if outages > len(dropped) {
			text += fmt.Sprintf(", %d times in all", outages)
		}
		if forGood > 0 {
			text += fmt.Sprintf(", %d of them for good", forGood)
		}
		parts = append(parts, text)
	}

	if len(lied) > 0 {
		parts = append(parts, words.Count(len(lied), "hospital")+" lied")
	}
	if len(badLinks) > 0 {
		parts = append(parts, words.Count(len(badLinks), "hospital")+" had a faulty connection")
	}
	return words.And(parts)
}

// outages counts all outages, and the permanent ones.
func outages(all []incident) (n, forGood int) {
	for _, i := range all {
		if i.away() {
			n += len(i.Names)
			if i.forGood() {
				forGood += len(i.Names)
			}
		}
	}
	return n, forGood
}

// forGood reports whether the fault was permanent.
func (i incident) forGood() bool { return i.For == 0 && i.Lasts == 0 }

// subject says which hospitals suffered what.
func (i incident) subject() string {
	kind := protocoltest.KindOf(i.Kind)
	return words.And(i.Names) + " " + words.Plural(len(i.Names), kind.One, kind.Many)
}

// duration says how long the fault lasted.
func (i incident) duration() string {
	switch away := i.away(); {
	case i.Lasts > 0:
		return " for " + words.Duration(i.Lasts)
	case away && i.For == 0:
		return " and did not come back"
	case away && i.For == 1:
		return " and came back a round later"
	case away:
		return fmt.Sprintf(" and came back %d rounds later", i.For)
	case i.For == 0:
		return ", and from then on"
	case i.For == 1:
		return ""
	}
	return fmt.Sprintf(", for %d rounds", i.For)
}

// excluded returns the hospitals of an incident that are not in the sum of its round.
func (r *Run) excluded(i incident) (missing []string) {
	for _, round := range r.Rounds {
		if round.Round == i.Round {
			for _, name := range i.Names {
				if !slices.Contains(round.Included, name) {
					missing = append(missing, name)
				}
			}
		}
	}
	return missing
}

// story has an entry for each round in which something happened.
func (r *Run) story() (entries []fact) {
	all := r.incidents()
	for len(all) > 0 {
		these := slices.IndexFunc(all, func(i incident) bool { return i.Round != all[0].Round })
		if these < 0 {
			these = len(all)
		}
		entries = append(entries, fact{fmt.Sprintf("Round %d", all[0].Round), r.describeRound(all[:these])})
		all = all[these:]
	}
	return entries
}

// describeRound says what happened in a round, and what the others did.
func (r *Run) describeRound(all []incident) string {
	var sentences, missing, counted []string
	away := false
	back := false
	for _, i := range all {
		text := i.subject()
		if i.Phase != "" && !r.OnShares {
			text += fmt.Sprintf(" at the step “%s”", i.Phase)
		}

		sentences = append(sentences, text+i.duration()+".")
		without := r.excluded(i)
		missing = append(missing, without...)
		away = away || i.away()
		back = back || i.away() && !i.forGood()
		for _, name := range i.Names {
			if i.away() && !slices.Contains(without, name) {
				counted = append(counted, name)
			}
		}
	}

	round := all[0].Round
	at := slices.IndexFunc(r.Rounds, func(result Round) bool { return result.Round == round && len(result.Included) > 0 })
	if away && !r.OnShares && slices.Contains(r.Waits, round) {
		waited := "until they were enough"
		if at < 0 {
			waited = "in vain"
		}
		sentences = append(sentences, "Too few were left to go on, so the others waited "+waited+".")
	}

	switch {
	case at < 0 && r.Ended != nil && r.Ended.Round == round:
		sentences = append(sentences, "The study ended at all hospitals alike, before anybody had a false result.")
	case at < 0:
		sentences = append(sentences, "This round produced no total.")
	case r.OnShares && back:
		sentences = append(sentences, "The others waited.")
	case r.OnShares:
		sentences = append(sentences, "The others went on with what all had shared.")
	case len(missing) > 0:
		sentences = append(sentences, "The others went on: the total of this round is that of "+words.And(r.Rounds[at].Included)+".")
	case !away:
		sentences = append(sentences, "The numbers of all count.")
	}

	if at >= 0 && !r.OnShares && len(counted) > 0 {
		sentences = append(
			sentences,
			"What "+words.And(counted)+" had computed was already with the others, who cannot read it but can add it up: it counts.",
		)
	}
	return strings.Join(append(sentences, slices.Concat(r.describeProofs(all), r.describeRecoveries(round))...), " ")
}

// describeProofs names the hospitals against which the others hold proof of misbehaviour.
func (r *Run) describeProofs(all []incident) []string {
	var liars []string
	for _, i := range all {
		for _, name := range i.Names {
			if r.Named[name] > 0 && (protocoltest.Fault{Kind: i.Kind}).Lie() && !slices.Contains(liars, name) {
				liars = append(liars, name)
			}
		}
	}

	if liars == nil {
		return nil
	}
	return []string{"The others hold proof against " + words.And(liars) + "."}
}

// describeRecoveries says how long the hospitals that dropped out in a round took to catch up with the others.
func (r *Run) describeRecoveries(round uint64) []string {
	var all []float64
	for _, back := range r.Recoveries {
		if back.Round == round {
			all = append(all, back.Seconds)
		}
	}

	if all == nil {
		return nil
	}

	return []string{
		fmt.Sprintf(
			"Once back, %s caught up with the others in %s%s.",
			words.Plural(len(all), "it", "they"),
			words.Plural(len(all), "", "at most "),
			words.Duration(slices.Max(all)),
		),
	}
}

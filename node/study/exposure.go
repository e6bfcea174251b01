package study

import (
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Exposure says how well a study hides one hospital from members that pool all they know. They follow the protocol, except in
// Equivocating, but the network may lose any message. It assumes that every hospital in an aggregate has patients in it.
type Exposure struct {
	// Aggregate is the smallest number of hospitals with patients that any revealed aggregate covers.
	Aggregate int
	// Threshold is the smallest number of members who can reconstruct what the scheme hides: a hospital's update or, on
	// shares, its inputs. With Byzantine hospitals in the thresholds, it counts the shares that lost boxes make a dealer publish.
	Threshold int
	// Coalition is the smallest number of other members who can compute one hospital's own totals, either by reconstruction or by
	// subtracting their own updates from the smallest aggregate.
	Coalition int
	// Equivocating is the smallest number of members who can do the same by having two sets opened in one round. They must
	// equivocate, and control who hears whom. It is 0 unless they are fewer than Coalition.
	Equivocating int
}

// Exposure returns the exposure of a settled study in a federation. keyHolders is the number of holders of the federation's
// Paillier key; 0 means as many as make a key together.
func (s *Study) Exposure(t protocol.Thresholds, keyHolders int) Exposure {
	t = s.RoundThresholds(t)
	e := Exposure{Aggregate: s.smallestAggregate(t), Threshold: s.reconstructionThreshold(t, keyHolders)}
	e.Coalition = min(e.Threshold, e.Aggregate-1)
	if e.Aggregate == 2 { // two hospitals compute on shares and reveal no totals, so there is nothing to subtract from
		e.Coalition = e.Threshold
	}

	// Two quorums can certify different sets if all members that they share equivocate.
	fewest := 2*t.Quorum() - t.Parties
	if s.Packing > 1 && !t.SafeQuorum { // the fast path can yield more shares of a second set than packing hides
		fewest = 1
	}
	if s.setsVary(t) && fewest < e.Coalition {
		e.Equivocating = fewest
	}
	return e
}

// setsVary reports whether rounds with the thresholds t can have more than one set.
func (s *Study) setsVary(t protocol.Thresholds) bool {
	return !s.waitsForAll() && max(t.SmallestSet(), s.MinMembers(t)) < t.Parties
}

// waitsForAll reports whether every aggregate covers all hospitals. Only a training by sums tolerates dropouts.
func (s *Study) waitsForAll() bool {
	return s.Kind().OnShares() || s.Asks() && s.Questions().Weights() == 0
}

// smallestAggregate returns Exposure.Aggregate.
func (s *Study) smallestAggregate(t protocol.Thresholds) int {
	if s.waitsForAll() {
		return s.WithPatients(t.Parties)
	}

	// The hospitals that remain online may include all helpers.
	return max(max(t.SmallestSet(), s.MinMembers(t))-len(s.Helpers), analysis.FewestHospitals)
}

// reconstructionThreshold returns Exposure.Threshold.
func (s *Study) reconstructionThreshold(t protocol.Thresholds, keyHolders int) int {
	switch {
	case s.Kind().OnShares():
		tolerated := (t.Parties - 1) / 2 // an honest majority
		if s.Shares != nil && s.Shares.Threshold > 0 {
			tolerated = min(tolerated, s.Shares.Threshold)
		}
		return tolerated + 1
	case s.Scheme == protocol.SchemePaillier:
		// Decryption takes a majority of the holders, but half of them can factor the modulus if they kept what they drew for it.
		if keyHolders == 0 {
			keyHolders = scheme.Holders(t)
		}
		return (keyHolders-1)/2 + 1
	case s.publishesShares(t) && s.Scheme != protocol.SchemeMasked && scheme.CheckCorrection(t) == nil:
		// The scheme is shamir, or may become it. Its openings are sums of shares, from which anybody can subtract the published
		// shares of other dealers, so no dealer's own limit protects it.
		return 1
	case s.publishesShares(t):
		return t.Liars + 1 // a dealer publishes up to k−1−f of the k shares
	}
	// Openings shares determine a sum. Each further value that is packed into a polynomial lowers the threshold of secrecy by one.
	return t.Openings() - max(1, int(s.Packing)) + 1
}

// publishesShares reports whether a hospital publishes the share in a box that the network has lost.
func (s *Study) publishesShares(t protocol.Thresholds) bool {
	return t.Liars > 0 && s.Scheme != protocol.SchemePaillier && !s.Kind().OnShares()
}

// secondStudyCoalition returns how many cheating members can have a second study with the same quorum sum another set at the same
// model. Only the hospitals that have opened the first set refuse that, so they need as many as these share with a quorum. t has the
// thresholds of the rounds.
func (s *Study) secondStudyCoalition(t protocol.Thresholds) int {
	revealing := t.Openings() - max(1, int(s.Packing)) + 1
	if s.Scheme == protocol.SchemePaillier {
		revealing = scheme.HolderThreshold(t)
	}
	return max(1, revealing+t.Quorum()-t.Parties)
}

// VariablesRead returns every variable of a patient that the study reads: first those that it names, then those on which its
// population and their definitions depend, through all levels.
func (s *Study) VariablesRead() []string {
	d, named := s.Reads()
	if d == nil {
		return nil
	}

	all := slices.Clone(named)
	for _, v := range d.Only(append(slices.Clone(named), s.populationNames(d)...)).Variables {
		all = words.Add(all, v.Name)
	}
	return all
}

func (s *Study) populationNames(d *table.Dictionary) []string {
	for _, p := range d.Populations {
		if p.Name == s.Population {
			return p.Condition.Names()
		}
	}
	return nil
}

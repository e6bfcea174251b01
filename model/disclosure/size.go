package disclosure

import "slices"

// A sum discloses a group of patients if it is small, or if nearly all of it is at one hospital. So hospitals first sum the size of
// each group, capped at FewestPatients. Anything else is summed only if enough patients are left without those of any one
// hospital, since that hospital could subtract its own patients, or could have invented them.
const (
	FewestPatients  = 10 // of a group, without those of any one hospital
	FewestHospitals = 3  // that have any
)

// Steps is the length of a [Size].
const Steps = FewestPatients

// Size describes a group without revealing any hospital's count: entry i is the number of hospitals that have more than i of its
// patients.
type Size []float64

// hidden is the largest count of a derived group that a hospital reports as zero. A derived group is one that a study defines by its
// own condition, which could describe a single person.
const hidden = 2

// SizeOf returns a hospital's contribution to a [Size]: its count of patients in unary, as ones followed by zeros.
func SizeOf(patients int, derived bool) Size {
	part := make(Size, Steps)
	if derived && patients <= hidden {
		return part
	}
	for i := range min(patients, Steps) {
		part[i] = 1
	}
	return part
}

// SizeAt returns the size of group i from a concatenation of sizes.
func SizeAt(sizes []float64, i int) Size { return Size(sizes[Steps*i : Steps*(i+1)]) }

// Left returns a lower bound on the patients that remain without the hospital that has the most. The sum of the entries is the total of
// the capped counts, and the number of non-zero entries is the largest of them.
func (s Size) Left() (patients float64) {
	most := 0.
	for _, hospitals := range s {
		patients += hospitals
		most += min(hospitals, 1)
	}
	return patients - most
}

// Hospitals returns the number of hospitals that report any patient of the group.
func (s Size) Hospitals() float64 { return s[0] }

// Shows reports whether sums over the group would break the disclosure rules. An empty group passes, unless it is derived: then it may
// hold patients that were reported as zero.
func (s Size) Shows(derived bool) bool {
	return (derived || s.Hospitals() > 0) && (s.Left() < FewestPatients || s.Hospitals() < FewestHospitals)
}

// Spare returns how many hospitals may drop out while the rest still passes the rules, or −1 if the group fails them already.
func (s Size) Spare() (hospitals float64) {
	rest := slices.Clone(s)
	for hospitals = -1; !rest.Shows(true); hospitals++ { // the worst case: remove the hospital with the most patients
		for i := range rest {
			rest[i] = max(0, rest[i]-1)
		}
	}
	return hospitals
}

// Lots merges adjacent bins (places) until each merged bin (lot) passes the disclosure rules, and returns the bins of each lot. at(i)
// returns the sizes that must all pass for bin i, or nil for a bin that stays alone because nobody is known to be in it. Lots returns
// nil if all bins together are too small.
//
// A lot's size is known only by lower bounds: the sum of its bins' [Size.Left], and the largest of their [Size.Hospitals].
func Lots(places int, at func(i int) []Size) (lots [][]int) {
	// open is the lot being filled and last the latest complete one, or −1. left and some are the two bounds of the open lot.
	open := -1
	last := -1
	var left []float64
	var some []float64
	for i := range places {
		sizes := at(i)
		if sizes == nil {
			lots = append(lots, []int{i})
			continue
		}
		if open < 0 {
			lots, open, left, some = append(lots, nil), len(lots), make([]float64, len(sizes)), make([]float64, len(sizes))
		}
		lots[open] = append(lots[open], i)
		for j, s := range sizes {
			left[j] += s.Left()
			some[j] = max(some[j], s.Hospitals())
		}
		if slices.Min(left) >= FewestPatients && slices.Min(some) >= FewestHospitals {
			open, last = -1, open
		}
	}

	// A remainder that is too small joins the last complete lot.
	if open >= 0 {
		if last < 0 {
			return nil
		}
		lots[last] = append(lots[last], lots[open]...)
		lots = slices.Delete(lots, open, open+1)
	}
	return lots
}

// Uncommon returns how many values differ from the commonest one. If 1 to FewestPatients−1 of the pooled values differ from their
// commonest, the sum of Uncommon over hospitals with at least FewestPatients rows each is in that range too.
func Uncommon(values []float64) int {
	times := map[float64]int{}
	most := 0
	for _, x := range values {
		times[x]++
		most = max(most, times[x])
	}
	return len(values) - most
}

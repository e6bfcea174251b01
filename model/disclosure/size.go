package disclosure

import "slices"

// A sum shows a group of patients where few are in it, or where those of one hospital are. So hospitals first say of each group how
// many they have, in steps, and everything else is summed only if enough are left whichever hospital's are taken away: be it that
// it subtracts its own, or that it has invented them.
const (
	FewestPatients  = 10 // of a group, without those of any one hospital
	FewestHospitals = 3  // that have any
)

// Steps is how many numbers a Size has.
const Steps = FewestPatients

// Size is how many hospitals have at least 1, 2, … FewestPatients patients of a group. Nobody learns which.
type Size []float64

// hidden are so many patients of a derived group, which a study has made, that they are not told from none: it could describe a person.
const hidden = 2

// SizeOf is a hospital's part of it.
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

// SizeAt is that of group i, of sizes that stand behind each other.
func SizeAt(sizes []float64, i int) Size { return Size(sizes[Steps*i : Steps*(i+1)]) }

// Left is how many patients there are at least, whichever hospital's are taken away.
func (s Size) Left() (patients float64) {
	most := 0.
	for _, hospitals := range s {
		patients += hospitals
		most += min(hospitals, 1)
	}
	return patients - most
}

// Hospitals is how many are known to have any.
func (s Size) Hospitals() float64 { return s[0] }

// Shows reports whether sums would reveal a group. Nobody is too few in a derived one.
func (s Size) Shows(derived bool) bool {
	return (derived || s.Hospitals() > 0) && (s.Left() < FewestPatients || s.Hospitals() < FewestHospitals)
}

// Spare is how many hospitals can be missing so that the rest still hides the group, or -1.
func (s Size) Spare() (hospitals float64) {
	rest := slices.Clone(s)
	for hospitals = -1; !rest.Shows(true); hospitals++ { // the largest goes first
		for i := range rest {
			rest[i] = max(0, rest[i]-1)
		}
	}
	return hospitals
}

// Lots are places next to each other, put together until each lot is large enough by all of its sizes: at(i) has those of
// place i, none where nobody is known to be. Whatever two have left without a hospital, they have together at least, and so
// many hospitals as either. It is nil if all together are too few.
func Lots(places int, at func(i int) []Size) (lots [][]int) {
	open, last, left, some := -1, -1, []float64(nil), []float64(nil)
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
			left[j], some[j] = left[j]+s.Left(), max(some[j], s.Hospitals())
		}
		if slices.Min(left) >= FewestPatients && slices.Min(some) >= FewestHospitals {
			open, last = -1, open
		}
	}
	if open >= 0 {
		if last < 0 {
			return nil
		}
		lots[last] = append(lots[last], lots[open]...)
		lots = slices.Delete(lots, open, open+1)
	}
	return lots
}

// Uncommon is how many values differ from the commonest one. Added up over hospitals that have FewestPatients each, it is from 1 to
// FewestPatients−1 whenever so few values differ from the commonest of all.
func Uncommon(values []float64) int {
	times, most := map[float64]int{}, 0
	for _, x := range values {
		times[x]++
		most = max(most, times[x])
	}
	return len(values) - most
}

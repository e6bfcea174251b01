package table

import (
	"math"
	"slices"
)

// draftOutcome makes a category of a drafted number that a network predicts, if it has two whole values such as 0.0 and 1.0, or if the
// question asks for classes. As a number it would be fitted by squared error, and factor(y) would get a class for every value of the
// widened range.
func (d *drafter) draftOutcome(v *Variable, o Outcome, opened []*loader) {
	limit := 2
	if o.IsFactor {
		limit = maxDraftedLevels
	}
	patientsOf := distinctValues(v, opened, limit)

	// A draft that goes to other hospitals names only the values that enough patients share.
	codes := slices.DeleteFunc(sortedKeys(patientsOf), func(x float64) bool { return !d.unattended && !patientsOf[x].enough() })
	if len(codes) < 2 || !o.IsFactor && v.Step != 1 {
		return
	}

	// Another question needs the number. Without the margins of its range, 0 and 1 are still an event to a network.
	if o.IsShared {
		if len(codes) == len(patientsOf) {
			v.Range = [2]float64{codes[0], codes[len(codes)-1]}
		}
		return
	}

	makeCategory(v, codes, opened)
}

// makeCategory turns a drafted number into a category with some of its values as levels.
func makeCategory(v *Variable, codes []float64, opened []*loader) {
	v.Range = [2]float64{}
	v.Step = 0
	for _, code := range codes {
		v.Levels = append(v.Levels, plainNumber(code))
	}

	// The cells have been read as numbers already.
	for _, l := range opened {
		in := l.byName[v.Name].plain
		in.kind = categories
		for row, x := range in.values {
			if level := slices.Index(codes, x); level >= 0 {
				in.values[row] = float64(level)
			} else if !math.IsNaN(x) {
				in.values[row] = in.read(l.lines[row], []byte(plainNumber(x))) // which reports it as no level
			}
		}
	}
}

// distinctValues returns the patients who have each value of a variable. It returns nil if there are more values than limit, or if a
// table computes the variable.
func distinctValues(v *Variable, opened []*loader, limit int) map[float64]*sharers {
	patientsOf := map[float64]*sharers{}
	for i, l := range opened {
		in := l.byName[v.Name].plain
		if in == nil {
			return nil
		}

		for row, x := range in.values {
			if math.IsNaN(x) {
				continue
			}
			if patientsOf[x] == nil {
				patientsOf[x] = &sharers{}
			}
			if len(patientsOf) > limit {
				return nil
			}
			patientsOf[x].add(l.sheet.patients.patientAt(l.lines[row]) + uint64(i)<<40) // the offset keeps the tables' patients apart
		}
	}
	return patientsOf
}

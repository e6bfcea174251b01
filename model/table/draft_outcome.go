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

// dropStrayClasses gives the outcome of an exact training the classes that a private draft would, and reports whether that has changed
// it. Only a class that is merely too rare for a private draft stays.
func (d *drafter) dropStrayClasses(v *Variable, tables []*Table) bool {
	if flag := d.flagAmongStrays(v, tables); flag != nil {
		v.Levels, v.Range, v.Step = flag, [2]float64{}, 0
		return true
	}
	isListed := slices.ContainsFunc(d.mappings[0].Categories, func(name string) bool { return d.isCalled(v, name) })
	if len(v.Levels) <= 2 || isListed {
		return false
	}
	classes := classesOf(v, tables)
	if len(classes) < 2 {
		return false
	}

	smallest := math.MaxInt
	for _, class := range classes {
		smallest = min(smallest, rowsAt(v, tables, class))
	}
	before := len(v.Levels)
	v.Levels = slices.DeleteFunc(slices.Clone(v.Levels), func(level string) bool {
		return !slices.Contains(classes, level) && (saysUnknown(level) || AreStray(rowsAt(v, tables, level), smallest))
	})
	if len(v.Levels) == before {
		return false
	}

	delete(d.kept, v.Name)
	delete(d.questions, v.Name)
	d.askLevels(v)
	return true
}

func rowsAt(v *Variable, tables []*Table, level string) int {
	return countRows(v, tables, func(x float64) bool { return x == float64(slices.Index(v.Levels, level)) })
}

// flagAmongStrays returns the two levels of a numeric outcome that is 0/1 or 1/2 but for a few stray cells or a code such as 9, and
// otherwise nil. A count would go on with the next number.
func (d *drafter) flagAmongStrays(v *Variable, tables []*Table) []string {
	isPredicted := func(o Outcome) bool { return !o.IsShared && d.isCalled(v, o.Name) }
	if v.Levels != nil || !slices.ContainsFunc(d.options.Outcomes, isPredicted) {
		return nil
	}

	rowsOf := func(value float64) int { return countRows(v, tables, func(x float64) bool { return x == value }) }
	all := countRows(v, tables, func(x float64) bool { return !math.IsNaN(x) })
	codes := countRows(v, tables, func(x float64) bool { return x == 9 || slices.Contains(MissingCodes, x) })
	for _, first := range []float64{0, 1} {
		strays := all - codes - rowsOf(first) - rowsOf(first+1)
		isFew := strays < minPrivateSharers && isStrayShare(rowsOf(first+2), all)
		if isFew && min(rowsOf(first), rowsOf(first+1)) > max(strays, minSharers-1) {
			return []string{plainNumber(first), plainNumber(first + 1)}
		}
	}
	return nil
}

// isStrayShare reports whether some rows beside a flag's two levels are under 1 % of all.
func isStrayShare(rows, all int) bool { return 100*rows < all }

func countRows(v *Variable, tables []*Table, counts func(x float64) bool) (rows int) {
	for _, t := range tables {
		rows += CountValues(t.Columns[v.Name], counts)
	}
	return rows
}

// classesOf returns the levels of an outcome that are no stray cells. A rare event is still the second class. A third needs as many
// patients as any level does. Beside yes and no it also needs 1 % of the rows, since a large table has that many typing mistakes, and must
// not stand for an unknown outcome.
func classesOf(v *Variable, tables []*Table) []string {
	rowsOf := func(level string) int { return rowsAt(v, tables, level) }
	classes := commonLevels(v, tables, minSharers, maxCodes)
	if len(classes) <= 2 {
		return classes
	}

	// Yes and no are kept even if more outcomes are unknown than there are events.
	kept := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return !areSynonyms(class, "yes") && !areSynonyms(class, "no") })
	isFlag := len(kept) == 2 && !areSynonyms(kept[0], kept[1])
	if !isFlag {
		kept = slices.SortedStableFunc(slices.Values(classes), func(a, b string) int { return rowsOf(b) - rowsOf(a) })[:2]
	}
	common := commonLevels(v, tables, minPrivateSharers, maxCodes)
	all := countRows(v, tables, func(x float64) bool { return !math.IsNaN(x) })

	return slices.DeleteFunc(classes, func(class string) bool {
		isStray := !slices.Contains(common, class) || isFlag && (saysUnknown(class) || isStrayShare(rowsOf(class), all))
		return isStray && !slices.Contains(kept, class)
	})
}

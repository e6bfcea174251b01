package outcome

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/model/analysis/result"
	"consilium/model/formula"
	"consilium/model/table"
)

// maxCodes is the number of distinct whole values up to which an outcome may well be classes.
const maxCodes = 10

// Warnings returns sentences on networks that fit a few whole values as a quantity, or that get a class which none of the tables'
// patients has. The tables share one dictionary. drafted says that it is drafted anew for each question, and so cannot be edited.
func Warnings(outcomes []table.Outcome, tables []*table.Table, drafted bool) (sentences []string) {
	for _, o := range outcomes {
		v := tables[0].Dictionary.Find(o.Name)
		if v == nil || v.Levels != nil || isBinary(v) {
			continue
		}
		counts := countCodes(v.Name, tables)
		if len(counts) < 2 {
			continue
		}

		name := formula.Expr{Kind: formula.Name, Text: v.Name}.String()
		listed := fmt.Sprintf("factor(%s, levels = c(%s))", name, listCodes(counts))
		if o.IsFactor {
			if v.Step > 0 && (v.Range[1]-v.Range[0])/v.Step >= float64(len(counts)) {
				sentences = append(sentences,
					fmt.Sprintf("With factor(%s), each value in the range becomes a class, but only %d occur here.", name, len(counts)),
					fmt.Sprintf("List the classes, as in %s.", listed))
			}
			continue
		}

		sentences = append(sentences,
			fmt.Sprintf("The model fits %s as a number, although it has only %d whole values here.", name, len(counts)))
		if drafted {
			sentences = append(sentences, fmt.Sprintf("If these are classes, write factor(%s) as the outcome, also in --outcome.", name))
			continue
		}
		sentences = append(sentences, "If these are classes, give it levels instead of a range in the dictionary.")
		if v.Step == 1 && v.Range[1]-v.Range[0] <= 2*maxCodes { // factor refuses a number with many possible values
			sentences = append(sentences, fmt.Sprintf("Or write %s as the outcome.", listed))
		}
	}
	return sentences
}

// isBinary reports whether a number can only be 0 or 1. Questions take it as an event.
func isBinary(v *table.Variable) bool { return v.Range == [2]float64{0, 1} && v.Step == 1 }

// countCodes counts the rows with each value of a variable. It returns nil unless the values are few, whole and mostly repeated.
func countCodes(variable string, tables []*table.Table) map[float64]int {
	counts := map[float64]int{}
	rows := 0
	for _, t := range tables {
		for _, x := range t.Columns[variable] {
			if math.IsNaN(x) {
				continue
			}

			rows++
			counts[x]++
			if x != math.Trunc(x) || len(counts) > maxCodes {
				return nil
			}
		}
	}

	if rows < result.MinCount*len(counts) {
		return nil
	}
	return counts
}

// listCodes lists the values in order, unless one is so rare that it could describe a patient.
func listCodes(counts map[float64]int) string {
	var codes []string
	for _, x := range slices.Sorted(maps.Keys(counts)) {
		if counts[x] < result.MinCount {
			return "…"
		}
		codes = append(codes, strconv.FormatFloat(x, 'f', -1, 64))
	}
	return strings.Join(codes, ", ")
}

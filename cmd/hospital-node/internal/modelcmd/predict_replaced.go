package modelcmd

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/outofrange"
	"consilium/model/table"
)

// This file scores the rows whose inputs a tolerant network replaces, and marks them.

// readTolerantly reads the file again, as the network's training has read its tables.
func (p *newPatients) readTolerantly(data []byte, m table.Mapping, model *fitted.Model) (err error) {
	population, _ := formula.Parse(model.Population) // without one, it has no names
	m.Options.Clip = p.unclipped != nil
	m.Options.Tolerance = &table.Tolerance{Selecting: population.Names(), Predicts: true}
	if p.Table, p.report, p.layout, err = table.ReadWithLayout(data, &m, model.Dictionary); err != nil {
		return err
	}

	p.replaced = map[string][]bool{}
	for _, v := range p.inputs {
		marks := make([]bool, p.Rows)
		for row, fate := range p.Replaced[v.Name] {
			marks[row] = fate != table.Valid
		}
		for row, x := range p.Columns[v.Name] {
			if v.Levels != nil && !math.IsNaN(x) && slices.Contains(model.Network.Joined[v.Name], v.Levels[int(x)]) {
				marks[row] = true
			}
		}
		p.replaced[v.Name] = marks
	}
	p.markFarValues(model)
	p.markUntoldLevels(model)
	return nil
}

// farCutoffs is the multiple of a private network's cutoff beyond which a value is marked. Many sound values of a skewed input lie just
// beyond the cutoff itself.
const farCutoffs = 2

// markFarValues marks the numbers that a private network cuts off by far. Its dictionary has no ranges that would catch them. The models
// of earlier revisions get no such marks, and only list such inputs in unmarkedFar.
func (p *newPatients) markFarValues(model *fitted.Model) {
	call, _ := nnetcall.Read(model.Question)
	revision, _ := strconv.Atoi(call.Option("revision")) // 0 without the option

	n := model.Network
	for _, c := range n.Columns {
		name := c.Factors[0].Variable
		if n.Cutoff == 0 || c.Factors[0] != (fitted.Factor{Variable: name}) {
			continue
		}

		rows := 0
		for row, x := range p.Columns[name] {
			if math.Abs(x-c.Mean) > farCutoffs*n.Cutoff*c.SD {
				p.replaced[name][row] = p.replaced[name][row] || revision >= 3
				rows++
			}
		}
		if rows > 0 && revision < 3 {
			p.unmarkedFar = append(p.unmarkedFar, fmt.Sprintf("%s in %s", name, words.Count(rows, "row")))
		}
	}
}

// describeUnmarkedFar warns of the far values that markFarValues has not marked, or returns "".
func (p *newPatients) describeUnmarkedFar() string {
	if p.unmarkedFar == nil {
		return ""
	}
	return fmt.Sprintf("Some values lie far beyond those that the model has learned: %s. It cuts them off, and the column replaced does not "+
		"show that. Check them for codes such as 999, and for another unit or decimal mark.", words.And(p.unmarkedFar))
}

// isReplaced reports whether a row of a tolerant network has a replaced value or a joined level.
func (p *newPatients) isReplaced(row int) bool {
	return slices.ContainsFunc(p.inputs, func(v table.Variable) bool { return p.replaced[v.Name][row] })
}

// describeReplaced counts the predictions of such rows, in all and for each input. It returns "" if there are none.
func (p *newPatients) describeReplaced(predictions []float64) string {
	countMarks := func(c table.NewColumn) int {
		return table.CountValues(c.Values, func(x float64) bool { return x == 1 })
	}
	if p.replaced == nil {
		return ""
	}

	var counts []string
	for _, v := range p.inputs {
		if rows := countMarks(markPredictions(v.Name, predictions, func(row int) bool { return p.replaced[v.Name][row] })); rows > 0 {
			counts = append(counts, fmt.Sprintf("%s in %s", v.Name, words.Thousands(rows)))
		}
	}
	if counts == nil {
		return ""
	}

	marked := countMarks(markPredictions("replaced", predictions, p.isReplaced))
	text := fmt.Sprintf("The column replaced marks %s of %s with a value that the model has not learned: %s. The true outcome may be "+
		"more extreme than predicted.", words.Thousands(marked), words.Count(p.Rows, "row"), words.And(counts))

	var suspects, rare []string
	for _, s := range outofrange.Suspects(p.Table, nil) {
		if s.MayBeRare {
			rare = append(rare, s.Variable)
		} else {
			suspects = append(suspects, s.Variable)
		}
	}
	if rare != nil {
		text += fmt.Sprintf(" %s Check whether the file has other words for those of %s.", outofrange.RareLevels, words.And(rare))
	}
	if suspects != nil {
		text += fmt.Sprintf(" Check whether the file has another unit, language or column for %s.", words.And(suspects))
	}
	for _, v := range p.inputs {
		if slices.Contains(p.Replaced[v.Name], table.Miscoded) {
			text += fmt.Sprintf(" The file seems to code %s otherwise than %s, which would make the unmarked predictions wrong, too.",
				v.Name, words.And(v.Levels))
		}
	}
	return text
}

// describeLargerUnits names a tolerant network's inputs that seem to have a larger unit, or returns "". A drafted range often reaches
// down to zero, so none of their values is replaced.
func (p *newPatients) describeLargerUnits() string {
	var names []string
	for _, v := range p.inputs {
		if p.replaced != nil && outofrange.IsAtBottom(p.Table, v.Name) {
			names = append(names, v.Name)
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("All values of %s lie at the very bottom of the model's range. Check whether the file has another unit.", words.And(names))
}

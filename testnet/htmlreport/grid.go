package htmlreport

import (
	"fmt"
	"slices"
)

// grid shows which hospitals were missing when. It has a row for each hospital, and a column for each round. Consecutive rounds
// without any event share a column.
type grid struct {
	Head   []string
	Rows   []gridRow
	Foot   []string // how long each took
	Legend []cell
}

type gridRow struct {
	Name  string
	Cells []cell
}

// cell is one hospital in one round.
type cell struct{ Class, Sign, Means string }

// cellIn is the cell of a hospital that was there all the time.
var cellIn = cell{"in", "✓", "its numbers count"}

// grid builds the run's grid, or returns nil if no round has ended. If the last fault came after the last finished round, its round is
// added, so that the grid shows where the run stopped.
func (r *Run) grid() *grid {
	rounds := slices.Clone(r.Rounds)
	if all := r.incidents(); len(all) > 0 && len(rounds) > 0 && all[len(all)-1].Round > rounds[len(rounds)-1].Round {
		rounds = append(rounds, Round{Round: all[len(all)-1].Round}) // it had no result
	}
	if len(rounds) == 0 {
		return nil
	}

	g := &grid{}
	for _, name := range r.Hospitals {
		g.Rows = append(g.Rows, gridRow{Name: name})
	}

	for i := 0; i < len(rounds); {
		// The column covers rounds[i:after]. Quiet rounds are merged only if there are at least three in a row.
		after := i + 1
		for after < len(rounds) && r.quiet(rounds[i]) && r.quiet(rounds[after]) {
			after++
		}

		if after-i < 3 {
			after = i + 1
		}

		head := fmt.Sprint(rounds[i].Round)
		seconds := 0.0
		if after-i > 1 {
			head += fmt.Sprintf("–%d", rounds[after-1].Round)
		}

		for _, round := range rounds[i:after] {
			seconds += round.Seconds
		}

		g.Head = append(g.Head, head)
		g.Foot = append(g.Foot, fmt.Sprintf("%.1f", seconds))
		for j, name := range r.Hospitals {
			c := r.cell(rounds[i], name)
			g.Rows[j].Cells = append(g.Rows[j].Cells, c)
			if !slices.Contains(g.Legend, c) {
				g.Legend = append(g.Legend, c)
			}
		}

		i = after
	}
	return g
}

// quiet reports whether all hospitals were there in a round, and nothing happened.
func (r *Run) quiet(round Round) bool {
	return !slices.ContainsFunc(r.Hospitals, func(name string) bool { return r.cell(round, name) != cellIn })
}

// cell describes a hospital in a round. It depends on whether the round has a total, whether the hospital counts in it, and whether
// the hospital dropped out or had another fault (odd).
func (r *Run) cell(round Round, name string) cell {
	counts := slices.Contains(round.Included, name)
	none := len(round.Included) == 0 || round.Unopened != ""
	var dropped, odd bool
	for _, i := range r.incidents() {
		if i.Round == round.Round && slices.Contains(i.Names, name) {
			dropped = dropped || i.away()
			odd = odd || !i.away()
		}
	}

	switch {
	case none && dropped:
		return cell{"fell", "✕", "dropped out; this round produced no total"}
	case none && odd:
		return cell{"fell", "!", "lied or had a faulty connection; this round produced no total"}
	case none:
		return cell{"out", "…", "this round produced no total"}
	case counts && dropped:
		return cell{"in", "✕", "dropped out when its numbers were already with the others; they count"}
	case counts && odd:
		return cell{"in", "!", "lied or had a faulty connection; its numbers count"}
	case counts:
		return cellIn
	case r.OnShares:
		return cell{"in", "–", "away; what it had shared before counts"}
	case dropped:
		return cell{"fell", "✕", "dropped out; the total is that of the others"}
	case odd:
		return cell{"fell", "!", "lied or had a faulty connection; the total is that of the others"}
	}
	return cell{"out", "–", "not in this total: away, not yet back, or left out after a lie"}
}

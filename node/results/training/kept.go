package training

import (
	"errors"
	"slices"

	"consilium/model/curve"
)

// LacksOwnFigures reports whether a finished training keeps two models, and this hospital has not evaluated both.
func (s Source) LacksOwnFigures(state []byte) (bool, error) {
	reports, err := s.Reports(Snapshot{State: state, Finished: true})
	return slices.ContainsFunc(reports, func(r curve.Report) bool {
		lacks := func(round int) bool { return len(r.Own) == 0 || curve.At(r.Own[0].Points, round).Tested == 0 }
		return r.Other != nil && (lacks(r.Chosen) || lacks(r.Other.Round))
	}), err
}

// AddOwnFigures adds points to this hospital's own curves, by the number of their question. No Tracker may be running.
func (s Source) AddOwnFigures(points map[int][]curve.Point) (err error) {
	for question, all := range points {
		for _, p := range all {
			if p.Tested > 0 {
				err = errors.Join(err, appendEntry(s.dir(), entry{Hospital: s.Roster.Name(s.Self), Question: question, Point: &p}))
			}
		}
	}
	return err
}

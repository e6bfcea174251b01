package memory

import (
	"slices"
	"strings"

	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/store"
)

// This file compares networks that code an input differently: see analysis.CodedCondition.

// question has the groups of one question.
type question []store.Used

// byQuestion divides groups into their questions, and keeps the order.
func byQuestion(groups []store.Used) (questions []question) {
	index := map[questionID]int{}
	for _, u := range groups {
		id := questionID{u.Hash, u.Question}
		if _, known := index[id]; !known {
			index[id] = len(questions)
			questions = append(questions, nil)
		}
		questions[index[id]] = append(questions[index[id]], u)
	}
	return questions
}

// patients returns the bitmap of a condition, or nil if the question has none.
func (q question) patients(condition string) []byte {
	for _, u := range q {
		if strings.EqualFold(u.Condition, condition) {
			return u.Patients
		}
	}
	return nil
}

// described returns the text of a variable's condition that cut recognises, or "" if the question has none.
func (q question) described(variable string, cut func(condition string) (variable, text string, found bool)) string {
	for _, u := range q {
		if name, text, found := cut(u.Condition); found && strings.EqualFold(name, variable) {
			return text
		}
	}
	return ""
}

// exposes returns the variable of one of the question's conditions, and reports whether that is a small group which another network
// may read differently.
func (q question) exposes(condition string, other question) (variable string, isExposed bool) {
	if name, found := analysis.CutExposed(condition); found {
		isInput := other.patients(table.RecordedCondition(name)) != nil
		return name, isInput && q.described(name, analysis.CutCoded) != other.described(name, analysis.CutCoded)
	}
	if name, found := analysis.CutRare(condition); found {
		levels := other.described(name, analysis.CutListed)
		return name, levels != "" && levels != q.described(name, analysis.CutListed)
	}
	return "", false
}

// compareCodings returns the pairs in which a question of the new study may read a few patients differently than an earlier one. The
// groups of the new study have no hash.
func (m *Memory) compareCodings(groups []store.Used) (found []Near) {
	questions := byQuestion(groups)
	for i, now := range questions {
		if now[0].Hash != "" {
			continue
		}

		for _, before := range slices.Backward(questions[:i]) {
			variable, patients := m.findExposed(now, before)
			if patients == 0 {
				variable, patients = m.findExposed(before, now)
			}
			if patients > 0 {
				found = append(found, Near{
					Now:    Group{Study: now[0].Study, Question: now[0].Question, Condition: analysis.ExposedCondition(variable)},
					Study:  before[0].Study,
					Before: before[0].Question,
					More:   patients,
					stored: before[0].Hash != "",
				})
			}
		}
	}
	return found
}

// findExposed returns the variable and the size of the smallest exposed group of q that another network has under another coding.
func (m *Memory) findExposed(q, other question) (variable string, patients int) {
	for _, u := range q {
		name, isExposed := q.exposes(u.Condition, other)
		if !isExposed {
			continue
		}

		_, shared := m.countDifferingPatients(nil, intersect(u.Patients, other.patients("")))
		if shared > 0 && (patients == 0 || shared < patients) {
			variable, patients = name, shared
		}
	}
	return variable, patients
}

func intersect(a, b []byte) []byte {
	both := make([]byte, min(len(a), len(b)))
	for i := range both {
		both[i] = a[i] & b[i]
	}
	return both
}

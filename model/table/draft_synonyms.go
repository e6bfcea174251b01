package table

import (
	"cmp"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// This file lets a draft list one level for the words of a flag that mean the same, such as F and W.

// recodeSynonyms recodes the synonyms in a variable's columns as one word, and reports whether there were any. Only the private
// method reads synonyms by itself. For any other, a person decides about those within one table, or at a node.
func (d *drafter) recodeSynonyms(c *candidate, name string, profiles []*profile) bool {
	isPrivate := d.isPrivateInput(c)
	if !isPrivate && len(profiles) < 2 || slices.ContainsFunc(profiles, func(p *profile) bool { return p.declared || p.cluster }) {
		return false
	}

	var readings []string
	for _, synonyms := range groupSynonyms(profiles) {
		isBeside := func(p *profile) bool { return len(p.wordsAmong(synonyms)) > 1 }
		if !isPrivate && slices.ContainsFunc(profiles, isBeside) {
			continue
		}

		for i, m := range d.mappings {
			for _, text := range synonyms[1:] {
				if _, has := c.in[i].texts[text]; has && !strings.EqualFold(text, synonyms[0]) && m.Recode[name][text] == nil {
					m.addRecoding(name, text, synonyms[0])
					readings = words.Add(readings, tomlText(text)+" as "+tomlText(synonyms[0]))
				}
			}
		}
	}

	if readings != nil {
		d.notes[name] = "is read with " + words.And(readings)
	}
	return readings != nil
}

// groupSynonyms returns the texts for each of a flag's two meanings, or nil if the columns hold anything else: W is also white and west.
// A group begins with the commonest text of the first table that has any, as the proposer's draft would.
func groupSynonyms(profiles []*profile) [][]string {
	var texts []string
	for _, p := range profiles {
		if len(p.count) > maxDraftedLevels {
			return nil
		}
		own := slices.DeleteFunc(sortedKeys(p.texts), func(text string) bool { return meansNeither(text) || slices.Contains(texts, text) })
		slices.SortStableFunc(own, func(a, b string) int { return cmp.Compare(p.rowsWith(b), p.rowsWith(a)) })
		texts = append(texts, own...)
	}

	for _, meanings := range flagMeanings {
		groups := make([][]string, len(meanings))
		for i, meaning := range meanings {
			groups[i] = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return !areSynonyms(text, meaning) })
		}
		if len(groups[0])+len(groups[1]) == len(texts) && !isTestedOrNot(profiles) {
			return slices.DeleteFunc(groups, func(group []string) bool { return len(group) < 2 })
		}
	}
	return nil
}

// meansNeither reports whether a text may stand beside the two levels of a flag.
func meansNeither(text string) bool {
	return saysUnknown(text) || meansMissing(text) || areSynonyms(text, "other")
}

// saysUnknown reports whether a text beside yes and no says that the answer is unknown.
func saysUnknown(text string) bool {
	return isMissingWord([]byte(text)) || slices.Contains([]string{"u", "unk", "9"}, strings.ToLower(text))
}

// isTestedOrNot reports whether a table has both "no" and "negative", of which the first may say that there was no test.
func isTestedOrNot(profiles []*profile) bool {
	return slices.ContainsFunc(profiles, func(p *profile) bool {
		return p.wordsAmong([]string{"no", "nein"}) != nil && p.wordsAmong([]string{"neg", "negativ", "negative"}) != nil
	})
}

// wordsAmong returns those of some words that a column has in any letter case, once each and in lower case.
func (p *profile) wordsAmong(list []string) (found []string) {
	for text := range p.texts {
		isText := func(word string) bool { return strings.EqualFold(word, text) }
		if slices.ContainsFunc(list, isText) && !slices.ContainsFunc(found, isText) {
			found = append(found, strings.ToLower(text))
		}
	}
	return found
}

func (m *Mapping) addRecoding(variable, from, to string) {
	if m.Recode[variable] == nil {
		m.Recode[variable] = map[string]any{}
	}
	m.Recode[variable][from] = to
}

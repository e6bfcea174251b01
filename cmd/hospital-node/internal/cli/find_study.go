package cli

import (
	"context"
	"slices"

	"consilium/node/service"
	"consilium/node/study/catalogue"
)

// A command resolves the word that names its study once, here, and goes on with the hash.

// WarnOfNamesakes says which study a word was taken for if other commands would take it for another, even with --quiet.
func (a *App) WarnOfNamesakes(namesakes []catalogue.Namesake) {
	if len(namesakes) > 0 {
		a.Screen().Note(catalogue.Warning(namesakes))
		a.namesakes = append(a.namesakes, namesakes...)
	}
}

// TakeNamesakes warns of the namesakes in a node's answer, and moves them to the command's document.
func (a *App) TakeNamesakes(l *service.Listed) {
	a.WarnOfNamesakes(l.Namesakes)
	l.Namesakes = nil
}

// FindCurrent returns the hash of the study that a word means in mode [catalogue.Current].
func (a *App) FindCurrent(ctx context.Context, home, word string) (hash string, err error) {
	l, err := service.NewClient(home).Look(ctx, word)
	if err != nil {
		return "", err
	}
	a.TakeNamesakes(l)
	return l.Hash, nil
}

// FindAnswered returns the study of a node's list that a word means in mode [catalogue.Answered].
func (a *App) FindAnswered(home string, all []service.Listed, word string) (*service.Listed, error) {
	var entries []*catalogue.Entry
	for _, l := range all {
		entries = append(entries, &catalogue.Entry{Hash: l.Hash, Name: l.Name, Proposed: l.Proposed, State: l.State})
	}

	m, err := catalogue.New(home, entries...).Find(word, catalogue.Answered)
	if err != nil {
		return nil, &service.NotFoundError{Why: err.Error()}
	}
	a.WarnOfNamesakes(m.Namesakes)
	return &all[slices.Index(entries, m.Entry)], nil
}

// FindRecorded returns the name of the studies in the record that a word means, and the hash if it means only one of them.
func FindRecorded(c *catalogue.Catalogue, word string) (name, hash string) {
	h, _ := c.FindRecorded(word) // the caller reports a damaged record, and an unknown name
	if h == nil || h.Name == word {
		return word, ""
	}
	return h.Name, h.Hash
}

package stopped

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/results/training"
	"consilium/node/roster"
	"consilium/protocol"
)

// ledgerFile is in the study's folder.
const ledgerFile = "stopped.json"

// Unconfirmed is the caution of a hospital that does not know how far the others have come.
const Unconfirmed = "The other hospitals may have a later model. Not all of them have confirmed that this round was the last."

// ledger is what a hospital remembers about the end of a stopped training.
type ledger struct {
	Why string `json:"why"` // it was stopped
	// Pinned marks results of a release up to 0.7.0. They had no caution, and people may have relied on them since, so their model is
	// never replaced.
	Pinned bool `json:"pinned,omitempty"`

	// Final marks a model that every other hospital has confirmed. It is never replaced, whatever one of them claims afterwards.
	Final bool `json:"final,omitempty"`
	// Adoptions counts the states that have been fetched.
	Adoptions int `json:"adoptions,omitempty"`

	Own    *ownState                `json:"own,omitempty"` // nil until the state has been read
	Claims map[protocol.Party]claim `json:"claims,omitempty"`

	Caution  string `json:"caution,omitempty"`  // that the results have
	Outdated bool   `json:"outdated,omitempty"` // the state may be later than the model in the results
}

// ownState describes this hospital's state, so that a start of the node need not read every model.
type ownState struct {
	position
	Digest protocol.Hash    `json:"digest"`           // unsalted, so it must not leave the hospital
	Absent []protocol.Party `json:"absent,omitempty"` // from the last sum
}

// Begin is called before the results of a stopped training are first written, and returns the caution that they must have. dir is the
// study's folder.
func Begin(dir, why string) (caution string, err error) {
	if l, found := readLedger(dir); found {
		return l.Caution, nil
	}
	return Unconfirmed, ledger{Why: why, Caution: Unconfirmed}.save(dir)
}

// readLedger takes a damaged file for a missing one, since the claims can be asked for again.
func readLedger(dir string) (l ledger, found bool) {
	if text, err := os.ReadFile(filepath.Join(dir, ledgerFile)); err != nil || json.Unmarshal(text, &l) != nil {
		return ledger{}, false
	}
	return l, true
}

func (l ledger) save(dir string) error {
	text, err := json.Marshal(l)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, ledgerFile), text, 0o600)
}

// claimants returns the hospitals with a claim for which f is true.
func (l ledger) claimants(f func(claim) bool) (set protocol.Set) {
	for party, c := range l.Claims {
		if f(c) {
			set.Add(party)
		}
	}
	return set
}

func (l ledger) heard() protocol.Set { return l.claimants(func(claim) bool { return true }) }

// isFinal reports whether the model is final, or has become so: all other hospitals that took part have been heard, and none is in a
// later round. This waits even for those that were absent from the last sum, because it cannot be taken back.
func (l ledger) isFinal(others protocol.Set) bool {
	// A model is never trained alone, so a hospital that knows of no other lacks their notices.
	if l.Final || l.Own == nil || l.Own.Trained == 0 || others.Len() == 0 {
		return l.Final
	}
	return others.Within(l.confirmers())
}

// confirmers returns the hospitals that have claimed no later round than this one's.
func (l ledger) confirmers() protocol.Set {
	return l.claimants(func(c claim) bool { return c.Round <= l.Own.Round })
}

// dueCaution returns what the results should say about the models of the other hospitals that took part. One that was absent from
// the last sum cannot honestly have a later model, since the hospitals in that sum are a quorum. But it keeps the model from being final.
func (l ledger) dueCaution(v View, source training.Source) string {
	others, members, latest := v.Others, source.Roster, 0
	for _, c := range l.Claims {
		latest = max(latest, c.Trained)
	}

	awaited := others.Minus(l.confirmers())
	switch unheard := others.Minus(l.heard()).Minus(protocol.NewSet(l.Own.Absent...)); {
	case latest > l.Own.Trained && l.Final:
		return fmt.Sprintf("All hospitals had confirmed that this round was the last. One now reports a later model, of round %d, "+
			"which this hospital does not fetch.", latest)
	case latest > l.Own.Trained:
		return fmt.Sprintf("This hospital missed the end of the training. Another hospital reports a later model, of round %d.", latest)
	case l.Pinned || l.Final || awaited.Len() == 0:
		return ""
	case unheard.Len() > 0 && !v.Readers.Has(source.Self): // it has withdrawn, and the others may go on to the end without a word
		return Unconfirmed
	case unheard.Len() > 0:
		return Unconfirmed + " " + describeAwaited(awaited, members)
	}
	return describeAwaited(awaited, members)
}

// describeAwaited says whose confirmation the model lacks.
func describeAwaited(awaited protocol.Set, members *roster.Roster) string {
	names := words.Names(members.Names(awaited.Parties()))
	return fmt.Sprintf("This model is not final, and a later one could still replace it. %s %s yet to confirm it.", words.And(names),
		words.Plural(len(names), "has", "have"))
}

package live

import (
	"encoding/json"
	"errors"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/rig"
	"consilium/testnet/standing"
)

// savedFile, in a testnet's folder, lets its page continue when the testnet is resumed.
const savedFile = "page.json"

// saved is what the nodes do not report again after a restart.
type saved struct {
	Hold      standing.Hold
	Study     rig.Study
	Rounds    []savedRound
	LastSum   protocol.Set
	Announced string
	Log       []entry
}

type savedRound struct {
	Number                  uint64
	Start                   rig.RoundStart
	Title, Gives            string
	Trains, Repeats         int
	Posts                   map[protocol.Party][]rig.Post
	Agreed, Holders, Struck protocol.Set
	Report                  *rounds.RoundReport
}

// save writes the state, and where the nodes are held.
func (s *state) save(file string, hold standing.Hold) error {
	s.mu.Lock()
	all := saved{Hold: hold, Study: s.study, LastSum: s.lastSum, Announced: s.announced, Log: slices.Clone(s.log)}
	for _, r := range s.rounds {
		kept := savedRound{
			Number: r.number, Start: r.RoundStart, Title: r.title, Gives: r.gives, Trains: r.trains, Repeats: r.repeats,
			Posts: map[protocol.Party][]rig.Post{}, Agreed: r.agreed, Holders: r.holders, Struck: r.struck,
		}
		if r.report != nil { // without the sum, which can be large
			kept.Report = &rounds.RoundReport{Step: r.report.Step, Unopened: r.report.Unopened}
		}
		for from, posts := range r.posts {
			for _, p := range posts {
				kept.Posts[from] = append(kept.Posts[from], p.Post)
			}
		}
		all.Rounds = append(all.Rounds, kept)
	}
	s.mu.Unlock()

	data, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return durable.WriteFile(file, data, 0o600)
}

// restore fills a new state from what save has written, if anything. A damaged file costs only the page's past, which the log then says.
func (s *state) restore(file string) standing.Hold {
	data, err := durable.ReadFile(file)
	if data == nil && err == nil {
		return standing.Hold{}
	}
	var all saved
	if err := errors.Join(err, json.Unmarshal(data, &all)); err != nil {
		s.note(warning, "The earlier events and rounds cannot be read from %s: %v.", file, err)
		return standing.Hold{}
	}

	s.study, s.lastSum, s.announced, s.log = all.Study, all.LastSum, all.Announced, all.Log
	for _, kept := range all.Rounds {
		r := &round{
			number: kept.Number, RoundStart: kept.Start, title: kept.Title, gives: kept.Gives, trains: kept.Trains, repeats: kept.Repeats,
			posts: map[protocol.Party][]*post{}, agreed: kept.Agreed, holders: kept.Holders, struck: kept.Struck, report: kept.Report,
		}
		for _, h := range s.hospitals {
			for _, p := range kept.Posts[h.party] {
				s.addPost(r, h.party, p)
			}
		}
		r.isRestored = true
		s.rounds = append(s.rounds, r)
		s.trained = max(s.trained, r.trains)
	}

	s.note(plain, "The testnet was resumed. That has ended all faults, and withdrawn the armed ones.")
	return all.Hold
}

package testnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/node/tables"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/scheme"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
	"consilium/testnet/rig"
)

// forecast returns what real nodes would make of the networks. Unless the command knows better, they read the tables as the demo has.
func (ask AskOptions) forecast() *rehearsal.Forecast {
	return cmp.Or(ask.demo.Forecast, &rehearsal.Forecast{Questions: ask.Questions, Tables: ask.Tables})
}

// checkAsHospitals checks a study as real hospitals with these tables would, and returns all their reasons to refuse it, such as their
// disclosure rules. `demo --study` calls it before it rehearses the study. The check needs homes and a signed roster, which are made in a
// temporary folder; no node starts. Members beyond the tables are helpers.
func checkAsHospitals(ctx context.Context, s *study.Study, names, files []string, about cohort.Asked) error {
	dir, err := os.MkdirTemp("", "consilium-rehearsal-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	var settings []node.Settings
	for _, name := range names {
		settings = append(settings, node.Settings{Name: name, Listen: []string{rig.Loopback}})
	}

	members, err := rig.MakeHomes(dir, settings)
	if err != nil {
		return err
	}

	r, err := rehearsalRoster(members, s)
	if err != nil {
		return &input.Error{Cause: err}
	}
	s.Quorum = cmp.Or(s.Quorum, study.QuorumForColluders(s, r.Thresholds()))
	if _, err := s.Settle(r.Thresholds()); err != nil {
		return &input.Error{Cause: err}
	}

	var all []error
	for i, m := range members {
		place := job.Place{Home: m.Home, Roster: r, Self: protocol.Party(i + 1), Logger: slog.New(slog.DiscardHandler)}
		table := ""
		if i < len(files) { // behind them are helpers
			table = files[i]
		}
		if err := tables.RememberEncoding(m.Home, about.Encoding); err != nil {
			return &input.Error{Cause: err}
		}
		if answers := about.Answers.For(table); table != "" && answers != nil {
			if err := (tables.Import{File: table}).AddAnswered(ctx, m.Home, answers); err != nil {
				return &input.Error{Cause: err}
			}
			table = "" // the home's current one
		}
		_, err := job.New(ctx, place, s, table)
		for _, reason := range job.Reasons(err) {
			all = append(all, fmt.Errorf("%s: %w", m.Name, reason))
		}
	}

	if all != nil {
		return &input.Error{Cause: fmt.Errorf("hospitals with these tables would refuse %s:\n%w", s.Name, errors.Join(all...))}
	}
	return nil
}

// rehearsalRoster returns a roster with the thresholds that a study assumes, and with a Paillier key if its scheme needs one.
func rehearsalRoster(members []rig.Member, s *study.Study) (*roster.Roster, error) {
	t := rig.Founded(len(members), 0, "")
	if s.Thresholds != nil {
		t.Liars = s.Thresholds.Liars
		t.Dropouts = s.Thresholds.Dropouts
	}
	if s.Scheme != protocol.SchemePaillier {
		return rig.SignedRoster("rehearsal", members, t, nil)
	}

	key, shares, err := rig.DealKey(rig.TestKeyBits, false, paillier.InsecureTestBits, scheme.Holders(t), scheme.HolderThreshold(t))
	if err != nil {
		return nil, err
	}

	for i, share := range shares {
		if err := identity.KeepShare(members[i].Home, share); err != nil {
			return nil, err
		}
	}
	return rig.SignedRoster("rehearsal", members, t, key)
}

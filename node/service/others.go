package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/words"
	"consilium/node/frame"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol"
)

// A hospital that joined later does not know which hospitals were in earlier sums over the others' tables. It asks them before
// it proposes a study that they would reject. It leaves out hospitals that are not connected, or run an earlier version.
const (
	setsProtocol = "/consilium/sets/1"
	setsTimeout  = 5 * time.Second // a person waits
	maxSets      = 256 << 10
)

// asksSets is the question of the proposing hospital.
type asksSets struct {
	FindsData bool `json:"finds_data"` // the study's program does so, and no table is read
}

// serveSets sends a member the sets of earlier first sums.
func (s *Service) serveSets(ctx context.Context, stream network.Stream, party protocol.Party) error {
	if party == 0 {
		return errors.New("not in the roster")
	}
	data, err := frame.Read(stream, maxHello)
	if err != nil {
		return err
	}
	var asked asksSets
	if err := json.Unmarshal(data, &asked); err != nil {
		return err
	}
	sets, err := job.EarlierSets(ctx, s.hospital.Home, asked.FindsData)
	if err != nil {
		return err
	}
	if data, err = json.Marshal(sets); err != nil {
		return err
	}
	return s.write(stream, data)
}

// askSets gets these sets from one hospital.
func (s *Service) askSets(ctx context.Context, party protocol.Party, asked asksSets) (sets []rounds.EarlierSet, err error) {
	err = s.talk(ctx, party, setsProtocol, setsTimeout, func(stream network.Stream) error {
		data, err := json.Marshal(asked)
		if err == nil {
			err = s.write(stream, data)
		}
		if err == nil {
			data, err = frame.Read(stream, maxSets)
		}
		if err != nil {
			return err
		}
		return json.Unmarshal(data, &sets)
	})
	return sets, err
}

// othersAllow refuses a study that connected hospitals would reject, with each of their reasons once.
func (s *Service) othersAllow(ctx context.Context, j *job.Job) error {
	connected := s.hospital.Connected()
	answers := make([][]rounds.EarlierSet, len(connected))
	var all sync.WaitGroup
	for i, party := range connected {
		all.Go(func() {
			var err error
			if answers[i], err = s.askSets(ctx, party, asksSets{j.FindsData()}); err != nil {
				s.hospital.Logger.Debug("ask for earlier sums", "hospital", s.hospital.Name(party), "error", err)
			}
		})
	}
	all.Wait()
	by, reasons := map[string][]string{}, []string{}
	for i, party := range connected {
		err := j.AllowedBy(answers[i])
		if err == nil {
			continue
		}
		if by[err.Error()] == nil {
			reasons = append(reasons, err.Error())
		}
		by[err.Error()] = append(by[err.Error()], words.Name(s.hospital.Name(party)))
	}
	slices.Sort(reasons)
	var errs []error
	for _, reason := range reasons {
		errs = append(errs, fmt.Errorf("%s would reject it: %s", words.And(by[reason]), reason))
	}
	return errors.Join(errs...)
}

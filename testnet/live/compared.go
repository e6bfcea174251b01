package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"consilium/model/curve"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/testnet/comparison"
	"consilium/testnet/reference"
	"consilium/testnet/standing"
)

// This file reads all homes' tables, as no node can, and compares a study's network with each hospital's own.

var errNoNetwork = errors.New("only an nnet is compared with each hospital alone")

// compared is that comparison for one study.
type compared struct {
	hash   string
	folder protocol.Hash    // names the study's folder in each home
	study  comparison.Study // without a network if there is none to compare
	curves *ownCurves       // nil if it has none

	questions int // of the study
}

// readNetwork makes p.compared that of a study, and reports whether that has a network to compare. Without one the page shows the joint
// curve only. The nodes' logs have the reason if a table is at fault.
func (p *poller) readNetwork(ctx context.Context, client *service.Client, hash string, question int) bool {
	if p.compared == nil || p.compared.hash != hash {
		files, err := client.Files(ctx, hash)
		if err != nil {
			return false
		}

		c := &compared{hash: hash}
		if p.readStudy(ctx, c, files, question) == nil {
			c.curves = newOwnCurves(c.study)
		}
		if ctx.Err() != nil { // the next poll tries again
			return false
		}
		p.compared = c
	}
	return p.compared.study.Network != nil
}

// readStudy completes a comparison that has only its hash.
func (p *poller) readStudy(ctx context.Context, c *compared, files map[string][]byte, question int) error {
	s, err := study.Parse(files[proposal.StudyFile], func(name string) ([]byte, error) {
		if text, found := files[name]; found {
			return text, nil
		}
		return nil, fs.ErrNotExist
	})
	if err != nil {
		return err
	}
	var id protocol.Hash
	members, err := p.federation.Roster()
	if err := cmp.Or(err, id.UnmarshalText([]byte(c.hash))); err != nil {
		return err
	}
	if err := s.Propose(id); err != nil {
		return err
	}
	c.folder = s.Hash()

	var homes []string
	for _, m := range p.federation.Members() {
		homes = append(homes, m.Home)
	}
	if c.study, err = readHomes(ctx, members, homes, s, question); err == nil {
		c.questions = len(s.Questions())
	}
	return err
}

// readHomes reads each home's table as its node does. question is the network's number in the study, from 1.
func readHomes(ctx context.Context, members *roster.Roster, homes []string, s *study.Study, question int) (c comparison.Study, err error) {
	if s.Kind() != study.Questions {
		return c, errNoNetwork
	}

	for i, home := range homes {
		party := protocol.Party(i + 1)
		if s.Helps(members.Name(party)) {
			continue
		}
		j, err := job.New(ctx, job.Place{Home: home, Roster: members, Self: party}, s, "")
		if err != nil {
			return comparison.Study{}, fmt.Errorf("%s: %w", members.Name(party), err)
		}
		asked, rows := rounds.NetworkInput(j.Work)
		if question < 1 || question > len(asked) {
			return comparison.Study{}, errNoNetwork
		}

		c.Network = asked[question-1 : question]
		c.Names = append(c.Names, members.Name(party))
		c.Tables = append(c.Tables, rows)
	}
	return c, nil
}

// addCurves adds each hospital's own curve as far as it has been computed, and scores the joint one on the same patients.
func (c *compared) addCurves(joint *curve.Report) {
	if c.curves == nil {
		return
	}

	for began := time.Now(); c.curves.rounds() <= joint.Round() && time.Since(began) < trainingTime; {
		c.curves.advance()
		c.curves.advanceJoint(*joint)
	}
	joint.Points = c.curves.jointCurve(*joint)
	joint.Own = c.curves.curves(*joint)
}

// tableOf returns the table of each hospital alone and all together, given a member that holds the results. It returns nil unless the study
// is a single network that can be compared so.
func (p *poller) tableOf(ctx context.Context, member *standing.Resident, l *service.Listed) (*comparison.Table, error) {
	if !l.Trains {
		return nil, nil
	}
	asking, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	files, err := member.Client().Files(asking, l.Hash)
	c := &compared{hash: l.Hash}
	if err != nil || p.readStudy(ctx, c, files, 1) != nil || c.questions != 1 || !c.study.Suits() {
		return nil, cmp.Or(err, ctx.Err())
	}

	s := c.study
	state, err := service.FinalState(node.StudyDir(member.Home, c.folder))
	if state == nil || err != nil || s.State.UnmarshalBinary(state) != nil {
		return nil, nil
	}
	joint := s.Joint()
	if joint.Tested == 0 {
		return nil, nil
	}

	if reports, _ := curve.Read(results.Folder(member.Home, filepath.Base(l.Results))); len(reports) > 0 { // the results report a fault
		s.Report = reports[0]
	}

	baselines, err := reference.CompareNetwork(ctx, s.Network, s.Tables)
	if err != nil {
		return nil, err
	}
	return s.Table(joint, baselines), nil
}

package live

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"consilium/model/curve"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/testnet/standing"
)

const (
	pollInterval = 400 * time.Millisecond
	pollTimeout  = 5 * time.Second        // for a node that is suspended while it is asked
	trainingTime = 200 * time.Millisecond // that one poll may spend on the hospitals' own models
	watchedFor   = time.Minute            // after a browser's last request; longer than a request waits for news
)

// overview is what one node says of the study that matters now.
type overview struct {
	study    *service.Listed // nil without studies
	training *curve.Report   // its Own has each hospital alone; nil before the first round, and while nobody watches
	result   *result         // nil until a node holds the results
	earlier  *result         // of the latest finished study, while another matters now
}

// isPast reports whether the study of that name is known to have ended, or another one matters now.
func (o overview) isPast(name string) bool {
	return o.study != nil && (o.study.Name != name || o.study.State != proposal.Running)
}

// poller asks the nodes for what their rounds do not report.
type poller struct {
	federation *standing.Federation
	state      *state
	isWatched  func() bool // whether a browser has the page open

	compared *compared // nil before the first training

	result     atomic.Pointer[result] // the latest that was fetched
	isFetching atomic.Bool

	background sync.WaitGroup
}

func (p *poller) run(ctx context.Context) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	defer p.background.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		// A node may die while it is asked. The next poll then asks another.
		if o, err := p.poll(ctx); err == nil {
			p.state.setOverview(o)
		}
	}
}

func (p *poller) poll(running context.Context) (o overview, err error) {
	ctx, cancel := context.WithTimeout(running, pollTimeout)
	defer cancel()
	member := p.federation.Members()[p.state.bestInformed()]
	node := member.Client()

	all, err := node.List(ctx)
	if err != nil || len(all) == 0 {
		return o, err
	}
	o.study = new(slices.MaxFunc(all, byRelevance))
	o.result = p.resultOf(running, member, o.study)
	finished := slices.DeleteFunc(all, func(l service.Listed) bool { return !l.HasFinishedHere() })
	if !o.study.HasFinishedHere() && len(finished) > 0 {
		o.earlier = p.resultOf(running, member, new(slices.MaxFunc(finished, byRelevance)))
	}
	if !o.study.Trains || !p.isWatched() {
		return o, nil
	}

	reports, err := node.Training(ctx, o.study.Hash, 0)
	if err != nil || len(reports) == 0 {
		return o, err
	}
	o.training = new(reports[0].Joint())
	if !p.readNetwork(ctx, node, o.study.Hash, o.training.Question) {
		return o, nil
	}

	p.compared.addCurves(o.training)
	return o, nil
}

// resultOf returns the result of a study, or nil if there is none yet. It is fetched once, in the background, because the trainings of its
// table can outlast many polls.
func (p *poller) resultOf(ctx context.Context, member *standing.Resident, study *service.Listed) *result {
	isIdle := !p.isFetching.Load()
	if r := p.result.Load(); r != nil && r.study == study.Hash {
		return r
	}
	if !isIdle || !study.HasFinishedHere() || study.Results == "" {
		return nil
	}

	p.isFetching.Store(true)
	p.background.Go(func() { // after a failure, the next poll tries again
		defer p.isFetching.Store(false)
		if r, err := p.fetchResult(ctx, member, study); err == nil {
			for _, warning := range standing.WarningsOn(p.federation, study.Name) {
				r.Text += "\nWarning: " + warning
			}
			p.result.Store(r)
		}
	})
	return nil
}

// byRelevance ranks a running study above an open one, and that above a closed one. Among equals the latest comes first.
func byRelevance(a, b service.Listed) int {
	rank := map[proposal.State]int{proposal.Asked: 1, proposal.Waiting: 2, proposal.Running: 3}
	return cmp.Or(cmp.Compare(rank[a.State], rank[b.State]), a.Proposed.Compare(b.Proposed))
}

// bestInformed returns the index of the hospital to ask: one whose process answers, with the most connections, in the latest round.
func (s *state) bestInformed() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	links := func(h *hospital) (n int) {
		if !h.answers() {
			return -1
		}
		for _, other := range s.hospitals {
			if isLinked(h, other) {
				n++
			}
		}
		return n
	}
	best := slices.MaxFunc(s.hospitals, func(a, b *hospital) int {
		return cmp.Or(cmp.Compare(links(a), links(b)), cmp.Compare(a.round, b.round))
	})
	return int(best.party) - 1
}

// setOverview stores the answer to a poll, and logs a pause and the end of a study.
func (s *state) setOverview(o overview) {
	s.mu.Lock()
	unchanged := reflect.DeepEqual(o, s.overview)
	s.mu.Unlock()
	if unchanged {
		return
	}

	s.update(func() {
		before := s.overview.study
		now := o.study
		if o.result != nil && o.result != s.printed { // a study that is refused can end before any poll has seen it run
			s.announce(now.Name, o.result)
		} else if s.printed == nil { // the testnet was resumed
			s.printed = o.earlier
		}
		s.overview = o
		if before == nil || now == nil || before.Hash != now.Hash {
			s.pause = nil
			return
		}

		switch {
		case now.State == proposal.Over && !before.State.Closed(), now.Unwritten && !before.Unwritten:
			s.note(warning, "The study %s has ended. %s", now.Name, now.Now)
		case now.Paused != nil && s.pause == nil && !s.isStarting():
			s.pause = now.Paused
			s.note(warning, "%s", now.Paused)
		case now.Paused != nil && s.pause != nil:
			s.pause = now.Paused
		case s.pause != nil:
			// A node also ends its pause if the round needs fewer hospitals, and another node that is asked may not have begun one.
			online := len(s.hospitals) - s.away().Len()
			if online > s.pause.Online && online >= s.pause.Needed && !now.State.Closed() {
				s.note(good, "Enough hospitals are online again, and the study resumes.")
			}
			s.pause = nil
		}
	})
}

// isStarting reports whether the nodes are still finding each other, without any fault.
func (s *state) isStarting() bool {
	return !s.meshed && !slices.ContainsFunc(s.hospitals, func(h *hospital) bool { return h.started && h.state != standing.Running })
}

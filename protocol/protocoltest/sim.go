package protocoltest

import (
	"container/heap"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Options describe the hospitals and their faults.
type Options struct {
	Thresholds protocol.Thresholds
	Values     int // in an update
	Rounds     int // at least 1; raised so that every fault begins and ends
	Scheme     string
	Modulus    int // bits of the ring of scheme masked, 32 or 64; 0 for what fits
	// Sliced, if set, reports whether a round of scheme masked is sliced. It gets the number of values in an update, and their
	// largest magnitude.
	Sliced func(values int, limit int64) bool
	// AddFirst makes sliced rounds add before they open. The wrongAdders then miscompute their slices of the masked sum, as faulty
	// machines would.
	AddFirst    bool
	wrongAdders protocol.Set
	Wraps       bool // values are words of 32 bits, summed modulo 2³²
	Packing     int  // values in a polynomial of scheme shamir; 0 as 1
	// Key returns one hospital's key, for a scheme that needs one. It may be nil.
	Key    func(self protocol.Party) *scheme.PaillierKey
	Faults []Fault
	// RandomFaults is the probability that a hospital suffers a random fault. A fifth of it is the probability that a message is
	// lost.
	RandomFaults float64
	// CrashAt crashes a hospital after it has saved that many records in all. It restarts RestartAfter milliseconds later,
	// or never if that is negative.
	CrashAt      map[protocol.Party]int
	RestartAfter int64
	Seed         uint64
	// Signer and Sealer return those of one hospital. nil selects fast stand-ins.
	Signer func(self protocol.Party) protocol.Signer
	Sealer func(self protocol.Party) protocol.Sealer
	// Log, if set, receives events as text for people.
	Log func(at int64, hospital protocol.Party, what string)
	// Watch, if set, receives events for programs.
	Watch func(Note)
	// Stop, if set, is called before each event. An error ends the run.
	Stop func() error
	// Work, if set, replaces Values and Rounds.
	Work Work
	// Gate begins a round only when every hospital that is not away has reached it. So a fault that ends after N rounds is over
	// for the whole next round.
	Gate bool
	// Links, if set, replaces delays of 1 to 40 ms without a limit on bandwidth.
	Links *Links
	// Adaptive delays the most important messages during the first minute: those that would complete what their recipient waits
	// for.
	Adaptive bool
	Hardship
	// ServeNobody makes liars serve no hospital the bodies that they announce. Otherwise they serve one half.
	ServeNobody bool
	// Stall is the deadline of that name. 0 means never.
	Stall uint32
	// FalseHolders makes liars attest slices of masked updates that they do not hold.
	FalseHolders bool
	// Withhold, if set, reports whether a liar keeps chunks of an owner's masked update from a hospital. If it is nil, the half
	// that liars deceive gets none.
	Withhold func(liar, owner, from protocol.Party, chunk int) bool
	// Evidence, if set, receives the evidence of honest hospitals against liars.
	Evidence func(protocol.Evidence)
}

// Hardship has the troubles of a run that only testnet explore adds.
type Hardship struct {
	Spite int64 // milliseconds by which Adaptive delays at most; 0 for less than the deadlines
	// Late is the share of messages that reach a hospital late, by up to LateBy milliseconds, whichever hospital forwards them.
	// This ends after a while.
	Late      float64
	LateBy    int64
	LatePhase protocol.Phase // only messages of this phase, in its view LateView; Done: of all
	LateView  uint32
	// Coarse uses a fifth of the ticks, with deadlines of the same length in time. Most of a run's cost is ticks in which nothing
	// happens.
	Coarse   bool
	Blackout protocol.Set // if one of them crashes by CrashAt, all do
}

// SpoiledSum is the reason for aborting a study whose sum contains a false update.
const SpoiledSum = "false update"

// Result says how a run ended. Exactly one of Completed, Aborted and Hung is set.
type Result struct {
	Completed bool   // every hospital that can has finished every round
	Aborted   string // why the rounds could not be finished, or empty
	Hung      bool   // neither, though enough hospitals are there
	Wrong     bool   // a hospital holds a sum that is not that of its set
	Split     bool   // two sets were opened, or two hospitals hold different results, or one none
	Copied    bool   // a hospital in a sum committed after it could have seen another's update
	Slandered bool   // an honest hospital is named
	Unproved  bool   // evidence does not convince a third party
	LeftOut   bool   // an honest hospital that was there in every phase is not in the sum
	Named     []protocol.Party
	Bytes     int64 // posted by all hospitals together, each post once
	Fetched   int64 // bytes of chunks that hospitals fetched, where they fetch some only
	Messages  int64 // posted
	Virtual   int64 // milliseconds of virtual time
	Unopened  int   // rounds that a quorum ended without a set, and whose step was taken again
	Included  []protocol.Set
	Trace     [sha256.Size]byte
}

// Times of the simulated world, in milliseconds of virtual time.
const (
	tickEvery    = 20
	coarse       = 5   // as many in one
	syncEvery    = 100 // at least: a node that hears nothing new asks another one after ten ticks
	minDelay     = 1
	maxDelay     = 40
	noticeAfter  = 200    // a crashed or disconnected hospital is known to be away
	stallAfter   = 30_000 // the run ends if nothing new happens for this long
	longestRun   = 3_600_000
	longEnough   = 600_000 // where ticks are coarse: far more than any run took
	retryFetch   = 100
	slowdown     = 30
	lossyShare   = 0.5
	corruptShare = 0.5
)

var deadlines = protocol.Deadlines{
	Commit: 50,
	Deal:   50,
	Attest: 50,
	View:   25,
}

// deadlines returns those of a round that begins with a state.
func (s *sim) deadlines(state protocol.Hash) protocol.Deadlines {
	d := deadlines
	d.Stall = s.opt.Stall
	if s.opt.Coarse {
		d.Commit, d.Deal, d.Attest, d.View, d.Stall = d.Commit/coarse, d.Deal/coarse, d.Attest/coarse, d.View/coarse, d.Stall/coarse
	}
	d = d.Again(s.tries[state], s.opt.Thresholds)
	s.stall = max(s.stall, s.tick()*int64(d.Stall))
	return d
}

// tick returns the length of a tick in milliseconds.
func (s *sim) tick() int64 {
	if s.opt.Coarse {
		return coarse * tickEvery
	}
	return tickEvery
}

const patience = 50

// sim is the state of one run.
type sim struct {
	opt       Options
	random    *random
	now       int64
	sequence  uint64
	queue     queue
	first     uint64      // round
	hospitals []*hospital // by party; 0 is nil
	furthest  uint64      // the latest round that any hospital has begun
	progress  int64       // when a new message was last sent
	stall     int64       // the longest deadline of that name so far: milliseconds
	waiting   []waiting
	plot      plot
	late      map[copyTo]int64 // when a late message may arrive
	apart     protocol.Set     // by a partition, from the rest
	partedAt  int64
	healsAt   int64                                     // no progress is expected before
	struck    protocol.Set                              // by a fault that is no lie
	said      map[[2]uint64]int64                       // by round and hospital: see firstSaid
	aborted   map[uint64]string                         // by round: why the study ended there
	unopened  map[protocol.Hash]uint64                  // by state: how many rounds before it had no result
	tries     map[protocol.Hash]int                     // by state: how many of these just before it
	opened    map[uint64]map[protocol.Hash]bool         // by round
	results   map[uint64]map[protocol.Hash]protocol.Set // by round: result hash to included
	res       Result
	trace     hash.Hash
}

// Run runs one simulation.
func Run(opt Options) (Result, error) {
	s, err := newSim(opt)
	if err != nil {
		return Result{}, err
	}
	if err := s.loop(); err != nil {
		return Result{}, err
	}
	return s.finish(), nil
}

// newSim starts all hospitals.
func newSim(opt Options) (*sim, error) {
	opt.Rounds = max(opt.Rounds, 1)
	first := uint64(1)
	if opt.Work != nil {
		first, opt.Rounds = 0, int(opt.Work.Last())
	}
	for _, f := range opt.Faults {
		if f.NeedsTolerance() && opt.Thresholds.Liars == 0 {
			return nil, fmt.Errorf("fault %s makes a hospital lie, and this federation tolerates no liar", f)
		}
		if err := CheckLie(f, opt.Scheme); err != nil {
			return nil, err
		}
		if err := CheckSums(f, opt.Sliced != nil); err != nil {
			return nil, err
		}
		if f.Round < first {
			return nil, fmt.Errorf("fault %s: the first simulated round is 1", f)
		}
		if opt.Work == nil {
			opt.Rounds = max(opt.Rounds, int(f.Round), int(f.End()))
		}
	}
	s := &sim{
		opt:     opt,
		first:   first,
		random:  newRandom(opt.Seed, 0),
		trace:   sha256.New(),
		aborted: map[uint64]string{},
	}
	s.unopened, s.tries = map[protocol.Hash]uint64{}, map[protocol.Hash]int{}
	s.opened, s.results = map[uint64]map[protocol.Hash]bool{}, map[uint64]map[protocol.Hash]protocol.Set{}
	s.hospitals = make([]*hospital, opt.Thresholds.Parties+1)
	for p := 1; p < len(s.hospitals); p++ {
		h, err := newHospital(s, protocol.Party(p))
		if err != nil {
			return nil, err
		}
		s.hospitals[p] = h
	}
	s.newPlot()
	s.said = map[[2]uint64]int64{}
	if s.late = map[copyTo]int64{}; opt.Late > 0 {
		s.healsAt = calm + opt.LateBy
	}
	s.drawFaults()
	for _, h := range s.hospitals[1:] {
		if err := h.start(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// loop processes events until every hospital that can finish has done so, or no hospital has sent anything new for long.
func (s *sim) loop() error {
	for len(s.queue) > 0 && !s.finished() {
		if s.opt.Stop != nil {
			if err := s.opt.Stop(); err != nil {
				return err
			}
		}
		e := heap.Pop(&s.queue).(*event)
		s.now = e.at
		if s.now-max(s.progress, s.healsAt) > max(stallAfter, 2*s.stall) || s.now > s.longest() {
			return nil
		}
		s.note(e)
		if err := e.do(); err != nil {
			return fmt.Errorf("seed %d, at %d ms: %w", s.opt.Seed, s.now, err)
		}
	}
	return nil
}

func (s *sim) longest() int64 {
	if s.opt.Coarse {
		return longEnough
	}
	return longestRun
}

// note adds an event to the trace.
func (s *sim) note(e *event) {
	b := binary.BigEndian.AppendUint64([]byte(e.what), uint64(e.at))
	b = binary.BigEndian.AppendUint16(b, uint16(e.to))
	s.trace.Write(b)
	s.trace.Write(e.id[:])
}

func (s *sim) finished() bool {
	liars := s.liars()
	for _, h := range s.hospitals[1:] {
		if !h.finished && !h.goneForGood() && !liars.Has(h.party) {
			return false
		}
	}
	return true
}

func (s *sim) log(p protocol.Party, format string, args ...any) {
	if s.opt.Log != nil {
		s.opt.Log(s.now, p, fmt.Sprintf(format, args...))
	}
}

// finish judges the run.
func (s *sim) finish() Result {
	s.res.Virtual = s.now
	for _, count := range s.unopened {
		s.res.Unopened = max(s.res.Unopened, int(count))
	}
	for round := s.first; round <= s.furthest; round++ {
		if len(s.results[round]) > 1 || len(s.opened[round]) > 1 {
			s.res.Split = true
		}
		for _, set := range s.results[round] {
			if set != (protocol.Set{}) {
				s.res.Included = append(s.res.Included, set)
			} else if len(s.opened[round]) > 0 {
				s.res.Split = true // a hospital opened a sum that should never open
			}
		}
	}
	s.res.LeftOut = s.leftOut()
	var named protocol.Set
	liars := s.liars()
	for _, h := range s.hospitals[1:] {
		if liars.Has(h.party) {
			continue // a liar's statements about others prove nothing
		}
		for _, e := range h.evidence() {
			named.Add(e.Liar)
			if s.opt.Evidence != nil {
				s.opt.Evidence(e)
			}
			s.res.Unproved = s.res.Unproved || h.proves(e) != nil
		}
	}
	s.res.Named = named.Parties()
	s.res.Slandered = !named.Within(liars)
	for round, why := range s.aborted {
		s.res.Aborted = why
		if why != SpoiledSum && len(s.results[round]) > 0 {
			s.res.Split = true // a result and an abort
		}
		for later := round + 1; later <= s.furthest; later++ {
			s.res.Split = s.res.Split || len(s.opened[later])+len(s.results[later]) > 0 // a hospital continued
		}
	}
	s.res.Completed = s.finished() && len(s.aborted) == 0
	if !s.res.Completed && !s.finished() {
		s.res.Aborted = s.noQuorum()
		s.res.Hung = s.res.Aborted == ""
	}
	copy(s.res.Trace[:], s.trace.Sum(nil))
	return s.res
}

// leftOut reports whether a sum lacks an honest hospital that suffered no fault.
func (s *sim) leftOut() bool {
	there := protocol.AllOf(len(s.hospitals) - 1).Minus(s.liars()).Minus(s.struck)
	for _, included := range s.res.Included {
		if !there.Within(included) {
			return true
		}
	}
	return false
}

// noQuorum explains a stall by the hospitals that are away. It returns "" if they do not explain it.
func (s *sim) noQuorum() string {
	var away protocol.Set
	for p, h := range s.hospitals {
		if h != nil && h.away() {
			away.Add(protocol.Party(p))
		}
	}
	for _, h := range s.hospitals[1:] {
		if h.away() || h.finished || h.session.Round() == nil || s.liars().Has(h.party) {
			continue
		}
		status := h.session.Round().Status()
		here := 0
		for _, p := range status.Waiting {
			if !away.Has(p) {
				here++
			}
		}
		if status.Needed > here {
			return "quorum not reached in " + status.Phase.String()
		}
	}
	return ""
}

package live

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
	"consilium/testnet/standing"
)

// Limits of what is remembered.
const (
	maxRounds  = 100
	maxEntries = 200
)

// state is everything that has been observed of a federation.
type state struct {
	tell    func(sentence string) // gets each entry of the log, under the lock
	noted   chan struct{}         // is signalled after each entry
	testKey bool                  // the roster's Paillier key protects nothing

	mu        sync.Mutex
	version   int
	changed   chan struct{} // closed and replaced with each version
	hospitals []*hospital   // in the order of the roster
	meshed    bool          // all have been connected to each other once

	study    rig.Study
	rounds   []*round // of that study, ascending
	trained  int      // its latest round of training
	lastSum  protocol.Set
	lastPost int

	overview  overview
	announced string        // the hash of the latest study whose result is in the log
	printed   *result       // the latest that the terminal has got
	pause     *health.Pause // the one in the log, until it ends
	log       []entry
}

// hospital is a node's process.
type hospital struct {
	party   protocol.Party
	key     string // its name in the roster
	name    string // as people write it
	state   string // as standing.Resident.State names it
	started bool   // it has run before
	peers   protocol.Set
	round   uint64
	phase   protocol.Phase
	inRound bool // it has reported a round since it started
}

// isAway reports whether the hospital is down, suspended or cut off from some of the others.
func (h *hospital) isAway() bool {
	return h.state == standing.Stopped || protocoltest.KindOf(h.state).Away
}

// answers reports whether the hospital's process runs.
func (h *hospital) answers() bool {
	return !slices.Contains([]string{standing.Stopped, protocoltest.Kill, protocoltest.Pause}, h.state)
}

// entry is a line of the log.
type entry struct {
	Time time.Time
	Tone string
	Text string
}

// Tones of entries and headlines, which are classes of the style sheet.
const (
	plain   = "plain"
	good    = "good"
	warning = "warning"
	fault   = "fault"
)

func newState(names []string, testKey bool, tell func(string)) *state {
	s := &state{tell: tell, testKey: testKey, changed: make(chan struct{}), noted: make(chan struct{}, 1)}
	for i, name := range names {
		s.hospitals = append(s.hospitals, &hospital{party: protocol.Party(i + 1), key: name, name: words.Name(name), state: standing.Stopped})
	}
	return s
}

// update applies a change under the lock, and wakes the browsers that wait for one.
func (s *state) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.version++
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *state) note(tone, format string, args ...any) {
	e := entry{time.Now(), tone, words.Printable(fmt.Sprintf(format, args...))}
	s.log = append(s.log[max(0, len(s.log)+1-maxEntries):], e)
	s.tell(e.Text)
	select {
	case s.noted <- struct{}{}:
	default:
	}
}

// find returns the hospital with that name in the roster, or nil.
func (s *state) find(key string) *hospital {
	if i := slices.IndexFunc(s.hospitals, func(h *hospital) bool { return h.key == key }); i >= 0 {
		return s.hospitals[i]
	}
	return nil
}

func (s *state) everybody() protocol.Set { return protocol.AllOf(len(s.hospitals)) }

// names lists the hospitals of a set, as in "North and West".
func (s *state) names(set protocol.Set) string {
	var names []string
	for _, h := range s.hospitals {
		if set.Has(h.party) {
			names = append(names, h.name)
		}
	}
	return words.And(names)
}

// isLinked reports whether both nodes report their connection. A suspended node's report is out of date, so one is not enough.
func isLinked(a, b *hospital) bool { return a.peers.Has(b.party) && b.peers.Has(a.party) }

// observe takes an event of the federation's console.
func (s *state) observe(e standing.Event) {
	s.update(func() {
		switch h := s.find(e.Hospital); {
		case h == nil: // the console's own state has changed
		case e.State != "":
			s.setState(h, e.State)
		case e.Message.Connected != nil:
			s.setPeers(h, *e.Message.Connected)
		case e.Message.Observed != nil:
			s.record(h, *e.Message.Study, *e.Message.Observed)
		}
	})
}

func (s *state) setState(h *hospital, state string) {
	before := h.state
	if state == standing.Stopped || state == protocoltest.Kill {
		h.peers = protocol.Set{}
		h.inRound = false
	}
	if state == before || state == standing.Stopped && before == protocoltest.Kill { // the exit of a process that was killed
		return
	}
	h.state = state

	switch {
	case !h.started:
		h.started = true
	case state != standing.Running:
		s.noteFault(h)
	case before == standing.Stopped || before == protocoltest.Kill:
		text := h.name + " has restarted from its disk."
		if away := s.away(); away.Len() > 0 && !s.overview.isPast(s.study.Name) && s.rounds != nil { // see startGrace in package driver
			text += fmt.Sprintf(" It waits ten seconds for %s, which may be restarting too.", s.names(away))
		}
		s.note(good, "%s", text)
	default:
		s.note(good, "%s is healed.", h.name)
	}
}

// noteFault logs a hospital's new fault and, for a dropout, how far the hospital had come in the round.
func (s *state) noteFault(h *hospital) {
	r := s.latest()
	if r == nil || !h.isAway() || s.overview.isPast(s.study.Name) {
		s.note(fault, "%s %s.", h.name, faults[h.state].began)
		return
	}

	s.note(fault, "%s %s %s.", h.name, faults[h.state].began, r.moment(h.party))
	r.struck.Add(h.party)
	if r.report != nil { // the others have not needed it to finish
		s.noteSurvivingUpdates(r, protocol.NewSet(h.party))
	}
}

// noteSurvivingUpdates logs which of some hospitals have dropped out of a finished round, and are in its sum all the same.
func (s *state) noteSurvivingUpdates(r *round, struck protocol.Set) {
	if gone := struck.And(r.agreed).And(s.away()).Minus(r.holders); gone.Len() > 0 {
		s.note(good, "%s finished with the update of %s, which had arrived in time.", r.title, s.names(gone))
	}
}

func (s *state) setPeers(h *hospital, peers protocol.Set) {
	h.peers = peers
	if !s.meshed && !slices.ContainsFunc(s.hospitals, func(h *hospital) bool { return h.peers.Len() < len(s.hospitals)-1 }) {
		s.meshed = true
		s.note(plain, "All %d hospitals are connected to each other.", len(s.hospitals))
	}
}

// latest returns the latest round that a node has entered, or nil.
func (s *state) latest() *round {
	for _, r := range slices.Backward(s.rounds) {
		if r.title != "" {
			return r
		}
	}
	return nil
}

// roundAt returns the record of a round, or nil.
func (s *state) roundAt(number uint64) *round {
	if i := slices.IndexFunc(s.rounds, func(r *round) bool { return r.number == number }); i >= 0 {
		return s.rounds[i]
	}
	return nil
}

// record files a node's observation under its round.
func (s *state) record(h *hospital, study rig.Study, o rig.Observation) {
	if o.Began != nil {
		s.begin(study, o.Round, *o.Began)
		h.round = o.Round
		h.phase = protocol.Describe
		h.inRound = true
	}
	r := s.roundAt(o.Round)
	if r == nil || study != s.study { // a node that returns may be far behind
		return
	}

	switch {
	case o.Entered != nil:
		h.phase = o.Entered.Phase
		if r.title == "" {
			r.setTitle(o.Entered, s.roundAt(o.Round-1), s.trained)
			s.trained = max(s.trained, r.trains)
		}
		r.agreed = r.agreed.Or(o.Entered.Certified)
	case o.Posted != nil && (r.report == nil || r == s.latest()):
		// What a returning node posts for a round that the others have left reaches nobody.
		s.addPost(r, h.party, *o.Posted)
	case o.Finished != nil:
		h.phase = protocol.Done
		r.holders.Add(h.party)
		if r.report == nil {
			r.report = o.Finished
			r.agreed = protocol.NewSet(o.Finished.Included...)
			s.noteOutcome(r)
		}
	}
}

func (s *state) addPost(r *round, from protocol.Party, p rig.Post) {
	isRepeated := func(earlier *post) bool { return earlier.Slot == p.Slot && earlier.To == p.To }
	if len(r.posts[from]) >= maxPosts || r.isRestored && slices.ContainsFunc(r.posts[from], isRepeated) {
		return
	}
	s.lastPost++
	r.posts[from] = append(r.posts[from], &post{Post: p, id: s.lastPost, from: from, round: r})
}

// hasEnded reports whether the study that matters now has ended.
func (s *state) hasEnded() bool { return s.overview.study != nil && s.overview.study.State.Closed() }

// awaitsAnother reports whether a study has yet to start, so that the rounds are those of an earlier one.
func (s *state) awaitsAnother() bool {
	next := s.overview.study
	return next != nil && (next.State == proposal.Asked || next.State == proposal.Waiting && next.Name != s.study.Name)
}

// begin adds a round that no node has begun before.
func (s *state) begin(study rig.Study, number uint64, start rig.RoundStart) {
	if study != s.study {
		s.study, s.rounds, s.trained, s.lastSum = study, nil, 0, s.everybody()
		s.note(plain, "The study %s runs, with the scheme %s.", study.Name, start.Scheme)
	}
	if len(s.rounds) == 0 || number > s.rounds[len(s.rounds)-1].number {
		r := &round{number: number, RoundStart: start, posts: map[protocol.Party][]*post{}}
		s.rounds = append(s.rounds[max(0, len(s.rounds)+1-maxRounds):], r)
	}
}

// noteOutcome logs how a round ended, if that differs from the one before.
func (s *state) noteOutcome(r *round) {
	if r.lacksSum() {
		s.note(warning, "%s %s", r.title, r.describeFailure())
		return
	}
	if r.trains == 0 && s.trained > 0 { // an evaluation may ask only some of the hospitals
		return
	}

	s.noteSurvivingUpdates(r, r.struck)
	if left := s.lastSum.Minus(r.agreed); left.Len() > 0 {
		s.note(warning, "%s finished without %s.", r.title, s.names(left))
	}
	if back := r.agreed.Minus(s.lastSum); back.Len() > 0 {
		s.note(good, "%s %s back in the sum of %s.", s.names(back), words.Plural(back.Len(), "is", "are"), r.name())
	}
	s.lastSum = r.agreed
}

func (s *state) away() (set protocol.Set) {
	for _, h := range s.hospitals {
		if h.isAway() {
			set.Add(h.party)
		}
	}
	return set
}

func lowerFirst(title string) string {
	if title == "" {
		return ""
	}
	return strings.ToLower(title[:1]) + title[1:]
}

package daemon

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/drawn"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/simhost"
	"consilium/protocol"
)

// The search draws what operators do and suffer in a year, and judges by what they rely on. This file has the schedule and the operators'
// decisions. The files search_*_test.go have the plan of events, the studies, the tables, the cohorts, the faults, the changes of members, the
// ledger of what has happened, and the judgements with their excuses.
//
// Give a new key of a study its values here, and keep each finding as a fixed test. Run in its folder, the search prints how often it has
// used each excuse, and a new or wider one needs a fixed test in which it is necessary. Power cuts lose unsynced content, but no file names.

const (
	episodes       = 2
	episodeSteps   = 12
	trainingRounds = 6
	maxHospitals   = 5 + episodes + 2 // each episode and the aftermath may bring a guest, and there may be a stranger
)

// federations are taken in turn. Four hospitals are the cheapest, and their restores are guarded.
var federations = []protocol.Thresholds{
	{Parties: 5, Dropouts: 2}, // only a majority
	{Parties: 4, Dropouts: 1},
	{Parties: 4, Dropouts: 1},
	{Parties: 5, Dropouts: 1},
	{Parties: 4, Dropouts: 1},
}

func federationOf(seed uint64) protocol.Thresholds { return federations[seed%uint64(len(federations))] }

var (
	schedulesFlag = flag.Int("schedules", 4, "how many schedules the search plays")
	planFlag      = flag.String("plan", "", "the events to play in place of those that the seed draws")
	shrinkFlag    = flag.Bool("shrink", false, "reduce each failed schedule to the events that matter")
)

func TestSchedulesOfWholeNodes(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	given, err := parsePlan(*planFlag)
	require.NoError(t, err)
	count := *schedulesFlag
	if long.Short(t) || given != nil {
		count = 1
	}

	d := newDesk(t)
	for seed := range long.Search(t, count) {
		thresholds := federationOf(seed)
		p := given
		if p == nil {
			p = drawPlan(seed, thresholds.Parties)
		}
		if t.Run(fmt.Sprint(seed), func(t *testing.T) { d.play(t, thresholds, seed, p.play) }) {
			continue
		}

		if *shrinkFlag {
			p = p.shrink(func(shorter plan) bool { return shorter.failsApart(seed) })
		}
		t.Logf("repeat it with CONSILIUM_SEED=%d and -plan '%v'; -shrink deletes the events that do not matter", seed, p)
	}
	fmt.Print(&d.tally) // t.Log would need -v, and so come with the logs of all nodes
}

// schedule is one year of a federation. The seed fixes the draws, but not the order of the nodes' goroutines.
type schedule struct {
	*federation
	desk    *desk
	random  *rand.Rand
	witness *witness
	world   *drawn.World

	hospitals []*hospital // all that have ever had a home
	remaining []*hospital // those in the latest roster that was proposed
	changed   []string    // those that have joined or left
	codes     []string    // of the rosters that have been offered
	change    *change     // nil unless one is under way
	stranger  *hospital   // nil until it is invited by mistake; it never becomes a member

	commonKeys  draft                  // of the studies that are drawn now
	pausedSince map[answerer]time.Time // see hasLasted

	whenSettled []func() // commands that operators have been told to repeat
	faults      []fault  // that have not ended

	cutOff   [maxHospitals]atomic.Int32 // by host, the number of reasons why its packets are lost
	stepTime atomic.Int64               // how long a hospital takes to begin a round
}

// hospital is a member with what it has been through.
type hospital struct {
	*member
	disk   *disk
	backup *savedHome // the latest, or nil
	listed []string   // the IDs of the studies that its latest restore has listed

	finalModels map[string][sha256.Size]byte // by the ID of the study

	imported      time.Time // of the latest refresh of its table
	hasOtherTable bool      // a restore has brought back an older table, or was followed by an import before things had settled

	cohorts *cohorts // nil unless it declares any

	tables      []export  // that studies have read in turn, the current one last
	gaps        []period  // from each backup that was restored to that restore
	crashes     []period  // in which the node may have lost lines that it had yet to write
	strictUntil time.Time // the end of its latest standing rule

	wasDamaged bool // by a power cut, or in its notices
	hasExcuse  bool // since the faults last ended, something has happened to it that may keep it from computing
}

// period includes both of its ends.
type period struct{ from, to time.Time }

func (p period) overlaps(q period) bool { return !p.from.After(q.to) && !q.from.After(p.to) }

func (h *hospital) wasRestored() bool { return len(h.gaps) > 0 }

// hasForgotten reports whether a restore has erased what the home did at a time.
func (h *hospital) hasForgotten(at time.Time) bool {
	return slices.ContainsFunc(h.gaps, period{at, at}.overlaps)
}

func (s *schedule) named(name string) *hospital { return s.hospitals[hostOf(name)] }

func membersOf(hospitals []*hospital) (members []*member) {
	for _, h := range hospitals {
		members = append(members, h.member)
	}
	return members
}

// play runs a script on a new federation, and then judges the homes.
func (d *desk) play(t *testing.T, thresholds protocol.Thresholds, seed uint64, script func(*schedule)) {
	fixNoise(t, seed)
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := &schedule{federation: d.found(t, thresholds), desk: d, random: random, world: drawWorld(seed)}
		s.pausedSince = map[answerer]time.Time{}
		d.put(drawnDictionary, writeDictionary(s.world))
		s.witness = newWitness(t, &s.excuses)
		s.ledger = &ledger{}
		defer d.tally.add(s)
		s.onStudy = s.watchStudy
		s.network.Delay(s.delay)
		for _, m := range s.members {
			s.remaining = append(s.remaining, s.admit(m))
		}
		s.startAll()

		script(s)
		s.checkEnd()
	})
}

func (s *schedule) admit(m *member) *hospital {
	h := &hospital{member: m, finalModels: map[string][sha256.Size]byte{}}
	require.NoError(s.t, s.importTable(h, 60))
	if len(s.hospitals) == 0 { // polling is costly, so one hospital stands for all
		m.notifyOn = health.Events
	}
	h.disk = watchDisk(s.t, m.dir)
	s.hospitals = append(s.hospitals, h)
	return h
}

func (s *schedule) delay(from, to int) time.Duration {
	isCutOff := func(host int) bool { return host < 0 || host >= maxHospitals || s.cutOff[host].Load() > 0 }
	if isCutOff(from) || isCutOff(to) {
		return simhost.Lost
	}
	return 20 * time.Millisecond
}

// openEpisode begins a study for the next events to meet.
func (s *schedule) openEpisode(proposer *hospital) {
	s.stepTime.Store(int64(time.Second << s.random.IntN(2)))
	backUpSome := func(oneIn int) {
		for _, h := range s.present() {
			if s.random.IntN(oneIn) == 0 && h.backup == nil {
				s.backUp(h)
			}
		}
	}

	// Every restore is to have something to forget: the whole study, or its later rounds.
	backUpSome(3)
	s.proposeStudy(proposer)
	s.pass(time.Second << s.random.IntN(4))
	backUpSome(1)
}

// decideUnheard lets an operator decide while the line is down, and the home lose data before any peer has a copy. Drawn one by one, the
// three events would rarely come in this order and in time.
func (s *schedule) decideUnheard(h *hospital) {
	s.cutLine(h)
	pick(s.random, []action{(*schedule).leaveStudy, (*schedule).leaveStudy, (*schedule).proposeStudy, (*schedule).changeMembers})(s, h)
	pick(s.random, []action{(*schedule).damageNotices, (*schedule).cutPower, (*schedule).restore})(s, h)
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func shuffled[T any](random *rand.Rand, all []T) []T {
	all = slices.Clone(all)
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// most returns the remaining hospitals, of which each is left out now and then.
func (s *schedule) most() []*hospital {
	return slices.DeleteFunc(slices.Clone(s.remaining), func(*hospital) bool { return s.random.IntN(12) == 0 })
}

// present returns the remaining hospitals, apart from one that is still joining.
func (s *schedule) present() []*hospital {
	return slices.DeleteFunc(slices.Clone(s.remaining), func(h *hospital) bool { return !h.isMember() })
}

func (s *schedule) log(h *hospital, action string, err error) {
	s.t.Helper()
	if err != nil {
		action += ": " + err.Error()
	}
	s.t.Logf("%s %s %s", time.Now().Format("04:05.000"), h.name, action)
}

// proposeStudy draws studies until the node accepts one, or has refused a few. Most of the others approve it at once.
func (s *schedule) proposeStudy(h *hospital) {
	r, err := home.Roster(h.dir)
	require.NoError(s.t, err)
	before := len(s.ledger.studies)
	o := occasion{
		name:       fmt.Sprint("study", before),
		rounds:     trainingRounds,
		seed:       1 + s.random.IntN(3), // so some studies repeat an earlier one
		thresholds: r.Thresholds(),
		changed:    s.changed[:r.Epoch-s.network.Roster.Epoch],
	}
	if s.random.IntN(3) == 0 {
		s.withRecentStudy(func(namesake *facts) { o.name = namesake.Name })
	}

	for range 4 {
		text := s.drawStudy(o)
		_, err := s.desk.propose(h.member, text)
		s.log(h, "proposes "+strings.ReplaceAll(text, "\n", "; "), err)
		if errors.Is(err, service.ErrNotRunning) {
			return
		}
		if len(s.ledger.studies) > before {
			s.pass(200 * time.Millisecond)
			s.approveStudies(h)
			return
		}
	}
}

// drawStudy returns a valid file with a few keys. Trainings are the likeliest, since only they last long enough to meet many events,
// and above all that of --outcome.
func (s *schedule) drawStudy(o occasion) string {
	kind := pick(s.random, append([]draft{nnetKind, subsetKind, taskKind, loopKind, fitKind}, usualKinds()...))
	isOutcome := s.random.IntN(5) < 2
	if isOutcome {
		kind = s.drawOutcomeKind()
	}

	keys := draft{}
	if s.commonKeys != nil && s.desk.check(kind.with(s.commonKeys).text(o)) == nil {
		maps.Copy(keys, s.commonKeys)
	}
	add := func(key string) {
		keys[key] = pick(s.random, values[key])
		if s.desk.check(kind.with(keys).text(o)) != nil {
			delete(keys, key)
		}
	}

	if len(o.changed) > 0 && s.random.IntN(3) > 0 { // or the guard on sets would refuse most studies
		add("reveals")
	}
	if s.random.IntN(2) == 0 {
		add("needs")
		add("wait")
	}
	if s.random.IntN(4) == 0 {
		add("scheme")
	}
	if maps.Equal(kind, largeKind) && s.random.IntN(2) == 0 { // no other kind has sums that this key changes
		add("hybrid")
	}
	for range 4 {
		if key := pick(s.random, drawnKeys()); !isOutcome || key != "complete" { // --outcome decides which patients it uses
			add(key)
		}
	}
	return kind.with(keys).text(o)
}

// repeatProposal types the line of a recent study again. That has to return a study of the same line, or propose a new one.
func (s *schedule) repeatProposal(h *hospital) {
	s.withRecentStudy(func(f *facts) {
		again := s.random.IntN(2) == 0
		shown, err := s.desk.request(h.member, f.text, service.Wanted{Ask: true, Again: again})
		s.log(h, fmt.Sprint("repeats the line of ", f, ", again: ", again), err)
		if err != nil {
			return
		}

		if got := s.ledger.find(shown.Hash); got.Name != f.Name || !maps.Equal(got.Spec.Analysis, f.Spec.Analysis) {
			s.t.Errorf("the line of %s has returned %s", f, got)
		}
		s.pass(200 * time.Millisecond)
		s.approveStudies(h)
	})
}

// recentStudies returns the last two studies, or fewer.
func (s *schedule) recentStudies() []*facts {
	return s.ledger.studies[max(0, len(s.ledger.studies)-2):]
}

// withRecentStudy calls use with one of the recent studies, if there is any.
func (s *schedule) withRecentStudy(use func(*facts)) {
	if recent := s.recentStudies(); len(recent) > 0 {
		use(pick(s.random, append(slices.Clone(recent), recent[len(recent)-1])))
	}
}

func (s *schedule) approveStudies(*hospital) {
	for _, h := range s.most() {
		for _, f := range s.recentStudies() {
			if h.isUndecided(f.id) {
				s.log(h, fmt.Sprint("approves ", f), h.approve(f.id))
			}
		}
	}
}

func (m *member) isUndecided(name string) bool {
	return m.lists(name, func(l *service.Listed) bool { return l.Mine == "" && !l.State.Closed() }) == nil
}

// leaveStudy is a rejection, a withdrawal or a stop, depending on who and when.
func (s *schedule) leaveStudy(h *hospital) {
	s.withRecentStudy(func(f *facts) { s.sayNo(h, f) })
}

func (s *schedule) stopStudy(*hospital) {
	s.withRecentStudy(func(f *facts) { s.sayNo(s.named(f.proposer), f) })
}

func (s *schedule) sayNo(h *hospital, f *facts) {
	err := h.reject(f.id)
	s.log(h, fmt.Sprint("leaves ", f), err)
	if err == nil {
		s.witness.noteRefusal(h.name, f.id)
	}
}

func (s *schedule) deleteStudy(h *hospital) {
	s.withRecentStudy(func(f *facts) {
		err := h.delete(f.id)
		s.log(h, fmt.Sprint("deletes ", f), err)
		if err != nil && strings.Contains(err.Error(), "repeat the command") {
			s.whenSettled = append(s.whenSettled, func() { s.log(h, fmt.Sprint("deletes ", f, " again"), h.delete(f.id)) })
		}
	})
}

package daemon

import (
	"crypto/sha256"
	"errors"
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
	"consilium/internal/node/simhost"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/protocol"
)

// The search draws what operators do and suffer in a year, and judges by what they rely on. This file has the schedule and the operators'
// decisions. The files search_*_test.go have the studies, the faults, the changes of members, and the judgements.

const (
	episodes       = 2
	episodeSteps   = 12
	trainingRounds = 6
	maxHospitals   = 5 + episodes + 1 // each episode and the aftermath may bring a guest
)

// federations are taken in turn. Four hospitals are the cheapest, and their restores are guarded.
var federations = []protocol.Thresholds{
	{Parties: 5, Dropouts: 2}, // only a majority
	{Parties: 4, Dropouts: 1},
	{Parties: 4, Dropouts: 1},
	{Parties: 5, Dropouts: 1},
	{Parties: 4, Dropouts: 1},
}

func TestSchedulesOfWholeNodes(t *testing.T) {
	count := 4
	if long.Short(t) {
		count = 1
	}

	d := newDesk(t)
	for seed := range long.Search(t, count) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			d.play(t, federations[seed%uint64(len(federations))], seed, func(s *schedule) {
				for range episodes {
					s.episode()
				}
				s.aftermath()
			})
		})
	}
}

// schedule is one year of a federation. The seed fixes the draws, but not the order of the nodes' goroutines.
type schedule struct {
	*federation
	desk    *desk
	random  *rand.Rand
	witness *witness

	hospitals []*hospital // all that have ever had a home
	remaining []*hospital // those in the latest roster that was proposed
	changed   []string    // those that have joined or left
	codes     []string    // of the rosters that have been offered
	change    *change     // nil unless one is under way
	studies   []string
	proposers map[string]*hospital // by study

	events      []event   // that this schedule draws from
	victim      *hospital // of the last event
	whenSettled []func()  // commands that operators have been told to repeat
	faults      []fault   // that have not ended

	cutOff   [maxHospitals]atomic.Int32 // by host, the number of reasons why its packets are lost
	stepTime atomic.Int64               // how long a hospital takes to begin a round
}

// hospital is a member with what it has been through.
type hospital struct {
	*member
	disk   *disk
	backup *savedHome // the latest, or nil

	finalModels map[string][sha256.Size]byte // by the ID of the study

	imported      time.Time // of the latest refresh of its table
	hasOtherTable bool      // a restore has brought back an older table, or was followed by an import before things had settled

	wasRestored bool
	wasDamaged  bool // by a power cut, or in its notices
	hasExcuse   bool // since the faults last ended, something has happened to it that may keep it from computing
}

func membersOf(hospitals []*hospital) (members []*member) {
	for _, h := range hospitals {
		members = append(members, h.member)
	}
	return members
}

// play runs a script on a new federation, and then judges the homes.
func (d *desk) play(t *testing.T, thresholds protocol.Thresholds, seed uint64, script func(*schedule)) {
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := &schedule{federation: d.found(t, thresholds), desk: d, random: random, proposers: map[string]*hospital{}}
		s.witness = newWitness(t)
		s.onStudy = s.watchStudy
		s.network.Delay(s.delay)
		for _, m := range s.members {
			s.remaining = append(s.remaining, s.admit(m))
		}
		s.victim = pick(random, s.remaining)
		s.startAll()

		script(s)
		s.checkEnd()
	})
}

func (s *schedule) admit(m *member) *hospital {
	h := &hospital{member: m, disk: watchDisk(s.t, m.dir), finalModels: map[string][sha256.Size]byte{}}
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

// action is something that happens to a hospital, or that its operator does. A node may well refuse it.
type action func(*schedule, *hospital)

// event is an action with its relative frequency.
type event struct {
	weight int
	happen action
}

var events = []event{
	{2, (*schedule).proposeStudy},
	{1, (*schedule).approveStudies},
	{3, (*schedule).leaveStudy},
	{2, (*schedule).stopStudy},
	{1, (*schedule).deleteStudy},
	{3, (*schedule).changeMembers},
	{3, (*schedule).decideUnheard},

	{2, (*schedule).restartNode},
	{2, (*schedule).switchOff},
	{3, (*schedule).cutLine},
	{3, (*schedule).cutPower},
	{2, (*schedule).fillDisk},
	{3, (*schedule).damageNotices},
	{1, (*schedule).tightenPolicy},
	{3, (*schedule).backUp},
	{3, (*schedule).restore},
}

// episode begins a study, lets events meet it, ends the faults, and judges the outcome.
//
// Most bugs need two or three particular events at one hospital. So an episode draws from only half of the events, as in swarm testing
// (Groce et al., ISSTA 2012), and an event usually hits the same hospital as the one before, in every other episode always.
func (s *schedule) episode() {
	s.events = nil
	for _, e := range shuffled(s.random, events)[:len(events)/2] {
		s.events = append(s.events, slices.Repeat([]event{e}, e.weight)...)
	}

	s.stepTime.Store(int64(time.Second << s.random.IntN(2)))
	s.proposeStudy(pick(s.random, s.remaining))
	s.pass(time.Second << s.random.IntN(4))

	for _, h := range s.present() {
		if h.backup == nil { // so that every restore has something to forget
			s.backUp(h)
		}
	}

	victimChanges := s.random.IntN(2) == 0
	for step := range episodeSteps {
		if victimChanges && s.random.IntN(3) == 0 || !slices.Contains(s.remaining, s.victim) || !s.victim.isMember() {
			s.victim = pick(s.random, s.present())
		}
		if step == episodeSteps/2 { // by now studies wait or run, and a backup is older
			s.refreshTable(s.victim)
		}
		pick(s.random, s.events).happen(s, s.victim)
		s.pass(20 * time.Millisecond << s.random.IntN(8))
		s.checkMeanwhile()
	}
	s.settle()
}

// aftermath lets the events that act on closed studies happen in a drawn order, each when the one before has run its course. Within an
// episode, a change of members is rarely complete before the last event.
func (s *schedule) aftermath() {
	h := pick(s.random, s.remaining)
	for _, happen := range shuffled(s.random, []action{
		(*schedule).changeMembers,
		(*schedule).restore,
		(*schedule).damageNotices,
		(*schedule).deleteStudy,
	}) {
		happen(s, h)
		s.settle()
	}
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
	o := occasion{
		name:       fmt.Sprint("study", len(s.studies)),
		rounds:     trainingRounds,
		seed:       1 + s.random.IntN(3), // so some studies repeat an earlier one
		thresholds: r.Thresholds(),
		changed:    s.changed[:r.Epoch-s.network.Roster.Epoch],
	}

	for range 4 {
		text := s.drawStudy(o)
		_, err := s.desk.propose(h.member, text)
		s.log(h, "proposes "+strings.ReplaceAll(text, "\n", "; "), err)
		if errors.Is(err, service.ErrNotRunning) {
			return
		}
		if h.knows(o.name) == nil { // a full disk may have refused only the approval
			s.studies = append(s.studies, o.name)
			s.proposers[o.name] = h
			s.pass(200 * time.Millisecond)
			s.approveStudies(h)
			return
		}
	}
}

// drawStudy returns a valid file with a few keys. Trainings are the likeliest, since only they last long enough to meet many events.
func (s *schedule) drawStudy(o occasion) string {
	kind := pick(s.random, append([]draft{nnetKind, nnetKind, taskKind, loopKind, fitKind}, usualKinds()...))
	keys := draft{}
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
		add(pick(s.random, drawnKeys()))
	}
	return kind.with(keys).text(o)
}

// refreshTable imports an export with further patients.
func (s *schedule) refreshTable(h *hospital) {
	h.imported = time.Now()
	h.hasOtherTable = h.hasOtherTable || h.wasRestored && h.hasExcuse
	patients := 80 + 20*len(s.studies)
	s.log(h, fmt.Sprint("imports ", patients, " patients"), h.addTable(slices.Index(s.members, h.member), patients))
}

// recentStudies returns the last two studies, or fewer.
func (s *schedule) recentStudies() []string { return s.studies[max(0, len(s.studies)-2):] }

// withRecentStudy calls f with one of the recent studies, if there is any.
func (s *schedule) withRecentStudy(f func(name string)) {
	if recent := s.recentStudies(); len(recent) > 0 {
		f(pick(s.random, append(slices.Clone(recent), recent[len(recent)-1])))
	}
}

func (s *schedule) approveStudies(*hospital) {
	for _, h := range s.most() {
		for _, name := range s.recentStudies() {
			if h.isUndecided(name) {
				s.log(h, "approves "+name, h.approve(name))
			}
		}
	}
}

func (m *member) isUndecided(name string) bool {
	return m.lists(name, func(l *service.Listed) bool { return l.Mine == "" && !l.State.Closed() }) == nil
}

// leaveStudy is a rejection, a withdrawal or a stop, depending on who and when.
func (s *schedule) leaveStudy(h *hospital) {
	s.withRecentStudy(func(name string) { s.sayNo(h, name) })
}

func (s *schedule) stopStudy(*hospital) {
	s.withRecentStudy(func(name string) { s.sayNo(s.proposers[name], name) })
}

func (s *schedule) sayNo(h *hospital, name string) {
	err := h.reject(name)
	s.log(h, "leaves "+name, err)
	if err == nil {
		s.witness.noteRefusal(h.name, name)
	}
}

func (s *schedule) deleteStudy(h *hospital) {
	s.withRecentStudy(func(name string) {
		err := h.delete(name)
		s.log(h, "deletes "+name, err)
		if err != nil && strings.Contains(err.Error(), "repeat the command") {
			s.whenSettled = append(s.whenSettled, func() { s.log(h, "deletes "+name+" again", h.delete(name)) })
		}
	})
}

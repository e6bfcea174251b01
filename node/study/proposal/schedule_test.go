package proposal

import (
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/protocol"
)

// world is a federation that computes nothing. A study is as many sums as it has rounds. Each sum needs a quorum that takes part
// at once.
type world struct {
	t         testing.TB
	random    *rand.Rand
	limits    protocol.Thresholds
	hospitals []*member
	group     []int                  // by hospital: hospitals in one group are connected
	opened    map[protocol.Hash]bool // a sum of the study was opened
}

type member struct {
	self protocol.Party
	id   *identity.Identity
	book *Book
	run  *Study                // that it takes part in
	done map[protocol.Hash]int // sums, as they are on its disk
	up   bool
}

const sumsOfStudy = 3

func newWorld(t testing.TB, seed uint64, limits protocol.Thresholds) *world {
	w := &world{
		t:      t,
		random: rand.New(rand.NewPCG(seed, 1)),
		limits: limits,
		opened: map[protocol.Hash]bool{},
		group:  make([]int, limits.Parties),
	}
	var keys []ed25519.PublicKey
	for p := range limits.Parties {
		var key [ed25519.SeedSize]byte
		binary.BigEndian.PutUint64(key[:], seed)
		key[31] = byte(p)
		id := identity.FromKey(ed25519.NewKeyFromSeed(key[:]))
		w.hospitals = append(w.hospitals, &member{
			self: protocol.Party(p + 1),
			id:   id,
			done: map[protocol.Hash]int{},
			up:   true,
		})
		keys = append(keys, id.Public())
	}
	for _, h := range w.hospitals {
		h.book = NewBook(limits, protocol.Hash{1}, keys)
	}
	return w
}

func (w *world) say(h *member, n Notice) {
	n.By = h.self
	news, errs := h.book.Add(h.book.Sign(n, h.id.Sign))
	if len(errs) > 0 {
		w.t.Fatal(errs)
	}
	if s := n.Statement; s != nil && len(news) > 0 && s.Stage == No && h.run != nil && h.run.ID == s.Study {
		w.t.Errorf("hospital %d says no while it takes part", h.self)
	}
}

var texts = []string{
	"task = \"synthetic\"\n",
	"task = \"synthetic\"\nneeds = 3\n",
	"dictionary = \"dictionary.toml\"\n[analysis]\n\"A\" = \"table1(age)\"\n",
}

func (w *world) propose(h *member) {
	place, number, err := h.book.FreePlace(h.self, nil)
	if err != nil {
		return
	}
	files := map[string][]byte{
		StudyFile:         []byte(fmt.Sprintf("name = \"s-%d\"\n%s", w.random.IntN(1000), texts[w.random.IntN(len(texts))])),
		"dictionary.toml": []byte("[variable]\nage = { range = [0, 100] }\n"),
	}
	w.say(h, Notice{
		Proposal: &Proposal{
			Place:  place,
			Number: number,
			Time:   time.Unix(1e9+int64(w.random.IntN(100)), 0).UTC(),
			Files:  files,
		},
	})
}

// answer makes a person's decision: a yes to a study that waits for one, or a no to any study.
func (w *world) answer(h *member, yes bool) {
	for _, s := range h.book.Studies() {
		said := s.Said(h.self)
		switch {
		case s.State().Closed() || said != nil && said.Stage.order() >= No.order():
		case yes && said == nil:
			w.say(h, Notice{Statement: &Statement{Study: s.ID, Stage: Yes}})
			return
		case !yes && w.random.IntN(3) == 0:
			if h.run == s {
				h.run = nil
			}
			w.say(h, Notice{Statement: &Statement{Study: s.ID, Stage: No, Begun: said != nil && said.hasBegun()}})
			return
		}
	}
}

func (w *world) hears(a, b *member) bool {
	return a.up && b.up && w.group[a.self-1] == w.group[b.self-1]
}

// talk lets two hospitals compare their books.
func (w *world) talk(a, b *member) {
	if a == b || !w.hears(a, b) || a.book.Digest() == b.book.Digest() {
		return
	}
	forB, err := a.book.Lacked(b.book.IDs())
	require.NoError(w.t, err)
	forA, err := b.book.Lacked(a.book.IDs())
	require.NoError(w.t, err)
	for _, way := range []struct {
		to   *member
		what []*Notice
	}{{a, forA}, {b, forB}} {
		if _, errs := way.to.book.Add(way.what...); len(errs) > 0 {
			w.t.Fatal(errs)
		}
	}
}

// move carries out what follows from a hospital's book, as a node does.
func (w *world) move(h *member, patient bool) {
	if !h.up {
		return
	}
	var here protocol.Set
	for _, other := range w.hospitals {
		if w.hears(h, other) {
			here.Add(other.self)
		}
	}
	m := h.book.Next(h.self, Sight{Here: here, Waited: func(*Study) bool { return !patient }, Name: protocol.Party.String})
	h.run = nil
	for _, s := range m.Say {
		w.say(h, Notice{Statement: &s})
	}
	h.run = m.Run
}

// sum lets the hospitals that take part in a study with this one finish the next sum.
func (w *world) sum(h *member) {
	s := h.run
	if s == nil || !h.up {
		return
	}
	var part []*member
	for _, other := range w.hospitals {
		if w.hears(h, other) && other.run != nil && other.run.ID == s.ID {
			if said := other.book.Study(s.ID).Said(other.self); said.Stage != Began && said.Stage != Ended {
				w.t.Fatalf("hospital %d takes part after %q", other.self, said.Stage)
			}
			part = append(part, other)
		}
	}
	if len(part) < w.limits.Quorum() || s.Whole && len(part) < w.limits.Parties {
		return
	}
	at := 0
	for _, other := range part {
		at = max(at, other.done[s.ID])
	}
	w.opened[s.ID] = true
	for _, other := range part {
		if w.random.IntN(5) == 0 {
			continue // it gets the sum later, from others
		}
		other.done[s.ID] = at + 1
		if at+1 >= sumsOfStudy {
			w.say(other, Notice{Statement: &Statement{Study: s.ID, Stage: Ended, Result: protocol.Hash{byte(len(s.Name))}}})
		}
	}
}

func (w *world) pick() *member { return w.hospitals[w.random.IntN(len(w.hospitals))] }

func (w *world) step() {
	h := w.pick()
	switch w.random.IntN(20) {
	case 0:
		w.propose(h)
	case 1, 2, 3, 4:
		w.answer(h, true)
	case 5:
		w.answer(h, w.random.IntN(4) > 0)
	case 6:
		h.up = !h.up
		h.run = nil // its statements are on disk
	case 7:
		for i := range w.group {
			w.group[i] = w.random.IntN(2)
		}
	case 8, 9, 10, 11, 12, 13:
		w.talk(h, w.pick())
	case 14, 15, 16:
		w.move(h, w.random.IntN(10) > 0)
	default:
		w.sum(h)
	}
}

// settle repairs all connections, makes all decisions, and lets time pass.
func (w *world) settle() {
	clear(w.group)
	for _, h := range w.hospitals {
		h.up = true
	}
	for range 500 {
		if w.quiet() {
			return
		}
		for _, h := range w.hospitals {
			for _, other := range w.hospitals {
				w.talk(h, other)
			}
			w.answer(h, true)
			w.move(h, true)
		}
		w.sum(w.pick())
	}
}

// quiet reports whether nothing more happens, and all hospitals know that.
func (w *world) quiet() bool {
	for _, h := range w.hospitals {
		open := slices.ContainsFunc(h.book.Studies(), func(s *Study) bool { return !s.State().Closed() || s.Said(h.self) == nil })
		if open || h.book.Digest() != w.hospitals[0].book.Digest() {
			return false
		}
	}
	return true
}

// TestEveryScheduleComesToOneState: all hospitals compute the same state of every study, and it is the right one. No hospital
// takes part after its no, and no study hangs.
func TestEveryScheduleComesToOneState(t *testing.T) {
	long.SkipIfShort(t)

	seeds := 2
	first := long.Seed(t)
	if long.Run() {
		seeds = 300
	}
	count := map[State]int{}
	all := []uint64{3280676052} // a replaced study, in which a yes became a no that follows
	for seed := range uint64(seeds) {
		all = append(all, first+seed)
	}
	for _, seed := range all {
		for _, limits := range []protocol.Thresholds{{Parties: 4, Dropouts: 1}, {Parties: 7, Liars: 1, Dropouts: 1}} {
			w := newWorld(t, seed, limits)
			for range 150 {
				w.step()
			}
			w.settle()
			w.check(count)
			if t.Failed() {
				t.Fatalf("seed %d, %+v", seed, limits)
			}
		}
	}
	t.Log(count)
	if count[Finished] == 0 || count[Over] == 0 {
		t.Error("the schedules are too dull")
	}
}

func (w *world) check(count map[State]int) {
	first := w.hospitals[0].book
	for _, s := range first.Studies() {
		state := s.State()
		count[state]++
		if !state.Closed() {
			w.t.Errorf("%s is stuck: %s, %d begun", s.Name, state, s.count((*Statement).hasBegun))
		}
		if w.opened[s.ID] && !s.Begun() {
			w.t.Errorf("%s counts as never begun, and a sum was opened", s.Name)
		}
		for _, h := range w.hospitals[1:] {
			if other := h.book.Study(s.ID); other == nil || other.State() != state {
				w.t.Errorf("%s is %s at one and not at hospital %d", s.Name, state, h.self)
			}
		}
	}
	for _, h := range w.hospitals[1:] {
		if h.book.Digest() != first.Digest() {
			w.t.Errorf("hospital %d holds other notices", h.self)
		}
	}
}

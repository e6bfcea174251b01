package protocol

import (
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// world holds a few rounds, whose messages the test delivers itself.
type world struct {
	t      *testing.T
	d      Description
	rounds []*Round // by party
	sent   []Message
	saved  [][]Record
	served map[Hash]Source // parts of posts
	wanted []wanted        // parts that no hospital serves yet
	tasks  []Task          // of rounds with Config.Background
}

type wanted struct {
	by   Party
	want Want
}

// testSigner is insecure: a signature is a digest of the signer and the message. Ed25519 would take most of the tests' time.
type testSigner struct{ self Party }

func (s testSigner) Sign(m []byte) []byte {
	digest := sha512.Sum512(append([]byte{byte(s.self)}, m...))
	return digest[:]
}

func (testSigner) Verify(from Party, m, signature []byte) bool {
	return string(testSigner{from}.Sign(m)) == string(signature)
}

// testSealer is insecure: the key is a hash of public data.
type testSealer struct{}

func (testSealer) NewKey() (private, public []byte, err error) { return []byte{1}, []byte{1}, nil }

func (testSealer) CheckKey([]byte) error { return nil }

func (testSealer) Seal(_, info []byte) (encapsulation, key []byte, err error) {
	h := sha256.Sum256(info)
	return []byte("encapsulation"), h[:], nil
}

func (testSealer) Open(_, _, info []byte) ([]byte, error) {
	h := sha256.Sum256(info)
	return h[:], nil
}

// counter is a source that never returns the same bytes twice.
type counter struct{ n byte }

func (c *counter) Read(b []byte) (int, error) {
	for i := range b {
		c.n++
		b[i] = c.n
	}
	return len(b), nil
}

func testDescription(n int) Description {
	return Description{
		Federation: "test",
		Epoch:      1,
		Round:      5,
		Step:       "sum",
		Scheme:     SchemeShamir,
		Length:     2,
		Limit:      1 << 40,
		Thresholds: Thresholds{Parties: n, Dropouts: MostDropouts(n, 0)},
		Deadlines:  Deadlines{Commit: 10, Deal: 10, Attest: 10, View: 10},
	}
}

func maskedDescription(n, f, length int, modulus uint32) Description {
	d := testDescription(n)
	d.Scheme = SchemeMasked
	d.Length = uint64(length)
	d.Modulus = modulus
	d.Limit = map[uint32]uint64{32: (1<<31 - 1) / uint64(n), 64: 1 << 50}[modulus]
	d.Thresholds = Thresholds{Parties: n, Liars: f, Dropouts: MostDropouts(n, f)}
	return d
}

func testConfig(self Party, d Description) Config {
	return Config{
		Self:        self,
		Description: d,
		Signer:      testSigner{self},
		Sealer:      testSealer{},
		Random:      &counter{byte(self)},
		Longest:     1, // some thousand values are fetched
	}
}

func newWorld(t *testing.T, n int) *world {
	t.Helper()
	return newWorldOf(t, testDescription(n))
}

// paillierWorld makes four hospitals that commit to their deals, as scheme paillier requires.
func paillierWorld(t *testing.T) *world {
	t.Helper()
	d := testDescription(4)
	d.Scheme = SchemePaillier
	return newWorldOf(t, d)
}

// liarWorld makes a world that tolerates one liar, with scheme shamir.
func liarWorld(t *testing.T) *world {
	t.Helper()
	d := testDescription(6)
	d.Thresholds = Thresholds{Parties: 6, Liars: 1}
	return newWorldOf(t, d)
}

func newWorldOf(t *testing.T, d Description) *world {
	t.Helper()
	schemes := Schemes(&d)
	n := d.Thresholds.Parties
	w := &world{t: t, d: d, rounds: make([]*Round, n+1), saved: make([][]Record, n+1), served: map[Hash]Source{}}
	for p := 1; p <= n; p++ {
		w.rounds[p] = newTestRound(t, testConfig(Party(p), d), schemes)
	}
	return w
}

func newTestRound(t *testing.T, cfg Config, schemes func(Party) (Scheme, error)) *Round {
	t.Helper()
	scheme, err := schemes(cfg.Self)
	require.NoError(t, err)
	r, err := NewRound(cfg, scheme)
	require.NoError(t, err)
	return r
}

func (w *world) step(p Party, e Event) error {
	effects, err := w.rounds[p].Step(e)
	w.sent = append(w.sent, effects.Send...)
	w.saved[p] = append(w.saved[p], effects.Save...)
	w.tasks = append(w.tasks, effects.Compute...)
	for _, part := range effects.Serve {
		w.served[part.Ref.Root] = part.Source
	}
	for _, want := range effects.Want {
		w.wanted = append(w.wanted, wanted{p, want})
	}
	return err
}

// fetch delivers the wanted parts that are served.
func (w *world) fetch() {
	w.t.Helper()
	list := w.wanted
	w.wanted = nil
	for _, x := range list {
		source, ok := w.served[x.want.Ref.Root]
		if !ok {
			w.wanted = append(w.wanted, x)
			continue
		}
		require.NoError(w.t, w.step(x.by, Fetched{Ref: x.want.Ref, First: x.want.First, Count: x.want.Count, Source: source}))
	}
}

// run lets all hospitals train. It delivers messages until all have reached the phase, or none are left.
func (w *world) run(until Phase) {
	w.t.Helper()
	w.train()
	for len(w.sent) > 0 && w.sent[0].Slot.Phase < until {
		w.carryOne()
	}
}

// carry delivers all sent messages to all hospitals.
func (w *world) carry() {
	for len(w.sent) > 0 {
		w.carryOne()
	}
	w.fetch()
}

func (w *world) carryOne() {
	w.t.Helper()
	m := w.sent[0]
	w.sent = w.sent[1:]
	for p := 1; p < len(w.rounds); p++ {
		if Party(p) == m.From || w.rounds[p] == nil {
			continue
		}
		require.NoError(w.t, w.step(Party(p), Received{m}))
	}
}

// carryUntil delivers the messages before a phase, to the hospitals that to admits.
func (w *world) carryUntil(until Phase, to func(m Message, p Party) bool) {
	w.t.Helper()
	for i := 0; i < len(w.sent); i++ {
		m := w.sent[i]
		for p := 1; p < len(w.rounds); p++ {
			if m.Slot.Phase >= until || Party(p) == m.From || !to(m, Party(p)) {
				continue
			}
			require.NoError(w.t, w.step(Party(p), Received{m}))
		}
	}
}

func (w *world) sign(m Message) Message {
	m.Signature = testSigner{self: m.From}.Sign(m.signedBytes(w.d.Federation, w.d.Epoch))
	return m
}

func (w *world) message(from Party, slot Slot, payload []byte) Message {
	return w.sign(Message{Round: w.d.Round, Description: w.d.Hash(), From: from, Slot: slot, Payload: payload})
}

func refused(t *testing.T, err error, from Party, lie bool, why string) {
	t.Helper()
	var r *Refusal
	if !errors.As(err, &r) {
		t.Fatalf("got %v, want a refusal about %q", err, why)
	}
	if r.From != from || r.Lie != lie || !strings.Contains(r.Why, why) {
		t.Fatalf("got refusal %+v, want hospital %d, lie %v, %q", r, from, lie, why)
	}
}

// votesOf returns the values for which a hospital has cast a vote, in no particular order.
func (v *viewState) votesOf(step uint8, p Party) (values []Hash) {
	for id, backers := range v.backers[step] {
		if backers.Has(p) {
			values = append(values, id)
		}
	}
	return values
}

// among plays some ticks in which only these hospitals are online. In each tick they get all that they lack from each other, unless lost
// holds for it.
func (w *world) among(online Set, ticks int, lost func(to Party, m Message) bool) {
	w.t.Helper()
	for range ticks {
		for to := range online.members {
			require.NoError(w.t, w.step(to, Ticked{Absent: w.rounds[to].all.Minus(online)}))
			for _, m := range slices.Clone(w.sent) {
				arrives := online.Has(m.From) && (m.For() == 0 || m.For() == to) && (lost == nil || !lost(to, m))
				if arrives && !w.rounds[to].hasMessage(&m) {
					require.NoError(w.t, w.step(to, Received{m}))
				}
			}
		}
	}
}

// haveSum checks that some hospitals have the sum of a set.
func (w *world) haveSum(hospitals, included Set) {
	w.t.Helper()
	for p := range hospitals.members {
		if o := w.rounds[p].Outcome(); o == nil || o.Sum == nil || NewSet(o.Included...) != included {
			w.t.Fatalf("hospital %d has the outcome %+v in %+v, want the sum of %v", p, o, w.rounds[p].Status(), included)
		}
	}
}

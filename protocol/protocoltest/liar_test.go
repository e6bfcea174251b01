package protocoltest

import (
	"fmt"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// shamirLiars returns options with the fewest hospitals for scheme shamir.
func shamirLiars(f, c int, seed uint64) Options { return options(5*f+2*c+1, f, c, seed) }

// liarOptions returns options for scheme paillier with stand-ins for its arithmetic.
func liarOptions(n, f, c int, seed uint64) Options {
	opt := options(n, f, c, seed)
	opt.Scheme = protocol.SchemePaillier
	return opt
}

func lieOf(kind string, p int, phase protocol.Phase) Fault {
	return Fault{Kind: kind, Name: fmt.Sprint(p), Party: protocol.Party(p), Round: 1, Phase: phase}
}

// mustStand runs once, and demands that liars change nothing. The exception is a false update, which ends the study when it is in
// a sum.
func mustStand(t *testing.T, opt Options) Result {
	t.Helper()
	res := mustRun(t, opt)
	if !res.Completed && res.Aborted != SpoiledSum || res.Wrong || res.Split || res.Slandered || res.Unproved {
		t.Errorf("n %d, seed %d, %v: %+v", opt.Thresholds.Parties, opt.Seed, opt.Faults, res)
	}
	return res
}

func TestPaillierLiars(t *testing.T) {
	long.SkipIfShort(t)

	keys, err := TestKeys(512, protocol.Thresholds{Parties: 4, Liars: 1})
	require.NoError(t, err)
	for _, fault := range []Fault{
		lieOf(Equivocate, 2, protocol.Describe), lieOf(WrongShare, 2, protocol.Deal), lieOf(WrongOpen, 2, protocol.Open),
		lieOf(BadProof, 2, protocol.Deal), lieOf(BadProof, 2, protocol.Open),
	} {
		for seed := range uint64(3) {
			opt := liarOptions(4, 1, 0, seed)
			opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
			opt.Faults = []Fault{fault}
			mustStand(t, opt)
		}
	}
}

// Evidence proves only what it contains.
func TestEvidenceProvesWhatItSays(t *testing.T) {
	long.SkipIfShort(t)

	found := map[protocol.EvidenceKind]protocol.Evidence{}
	for seed := range uint64(20) {
		for _, fault := range []Fault{
			lieOf(Equivocate, 2, protocol.Describe), lieOf(Equivocate, 2, protocol.Deal),
			lieOf(WrongShare, 2, protocol.Deal), lieOf(WrongOpen, 2, protocol.Open),
		} {
			opt := liarOptions(4, 1, 0, seed)
			opt.Faults = []Fault{fault}
			opt.Evidence = func(e protocol.Evidence) { found[e.Kind] = e }
			mustStand(t, opt)
		}
	}
	verify := standInSigner{1}.Verify
	for kind := protocol.Equivocation; kind <= protocol.WrongOpening; kind++ {
		e, ok := found[kind]
		if !ok {
			t.Errorf("nobody was convicted of %v", kind)
			continue
		}
		scheme, err := honestScheme(1, e.Description, nil)
		require.NoError(t, err)
		if err := e.Verify(verify, standInSealer{}, scheme); err != nil {
			t.Errorf("%v: %v", kind, err)
		}
		for what, tamper := range tampered(kind) {
			forged := e
			forged.Messages = append([]protocol.Message{}, e.Messages...)
			tamper(&forged)
			encoded, err := forged.Encode() // also drops values that the messages cache
			require.NoError(t, err)
			if forged, err = protocol.DecodeEvidence(encoded); err != nil {
				continue
			}
			if err := forged.Verify(verify, standInSealer{}, scheme); err == nil {
				t.Errorf("%v, %s: it convinces", kind, what)
			}
		}
	}
}

// tampered returns changes that make evidence of a kind worthless.
func tampered(kind protocol.EvidenceKind) map[string]func(*protocol.Evidence) {
	tampers := map[string]func(*protocol.Evidence){
		"against another hospital": func(e *protocol.Evidence) { e.Liar = 3 },
		"of another round":         func(e *protocol.Evidence) { e.Description.Round++ },
		"of another federation":    func(e *protocol.Evidence) { e.Description.Federation = "other" },
		"without a message":        func(e *protocol.Evidence) { e.Messages = e.Messages[1:] },
		"with a damaged message": func(e *protocol.Evidence) {
			e.Messages[0].Payload = append([]byte{1}, e.Messages[0].Payload...)
		},
		"with one message twice": func(e *protocol.Evidence) {
			e.Messages = append([]protocol.Message{e.Messages[0]}, e.Messages...)
			if kind == protocol.Equivocation {
				e.Messages = e.Messages[:2]
			}
		},
		"of no kind":      func(e *protocol.Evidence) { e.Kind = 0 },
		"of unknown kind": func(e *protocol.Evidence) { e.Kind = 99 },
	}
	for other := protocol.Equivocation; other <= protocol.WrongOpening; other++ {
		if other != kind && !(other == protocol.Equivocation && kind == protocol.Malformed) {
			tampers["as "+other.String()] = func(e *protocol.Evidence) { e.Kind = other }
		}
	}
	return tampers
}

// Evidence that is forged from an honest hospital's valid messages proves nothing.
func TestHonestMessagesConvictNobody(t *testing.T) {
	var e protocol.Evidence
	for seed := uint64(0); e.Kind != protocol.WrongOpening; seed++ {
		opt := liarOptions(4, 1, 0, seed)
		opt.Faults = []Fault{lieOf(WrongOpen, 2, protocol.Open)}
		opt.Evidence = func(found protocol.Evidence) { e = found }
		mustStand(t, opt)
	}
	scheme, err := honestScheme(1, e.Description, nil)
	require.NoError(t, err)
	// An opening of one set does not count as an opening of another. A leader can always propose another set: here, one without
	// the first deal.
	other := e
	proposal, _ := protocol.Forge(e.Messages[1], e.Description, standInSigner{e.Messages[1].From}, 2, protocol.Hash{})
	other.Messages = append([]protocol.Message{e.Messages[0], proposal}, e.Messages[3:]...)
	if err := other.Verify(standInSigner{1}.Verify, standInSealer{}, scheme); err == nil {
		t.Error("an opening is measured against a set that it is not of")
	}
	for _, m := range e.Messages[2:] { // deals: two of them are honest
		twisted := protocol.Evidence{
			Kind:        protocol.InvalidDeal,
			Liar:        m.From,
			Description: e.Description,
			Messages:    []protocol.Message{m},
			Parts:       e.Parts,
		}
		for kind := protocol.Equivocation; kind <= protocol.WrongOpening; kind++ {
			twisted.Kind = kind
			if err := twisted.Verify(standInSigner{1}.Verify, standInSealer{}, scheme); err == nil {
				t.Errorf("the deal of hospital %d convicts it of %v", m.From, kind)
			}
		}
	}
}

// One hospital calls all boxes of another useless. That keeps the other out of no sum, and delays no hospital. It holds even if
// parts are too large for a message, and take longer than a view. Of 60 such rounds, 5 once left the hospital out, and 2 hung.
func TestOneHospitalThatCallsBoxesUseless(t *testing.T) {
	long.SkipIfShort(t)

	for seed := range uint64(24) {
		for _, values := range []int{3, 5000} {
			n := 4 + int(seed%3)
			opt := options(n, 0, protocol.MostDropouts(n, 0), seed)
			opt.Values = values
			opt.Faults = []Fault{lieOf(LeaveOut, 1+int(seed/3)%n, protocol.Deal)}
			if values > 3 {
				opt.Links = &Links{Latency: 20, Bits: 4_000_000}
			}
			if res := mustStand(t, opt); res.LeftOut || res.Virtual > 5000 {
				t.Errorf("%d values, seed %d: %+v", values, seed, res)
			}
		}
	}
}

// Errors of ±1 in all six shares would have been a valid sharing of another blind once in 32 deals.
func TestWrongSharesAreAlwaysInconsistent(t *testing.T) {
	cfg := protocol.Config{Self: 2}
	cfg.Description = protocol.Description{Scheme: protocol.SchemeShamir, Thresholds: protocol.Thresholds{Parties: 6, Liars: 1}, Length: 2}
	honest, err := scheme.New(cfg.Self, cfg.Description, nil)
	require.NoError(t, err)
	liar := Lying(&cfg, honest, map[string]protocol.Phase{WrongShare: protocol.Deal}, 0)

	for i := range 256 {
		seed := protocol.Seed{byte(i)}
		deal, err := liar.Deal(protocol.Vector{1, 2}, seed)
		require.NoError(t, err)
		deal.Public, err = liar.Prove(deal, seed)
		require.NoError(t, err)
		if honest.Check(cfg.Self, deal) == nil {
			t.Errorf("the deal of seed %d is valid", i)
		}
	}
}

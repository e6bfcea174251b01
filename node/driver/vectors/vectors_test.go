package vectors

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/golden"
	"consilium/node/driver/ratchet"
	"consilium/node/identity"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

func TestRoundsGiveThePublishedVectors(t *testing.T) {
	for _, name := range []string{"shamir", "packed", "masked", "ratchet", "paillier"} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join("testdata", name+".json")
			data, err := os.ReadFile(path)
			check(t, err)
			var vectors file
			check(t, json.Unmarshal(data, &vectors))

			f := newFederation(t, &vectors)
			for _, r := range vectors.Rounds {
				f.play(t, r)
				checkSum(t, r)
			}

			data, err = json.MarshalIndent(vectors, "", "\t")
			check(t, err)
			golden.Compare(t, path, string(data)+"\n")
		})
	}
}

// checkSum compares the opened sum with the plain sum of the set's updates, so that -update cannot publish a wrong one.
func checkSum(t *testing.T, r *round) {
	want := make(protocol.Vector, r.Description.Length)
	for _, h := range r.Hospitals {
		if slices.Contains(r.Set, h.Number) {
			for i, v := range h.update(r.Description.Length) {
				want[i] += v
			}
		}
	}

	if r.Description.Flags&flagWraps != 0 {
		for i, v := range want {
			want[i] = int64(int32(v))
		}
	}
	if got, want := r.Output.Sum, summariseSum(want); got.SHA256 != want.SHA256 {
		t.Errorf("round %d: the sum begins with %x, want %x", r.Description.Number, got.Head, want.Head)
	}
}

// federation holds what lasts from one round of a file to the next.
type federation struct {
	offersChains bool
	members      []member // by party, from 1
}

type member struct {
	signer   protocol.Signer
	chains   *ratchet.Chains
	paillier *scheme.PaillierKey
}

// newFederation derives the members' keys, and writes the public ones and the Paillier test key into the file.
func newFederation(t *testing.T, vectors *file) *federation {
	n := len(vectors.Signers)
	f := &federation{offersChains: vectors.Ratchet, members: make([]member, n+1)}

	var roster []ed25519.PublicKey
	var identities []*identity.Identity
	for i, s := range vectors.Signers {
		identities = append(identities, identity.FromKey(ed25519.NewKeyFromSeed(s.Private)))
		roster = append(roster, identities[i].Public())
		vectors.Signers[i].Public = hexBytes(roster[i])
	}
	for i, id := range identities {
		f.members[i+1] = member{signer: identity.NewSigner(id, roster), chains: ratchet.New(protocol.Party(i+1), n)}
	}

	if vectors.Paillier == nil {
		return f
	}

	public, shares, err := testkey.Joint(2048, n, scheme.HolderThreshold(protocol.Thresholds{Parties: n}))
	check(t, err)
	key, err := scheme.NewPaillierKey(public, nil)
	check(t, err)

	vectors.Paillier = &paillierKey{Key: public.Encode()}
	for i, share := range shares {
		f.members[i+1].paillier = &scheme.PaillierKey{Public: public, Encryptor: key.Encryptor, Share: share}
		vectors.Paillier.Shares = append(vectors.Paillier.Shares, share.Encode())
	}
	for _, r := range vectors.Rounds {
		r.Description.Key = key.Digest()
	}
	return f
}

// play runs a round on its inputs, and replaces everything else in it by what happened.
func (f *federation) play(t *testing.T, r *round) {
	d := r.Description.decoded()
	r.Output = output{Description: d.Encode(), Round: d.Hash()}
	r.Maskers = nil

	rec := newRecording(r)
	net := &network{t: t, served: map[protocol.Ref]protocol.Source{}, absent: protocol.AllOf(d.Thresholds.Parties)}
	for _, h := range r.Hospitals {
		m := f.members[h.Number]
		s, err := scheme.New(h.Number, d, m.paillier)
		check(t, err)

		kem := replayKEM{identity.NewSealer(), rec, h}
		net.add(h, s, protocol.Config{
			Self:        h.Number,
			Description: d,
			Signer:      m.signer,
			Sealer:      replaySealer{m.chains.Sealer(kem, f.offersChains), rec, pair{from: h.Number}},
		})
	}
	outcome := net.run(d.Length)

	r.Set = outcome.Included
	r.Output.SetID = outcome.Set
	r.Output.Sum = summariseSum(outcome.Sum)
	r.Output.SumHash = outcome.Hash
	for _, p := range net.players {
		if p.scheme.deal != nil {
			r.Output.Deals = append(r.Output.Deals, *p.scheme.deal)
		}
		if p.scheme.maskers != nil {
			r.Maskers = p.scheme.maskers
		}
	}

	r.Output.Messages = net.messages(rec)
	slices.SortFunc(r.Exchanges, func(a, b exchange) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package protocoltest

import (
	"fmt"
	"slices"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// A Byzantine hospital runs the honest state machine, with its inputs and outputs tampered with. This file corrupts its deals and
// openings, and tamper.go its messages. All Byzantine hospitals of a run collude.

// byzantineScheme wraps an honest scheme and corrupts its output, which the round then signs as usual.
type byzantineScheme struct {
	protocol.Scheme
	self        protocol.Party
	description protocol.Description
	kinds       map[string]protocol.Phase // active faults, with each one's phase, which also selects its variant
}

// Lies returns the kinds of a hospital's Byzantine faults in a round, each with the phase at which it starts.
func Lies(faults []Fault, p protocol.Party, round uint64) map[string]protocol.Phase {
	kinds := map[string]protocol.Phase{}
	for _, f := range faults {
		if f.Party == p && f.Lie() && round >= f.Round && (f.For == 0 || round < f.End()) {
			kinds[f.Kind] = f.Phase
		}
	}
	return kinds
}

// Lying wraps a scheme, and possibly cfg.Sealer, so that it commits the given Byzantine faults. It does not cover equivocation, for
// which there is protocol.Forge. The phase of a fault selects what is corrupted:
//
//   - WrongShare: in phase deal, the parts of the deal; in phase check, the keys of some boxes. A deal without private parts has no
//     boxes, so its parts are corrupted in either phase.
//   - WrongOpen: in phase open, the opening; in phase combine, the sums of slices.
//   - BadProof: in any phase, the proof of the opening; before phase open, also the deal's proof or Feldman commitments.
func Lying(cfg *protocol.Config, scheme protocol.Scheme, kinds map[string]protocol.Phase, seed uint64) protocol.Scheme {
	if len(kinds) == 0 {
		return scheme
	}

	if phase, ok := kinds[WrongShare]; ok && phase == protocol.Check {
		cfg.Sealer = badSealer{cfg.Sealer, newRandom(seed, 6000+uint64(cfg.Self))}
	}

	byzantine := byzantineScheme{scheme, cfg.Self, cfg.Description, kinds}
	if adder, ok := scheme.(addingScheme); ok {
		return byzantineAdder{byzantineSlicer{byzantine, adder}, adder}
	}
	if slicer, ok := scheme.(protocol.Slicer); ok {
		return byzantineSlicer{byzantine, slicer}
	}
	return byzantine
}

// byzantineSlicer also corrupts the sums of slices.
type byzantineSlicer struct {
	byzantineScheme
	protocol.Slicer
}

func (s byzantineSlicer) Unmask(set protocol.Certified, openings []protocol.Post) (protocol.AddUp, error) {
	addUp, err := s.Slicer.Unmask(set, openings)
	if phase, ok := s.kinds[WrongOpen]; ok && phase == protocol.Combine && err == nil {
		return func(updates []protocol.Source, first, count int) protocol.Source {
			return corruptedSource{addUp(updates, first, count)}
		}, nil
	}
	return addUp, err
}

// addingScheme is a scheme whose masked updates can be added up before the opening removes the masks (protocol.Config.AddFirst).
type addingScheme interface {
	protocol.Scheme
	protocol.OpeningChecker
	protocol.Slicer
	protocol.Adder
}

// byzantineAdder keeps the Adder methods of the wrapped scheme, so that the hospital takes part in rounds that add before they
// open.
type byzantineAdder struct {
	byzantineSlicer
	protocol.Adder
}

// miscomputing returns a scheme whose slices of the masked sum are wrong.
func miscomputing(s protocol.Scheme) protocol.Scheme {
	if adder, ok := s.(addingScheme); ok {
		return wrongAdder{adder}
	}
	return s
}

type wrongAdder struct{ addingScheme }

func (a wrongAdder) AddMasked(updates []protocol.Source, first, count int) protocol.Source {
	return corruptedSource{a.addingScheme.AddMasked(updates, first, count)}
}

func (h *hospital) byzantineFaults(round uint64) map[string]protocol.Phase {
	var own []Fault
	for _, f := range h.sim.opt.Faults {
		if f.Party == h.party && f.Lie() {
			own = append(own, h.sim.seenFrom(round, f))
		}
	}
	return Lies(own, h.party, round)
}

// byzantine returns the hospitals that have a Byzantine fault at any time of this run.
func (s *sim) byzantine() protocol.Set {
	var set protocol.Set
	for _, f := range s.opt.Faults {
		if f.Lie() {
			set.Add(f.Party)
		}
	}
	return set
}

func (s byzantineScheme) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.dealUpdate(update, seed)
	if err != nil {
		return body, err
	}

	if phase, ok := s.kinds[WrongShare]; ok && (phase == protocol.Deal || s.Scheme.MostAnswers() == 0) {
		// Errors in all shares of a checked Shamir deal can lie on a polynomial themselves, and an error in one share cannot.
		isChecked := s.Scheme.Name() == protocol.SchemeShamir && s.description.Thresholds.Liars > 0
		for p, part := range body.Parts {
			if !isChecked || p == 1 {
				body.Parts[p] = corruptedSource{part}
			}
		}
	}
	if phase, ok := s.kinds[BadProof]; ok && phase < protocol.Open && s.Scheme.Name() == protocol.SchemeMasked {
		body.Parts[0] = corruptedSource{body.Parts[0]} // the Feldman commitments
	}
	return body, nil
}

// dealUpdate deals the update, or a false one under the fault FalseUpdate. Real encryption refuses a value that is out of range, so
// there the deal is spoiled in another way that no check can see.
func (s byzantineScheme) dealUpdate(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	if paillier, ok := s.Scheme.(*scheme.Paillier); ok && s.has(FalseUpdate) {
		return scheme.SpoiledDeal(paillier, update, seed)
	}
	if _, fake := s.Scheme.(*standIn); fake || !s.description.Hybrid || !s.has(FalseUpdate) {
		return s.Scheme.Deal(s.falsify(update), seed)
	}

	body, err := s.Scheme.Deal(update, seed)
	if err != nil {
		return body, err
	}
	chunks, err := copyOf(body.Parts[0])
	if err != nil {
		return body, err
	}

	clear(chunks[len(chunks)-1]) // the end of the encrypted update
	body.Parts[0] = chunks
	return body, nil
}

// Check, under the fault LeaveOut, rejects this hospital's part of the deal of its [Victim].
// This false complaint forces the dealer to publish the part.
func (s byzantineScheme) Check(from protocol.Party, deal protocol.Body) error {
	if phase, ok := s.kinds[LeaveOut]; ok && phase <= protocol.Check && from == Victim(s.self, s.description.Thresholds.Parties) &&
		deal.Parts[s.self] != nil {
		return &protocol.Invalid{Why: "none"}
	}
	return s.Scheme.Check(from, deal)
}

func (s byzantineScheme) Prove(deal protocol.Body, seed protocol.Seed) ([]byte, error) {
	public, err := s.Scheme.Prove(deal, seed)
	if phase, ok := s.kinds[BadProof]; ok && phase < protocol.Open && len(public) > 0 {
		public = slices.Clone(public)
		public[len(public)/2] ^= 1
	}
	return public, err
}

func (s byzantineScheme) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.Scheme.Open(set, seed)
	if err != nil {
		return body, err
	}

	if phase, ok := s.kinds[WrongOpen]; ok && phase == protocol.Open {
		body.Parts[0] = corruptedSource{body.Parts[0]}
	}
	if _, ok := s.kinds[BadProof]; ok && len(body.Public) > 0 {
		body.Public = slices.Clone(body.Public)
		body.Public[len(body.Public)/2] ^= 1
	}
	return body, nil
}

// Mask masks the update, or a false one under the fault FalseUpdate.
func (s byzantineScheme) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	return s.Scheme.Mask(joined, s.falsify(update), seed)
}

func (s byzantineScheme) has(kind string) bool {
	_, ok := s.kinds[kind]
	return ok
}

func (s byzantineScheme) falsify(update protocol.Vector) protocol.Vector {
	if s.has(FalseUpdate) {
		return protocol.FalseUpdate(update, s.description)
	}
	return update
}

// badSealer encrypts some boxes under a wrong key, so that they do not decrypt. It implements WrongShare in phase check.
type badSealer struct {
	protocol.Sealer
	random *random
}

func (s badSealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	encapsulation, key, err = s.Sealer.Seal(public, info)
	if err == nil && s.random.chance(0.3) {
		key = slices.Clone(key)
		key[0] ^= 1
	}
	return encapsulation, key, err
}

// Between forwards the optional method of a pairwise sealer.
func (s badSealer) Between(peer protocol.Party) protocol.Sealer {
	if pairwise, ok := s.Sealer.(interface {
		Between(protocol.Party) protocol.Sealer
	}); ok {
		s.Sealer = pairwise.Between(peer)
	}
	return s
}

// corruptedSource flips a bit in the last byte of every chunk.
type corruptedSource struct{ protocol.Source }

func (w corruptedSource) Chunk(i int) ([]byte, error) {
	chunk, err := w.Source.Chunk(i)
	if err != nil {
		return nil, err
	}
	chunk = slices.Clone(chunk)
	chunk[len(chunk)-1] ^= 1
	return chunk, nil
}

// falsifiers returns the hospitals that contribute a false update in a round.
func (s *sim) falsifiers(round uint64) (set protocol.Set) {
	for _, h := range s.hospitals[1:] {
		if _, ok := h.byzantineFaults(round)[FalseUpdate]; ok {
			set.Add(h.party)
		}
	}
	return set
}

// adversary is the shared state of a run's Byzantine hospitals.
type adversary struct {
	deceived    protocol.Set                        // the random half of the honest hospitals that gets the forged messages
	votesForAll bool                                // equivocators vote for every proposal
	proposed    map[[2]uint64][]protocol.Hash       // by viewKey: the sets that were proposed
	forged      map[protocol.Hash]*protocol.Message // by the signature of the original; nil to withhold it
}

// newAdversary draws the adversary's strategy from the run's seed. The constants passed to newRandom only name independent streams.
func (s *sim) newAdversary() {
	s.adversary = adversary{proposed: map[[2]uint64][]protocol.Hash{}, forged: map[protocol.Hash]*protocol.Message{}}
	byzantine := s.byzantine()
	if byzantine == (protocol.Set{}) {
		return
	}

	s.adversary.votesForAll = s.opt.Coarse && newRandom(s.opt.Seed, 4999).chance(0.7)
	for _, h := range s.hospitals[1:] {
		if !byzantine.Has(h.party) && newRandom(s.opt.Seed, 5000+uint64(h.party)).chance(0.5) {
			s.adversary.deceived.Add(h.party)
		}
	}
}

// viewKey identifies the round, agreement and view to which a message belongs.
func viewKey(m protocol.Message) [2]uint64 {
	return [2]uint64{m.Round, uint64(m.Slot.Phase)<<32 | uint64(m.Slot.View)}
}

// observeProposal records a proposal for the adversary, which sees all messages.
func (s *sim) observeProposal(m protocol.Message) {
	id, ok := protocol.ProposedSet(m)
	if at := viewKey(m); ok && !slices.Contains(s.adversary.proposed[at], id) {
		s.adversary.proposed[at] = append(s.adversary.proposed[at], id)
	}
}

// CheckLie returns an error for a Byzantine fault in a phase or scheme where it has no meaning.
func CheckLie(f Fault, scheme string) error {
	phases := map[string][]protocol.Phase{
		WrongShare: {protocol.Deal, protocol.Check}, WrongOpen: {protocol.Open, protocol.Combine},
		BadProof: {protocol.Deal, protocol.Check, protocol.Open}, FalseUpdate: {protocol.Deal},
	}[f.Kind]
	if phases != nil && !slices.Contains(phases, f.Phase) {
		return fmt.Errorf("fault %s: %s means something in %v only", f, f.Kind, phases)
	}
	if f.Kind == BadProof && f.Phase == protocol.Open && scheme == protocol.SchemeShamir {
		return fmt.Errorf("fault %s: openings of scheme shamir have no proofs", f)
	}
	return nil
}

// CheckSums returns an error for a fault that corrupts sums of slices if the rounds are not sliced.
func CheckSums(f Fault, sliced bool) error {
	if f.Kind == WrongOpen && f.Phase == protocol.Combine && !sliced {
		return fmt.Errorf("fault %s: sums of slices are posted in sliced rounds only", f)
	}
	return nil
}

// verifyEvidence verifies evidence as a third party would, from its encoding and the roster alone.
func (h *hospital) verifyEvidence(e protocol.Evidence) error {
	encoded, err := e.Encode()
	if err != nil {
		return err
	}
	if e, err = protocol.DecodeEvidence(encoded); err != nil {
		return err
	}

	var key *scheme.PaillierKey
	if h.sim.opt.Key != nil {
		// Verification uses only public data, so the view of hospital 1 serves as well as any.
		key = h.sim.opt.Key(1)
	}
	scheme, err := honestScheme(1, e.Description, key)
	if err != nil {
		return err
	}

	return e.Verify(h.signer().Verify, h.sealer(), scheme)
}

package protocoltest

import (
	"fmt"
	"slices"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// A lying hospital runs the honest machine and lies about its work. It tells one half of the hospitals something else than the
// other half, or deals and opens invalid values. All liars of a run know of each other.

// schemer is a liar's scheme. Its wrong deals and openings are signed like honest ones.
type schemer struct {
	protocol.Scheme
	self        protocol.Party
	description protocol.Description
	kinds       map[string]protocol.Phase // of the present faults
}

// Lies returns the kinds of a hospital's lies in a round, and the phase from which each is told.
func Lies(faults []Fault, p protocol.Party, round uint64) map[string]protocol.Phase {
	kinds := map[string]protocol.Phase{}
	for _, f := range faults {
		if f.Party == p && f.Lie() && round >= f.Round && (f.For == 0 || round < f.End()) {
			kinds[f.Kind] = f.Phase
		}
	}
	return kinds
}

// Lying returns the scheme of a lying hospital. It does not cover two messages in one slot, which protocol.Forge makes.
func Lying(cfg *protocol.Config, scheme protocol.Scheme, kinds map[string]protocol.Phase, seed uint64) protocol.Scheme {
	if len(kinds) == 0 {
		return scheme
	}
	if phase, ok := kinds[WrongShare]; ok && phase == protocol.Check {
		cfg.Sealer = badSealer{cfg.Sealer, newRandom(seed, 6000+uint64(cfg.Self))}
	}
	liar := schemer{scheme, cfg.Self, cfg.Description, kinds}
	if adder, ok := scheme.(addingScheme); ok {
		return addingSchemer{slicedSchemer{liar, adder}, adder}
	}
	if slicer, ok := scheme.(protocol.Slicer); ok {
		return slicedSchemer{liar, slicer}
	}
	return liar
}

// slicedSchemer also lies about sums of slices.
type slicedSchemer struct {
	schemer
	protocol.Slicer
}

func (s slicedSchemer) Unmask(set protocol.Certified, openings []protocol.Post) (protocol.AddUp, error) {
	addUp, err := s.Slicer.Unmask(set, openings)
	if phase, ok := s.kinds[WrongOpen]; ok && phase == protocol.Combine && err == nil {
		return func(updates []protocol.Source, first, count int) protocol.Source {
			return wrong{addUp(updates, first, count)}
		}, nil
	}
	return addUp, err
}

// addingScheme is a scheme that can add before it opens.
type addingScheme interface {
	protocol.Scheme
	protocol.OpeningChecker
	protocol.Slicer
	protocol.Adder
}

// addingSchemer keeps a liar in rounds that add before they open.
type addingSchemer struct {
	slicedSchemer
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
	return wrong{a.addingScheme.AddMasked(updates, first, count)}
}

func (h *hospital) lies(round uint64) map[string]protocol.Phase {
	return Lies(h.sim.opt.Faults, h.party, round)
}

// liars returns the hospitals that ever lie in this run.
func (s *sim) liars() protocol.Set {
	var set protocol.Set
	for _, f := range s.opt.Faults {
		if f.Lie() {
			set.Add(f.Party)
		}
	}
	return set
}

func (s schemer) Deal(update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	var body protocol.Body
	var err error
	if paillier, ok := s.Scheme.(*scheme.Paillier); ok && s.has(FalseUpdate) {
		body, err = scheme.SpoiledDeal(paillier, update, seed)
	} else {
		body, err = s.Scheme.Deal(s.falsify(update), seed)
	}
	if err != nil {
		return body, err
	}
	if phase, ok := s.kinds[WrongShare]; ok && (phase == protocol.Deal || s.Scheme.MostAnswers() == 0) {
		for p, part := range body.Parts {
			body.Parts[p] = wrong{part}
		}
	}
	if phase, ok := s.kinds[BadProof]; ok && phase < protocol.Open && s.Scheme.Name() == protocol.SchemeMasked {
		body.Parts[0] = wrong{body.Parts[0]} // what shares are verified against
	}
	return body, nil
}

// Check calls the deal of a victim useless, from the first box to the last, so that the dealer has to publish the part.
func (s schemer) Check(from protocol.Party, deal protocol.Body) error {
	if phase, ok := s.kinds[LeaveOut]; ok && phase <= protocol.Check && from == Victim(s.self, s.description.Thresholds.Parties) &&
		deal.Parts[s.self] != nil {
		return &protocol.Invalid{Why: "none"}
	}
	return s.Scheme.Check(from, deal)
}

func (s schemer) Prove(deal protocol.Body, seed protocol.Seed) ([]byte, error) {
	public, err := s.Scheme.Prove(deal, seed)
	if phase, ok := s.kinds[BadProof]; ok && phase < protocol.Open && len(public) > 0 {
		public = slices.Clone(public)
		public[len(public)/2] ^= 1
	}
	return public, err
}

func (s schemer) Open(set protocol.Certified, seed protocol.Seed) (protocol.Body, error) {
	body, err := s.Scheme.Open(set, seed)
	if err != nil {
		return body, err
	}
	if phase, ok := s.kinds[WrongOpen]; ok && phase == protocol.Open {
		body.Parts[0] = wrong{body.Parts[0]}
	}
	if _, ok := s.kinds[BadProof]; ok && len(body.Public) > 0 {
		body.Public = slices.Clone(body.Public)
		body.Public[len(body.Public)/2] ^= 1
	}
	return body, nil
}

// Mask masks the update, or another one if the hospital lies about it.
func (s schemer) Mask(joined protocol.Certified, update protocol.Vector, seed protocol.Seed) (protocol.Body, error) {
	return s.Scheme.Mask(joined, s.falsify(update), seed)
}

func (s schemer) has(kind string) bool {
	_, ok := s.kinds[kind]
	return ok
}

func (s schemer) falsify(update protocol.Vector) protocol.Vector {
	if s.has(FalseUpdate) {
		return protocol.FalseUpdate(update, s.description)
	}
	return update
}

// badSealer seals some boxes so that they do not open. For the recipient, a wrong share in the check phase is one that arrived
// damaged.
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

// wrong changes the last bit of every chunk.
type wrong struct{ protocol.Source }

func (w wrong) Chunk(i int) ([]byte, error) {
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
		if _, ok := h.lies(round)[FalseUpdate]; ok {
			set.Add(h.party)
		}
	}
	return set
}

// plot is what the liars of a run have agreed on.
type plot struct {
	dark      protocol.Set                        // the half that receives the other messages
	agreeable bool                                // they vote for all that is proposed
	proposed  map[[2]uint64][]protocol.Hash       // by round and view: the sets that were proposed
	forged    map[protocol.Hash]*protocol.Message // by the payload's signature: the other message
}

func (s *sim) newPlot() {
	s.plot = plot{proposed: map[[2]uint64][]protocol.Hash{}, forged: map[protocol.Hash]*protocol.Message{}}
	liars := s.liars()
	if liars == (protocol.Set{}) {
		return
	}
	s.plot.agreeable = s.opt.Coarse && newRandom(s.opt.Seed, 4999).chance(0.7)
	for _, h := range s.hospitals[1:] {
		if !liars.Has(h.party) && newRandom(s.opt.Seed, 5000+uint64(h.party)).chance(0.5) {
			s.plot.dark.Add(h.party)
		}
	}
}

// agreement identifies the vote to which a message belongs: by round, and by phase and view.
func agreement(m protocol.Message) [2]uint64 {
	return [2]uint64{m.Round, uint64(m.Slot.Phase)<<32 | uint64(m.Slot.View)}
}

// overhear notes a proposal. Liars see all messages.
func (s *sim) overhear(m protocol.Message) {
	id, ok := protocol.ProposedSet(m)
	if at := agreement(m); ok && !slices.Contains(s.plot.proposed[at], id) {
		s.plot.proposed[at] = append(s.plot.proposed[at], id)
	}
}

// CheckLie refuses a lie in a phase where it has no meaning.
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

// CheckSums refuses wrong sums of slices in rounds without slices.
func CheckSums(f Fault, sliced bool) error {
	if f.Kind == WrongOpen && f.Phase == protocol.Combine && !sliced {
		return fmt.Errorf("fault %s: sums of slices are posted in sliced rounds only", f)
	}
	return nil
}

// proves verifies evidence as a third party would, from the file and the roster alone.
func (h *hospital) proves(e protocol.Evidence) error {
	encoded, err := e.Encode()
	if err != nil {
		return err
	}
	if e, err = protocol.DecodeEvidence(encoded); err != nil {
		return err
	}
	var key *scheme.PaillierKey
	if h.sim.opt.Key != nil {
		key = h.sim.opt.Key(1)
	}
	scheme, err := honestScheme(1, e.Description, key)
	if err != nil {
		return err
	}
	return e.Verify(h.signer().Verify, h.sealer(), scheme)
}

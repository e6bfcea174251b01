package protocol

import (
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// death is a crash at one of a hospital's messages in the phases mask to agree. The hospital's parts vanish with it.
type death struct {
	who     Party
	message int  // how many of those messages it has sent in full
	reaches Set  // the hospitals that still get the next one
	served  bool // the downloads that are under way from it complete
}

// deathRun plays one schedule of deaths on the real code. Parts are served by the running hospitals that have made or fetched them,
// and a dead hospital's last message is relayed only after the failure detector has acted.
type deathRun struct {
	*world
	deaths  []death
	gone    Set
	spoken  map[Party]int
	holders map[Want]Set // by part or range, without From: who has fetched it
	relayed []Message
}

// play returns false if some hospital had too few messages to die as scheduled.
func (d *deathRun) play() bool {
	for tick := 0; tick < 200 && !d.finished(); tick++ {
		for d.fetchFromLiving(); len(d.sent) > 0; d.fetchFromLiving() {
			d.deliverNext()
		}
		d.tick(Ticked{Absent: d.gone})
		if tick%2 == 1 {
			d.sent = append(d.sent, d.relayed...)
			d.relayed = nil
		}
	}
	return d.gone.Len() == len(d.deaths)
}

func (d *deathRun) finished() bool {
	return !slices.ContainsFunc(d.rounds, func(r *Round) bool { return r != nil && r.Outcome() == nil })
}

func (d *deathRun) deliverNext() {
	m := d.sent[0]
	at := slices.IndexFunc(d.deaths, func(x death) bool { return x.who == m.From && x.message == d.spoken[m.From] })
	if m.Slot.Phase < Mask || m.Slot.Phase > Agree || d.gone.Has(m.From) || at < 0 {
		if m.Slot.Phase >= Mask {
			d.spoken[m.From]++
		}
		d.carryOne()
		return
	}

	x := d.deaths[at]
	for _, p := range x.reaches.Minus(d.gone).Parties() {
		require.NoError(d.t, d.step(p, Received{m}))
		d.relayed = append(d.relayed, m)
	}
	if x.served {
		d.fetchFromLiving()
	}
	d.gone.Add(x.who)
	d.kill(NewSet(x.who))
}

func (d *deathRun) fetchFromLiving() {
	for again := true; again; {
		list := d.wanted
		d.wanted = nil
		again = false
		for _, x := range list {
			key := x.want
			key.From = 0
			source := d.served[key.Ref.Root]
			if source == nil || d.gone.Has(x.want.From) && d.holders[key].Within(d.gone) {
				d.wanted = append(d.wanted, x)
				continue
			}
			d.holders[key] = d.holders[key].Or(NewSet(x.by))
			again = true
			require.NoError(d.t, d.step(x.by, Fetched{Ref: key.Ref, First: key.First, Count: key.Count, Source: source}))
		}
	}
}

// verify checks agreement, validity and termination, that no survivor is left out or has held copies, and that all openings are of
// one set. An opening has the shares of one secret of each hospital, so no hospital has both of its secrets opened.
func (d *deathRun) verify() error {
	opened := map[Hash]bool{}
	for _, records := range d.saved {
		for _, rec := range records {
			if m := rec.Message; m != nil && m.Slot.Phase == Open {
				opened[Hash(m.Payload[:32])] = true
			}
		}
	}

	survivors := AllOf(5).Minus(d.gone)
	for _, p := range survivors.Parties() {
		r := d.rounds[p]
		o := r.Outcome()
		if o == nil {
			return fmt.Errorf("hospital %d hangs in %+v", p, r.Status())
		}

		var want int64
		for _, member := range o.Included {
			want += 1 << member
		}
		switch {
		case len(opened) != 1 || !opened[o.Set]:
			return fmt.Errorf("%d sets were opened", len(opened))
		case !slices.Equal(o.Sum, slices.Repeat(Vector{want}, 40)) || !survivors.Within(NewSet(o.Included...)):
			return fmt.Errorf("hospital %d ends with %+v", p, o)
		case r.masking.attests.own() != nil || len(r.Evidence()) > 0:
			return fmt.Errorf("hospital %d has held copies, or has the evidence %v", p, r.Evidence())
		}
	}
	return nil
}

// deathsOf lists the deaths of a hospital at its first messages. The last message reaches nobody, one survivor, two, or all.
func deathsOf(who Party, messages int) (list []death) {
	for message := range messages {
		list = append(list, death{who: who, message: message})
		for _, reaches := range []Set{NewSet(2), NewSet(2, 3), AllOf(5).Minus(NewSet(who))} {
			list = append(list, death{who, message, reaches, false}, death{who, message, reaches, true})
		}
	}
	return list
}

// TestEveryPairOfDeathsAddsAgain enumerates the deaths of two hospitals out of five, one of which leads the first view: at every
// message of the attempts and the agreement, after partial delivery of the message and of its parts, and in either order.
// TestNoScheduleDecidesTwoSets covers the votes themselves, whatever the two choices are.
func TestEveryPairOfDeathsAddsAgain(t *testing.T) {
	long.SkipIfShort(t)

	takes := long.Some(t, 41)
	played := 0
	for _, first := range deathsOf(5, 6) {
		for _, second := range deathsOf(1, 9) {
			if !takes() {
				continue
			}

			d := deathRun{
				world:   addFirstWorld(t, Set{}),
				deaths:  []death{first, second},
				spoken:  map[Party]int{},
				holders: map[Want]Set{},
			}
			if d.play() {
				played++
			}
			if err := d.verify(); err != nil {
				t.Fatalf("%+v: %v", d.deaths, err)
			}
		}
	}
	t.Logf("both hospitals died in %d schedules", played)
}

package protocol

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// TestEveryPayloadIsListed: every payload type must be a type of message, because the tests below corrupt only these.
func TestEveryPayloadIsListed(t *testing.T) {
	listed := map[string]bool{}
	for _, kind := range messageTypes {
		content, _ := kind.decode(nil)
		listed[reflect.TypeOf(content).Name()] = true
	}
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	found := 0
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok && strings.HasSuffix(spec.Name.Name, "Payload") {
				found++
				if !listed[spec.Name.Name] {
					t.Errorf("%s is in no message type", spec.Name.Name)
				}
			}
			return true
		})
	}
	if found < 12 {
		t.Errorf("only %d payload types found", found)
	}
}

const corrupts = 3 // the hospital

// corruptedWorld describes a federation in which one hospital posts a corrupted message.
type corruptedWorld struct {
	description func() Description
	lost        bool // its box for hospital 2 is lost twice, so that it posts boxes and answers
}

func (c corruptedWorld) start(t *testing.T) *world {
	w := newWorldOf(t, c.description())
	for _, r := range w.rounds[1:] {
		if r.masking != nil && r.masking.presum != nil {
			r.masking.presum.adder = r.scheme.(Adder)
		}
	}
	for p := 1; p < len(w.rounds); p++ {
		update := make(Vector, w.d.Length)
		update[0] = int64(p)
		require.NoError(t, w.step(Party(p), Trained{update}))
	}
	return w
}

// run delivers all messages until all others have finished. replace returns what a hospital receives instead of a message, in
// order.
func (c corruptedWorld) run(w *world, replace func(m Message, to Party) []Message) {
	for range 400 {
		for len(w.sent) > 0 {
			m := w.sent[0]
			w.sent = w.sent[1:]
			if c.lost && !w.badly(&m, corrupts, 2) {
				continue
			}
			for p := 1; p < len(w.rounds); p++ {
				if Party(p) == m.From {
					continue
				}
				for _, told := range replace(m, Party(p)) {
					_ = w.step(Party(p), Received{told})
				}
			}
		}
		w.fetch()
		done := true
		for p := 1; p < len(w.rounds); p++ {
			if err := w.step(Party(p), Ticked{}); err != nil && p != corrupts {
				w.t.Fatalf("hospital %d stops: %v", p, err)
			}
			done = done && (p == corrupts || w.rounds[p].Outcome() != nil)
		}
		if done {
			return
		}
	}
}

// check returns what is wrong with the other hospitals' results.
func (w *world) check() error {
	for p, r := range w.rounds {
		if p == 0 || p == corrupts {
			continue
		}
		o := r.Outcome()
		if o == nil {
			return fmt.Errorf("hospital %d hangs: %+v", p, r.Status())
		}
		want := int64(0)
		for _, q := range o.Included {
			want += int64(q)
		}
		if len(o.Sum) == 0 || o.Sum[0] != want || !AllOf(len(w.rounds)-1).Minus(NewSet(corrupts)).Within(NewSet(o.Included...)) {
			return fmt.Errorf("hospital %d ends with %+v", p, o)
		}
		for _, e := range r.Evidence() {
			if e.Liar != corrupts {
				return fmt.Errorf("hospital %d names %d: %v", p, e.Liar, e.Kind)
			}
		}
	}
	return nil
}

// TestEveryFieldOfEveryMessage corrupts every field of every type of message once. The sender signs it, and posts it to all
// hospitals. Or some get it before the right message, and others after it. The others finish with the right sum over all of them,
// and accuse no other hospital.
func TestEveryFieldOfEveryMessage(t *testing.T) {
	long.SkipIfShort(t)

	sliced := func() Description {
		d := maskedDescription(4, 1, 40, 64)
		d.Sliced = true
		return d
	}
	shamir := func() Description {
		d := testDescription(6)
		d.Thresholds = Thresholds{Parties: 6, Liars: 1}
		return d
	}
	masked := func(f int) func() Description { return func() Description { return maskedDescription(4, f, 2, 64) } }
	paillier := func() Description {
		d := testDescription(4)
		d.Scheme = SchemePaillier
		d.Thresholds = Thresholds{Parties: 4, Liars: 1}
		return d
	}
	corrupted := map[int]int{} // corruptions by type
	takes := long.Some(t, 23)
	for name, c := range map[string]corruptedWorld{
		"shamir": {shamir, false}, "masked": {masked(1), false}, "sliced": {sliced, false}, "lost boxes": {shamir, true},
		"shamir, f=0": {func() Description { return testDescription(4) }, false}, "masked, f=0": {masked(0), false},
		"add first": {func() Description { return slicedDescription(4, 0, 1, 40, 64) }, false}, "paillier": {paillier, false},
	} {
		description := c.description
		c.description = func() Description {
			d := description()
			d.Round = 5 + uint64(corrupts-d.leader(0)+Party(d.Thresholds.Parties))%uint64(d.Thresholds.Parties)
			d.Deadlines = d.Deadlines.Again(0, d.Thresholds)
			return d
		}
		for kind, of := range messageTypes {
			for i := 0; ; i++ {
				if !takes() {
					continue
				}
				if more := c.corrupt(t, name, of, i, corrupted, kind); !more {
					break
				}
			}
		}
	}
	for i, of := range messageTypes {
		if of.phase == Commit && of.step == stepTraining || of.phase == Check && of.step == stepReject ||
			of.phase == Mask && of.step == stepRollCall {
			continue // it has no field
		}
		if long.Run() && corrupted[i] < 2 {
			t.Errorf("messages of phase %s, step %d were corrupted %d times", of.phase, of.step, corrupted[i])
		}
	}
	t.Log(corrupted)
}

// corrupt runs with corruption i of the first message of a type. It returns false if there is none.
func (c corruptedWorld) corrupt(t *testing.T, name string, of messageType, i int, corrupted map[int]int, kind int) (more bool) {
	alone := (i+len(name))%2 == 0
	w := c.start(t)
	var first *Slot
	var bad Message
	c.run(w, func(m Message, to Party) []Message {
		if m.From != corrupts || m.Slot.Phase != of.phase || m.Slot.Step != of.step || first != nil && m.Slot != *first {
			return []Message{m}
		}
		if first == nil {
			list := Corruptions(m)
			first = &m.Slot
			if more = i < len(list); more {
				bad = Resigned(m, list[i], w.d, testSigner{corrupts})
			}
		}
		switch {
		case !more:
			return []Message{m}
		case alone:
			return []Message{bad}
		case to%2 == 0:
			return []Message{bad, m}
		}
		return []Message{m, bad}
	})
	if !more {
		return false
	}
	corrupted[kind]++
	if err := w.check(); err != nil {
		t.Errorf("%s: %v of hospital %d, corruption %d, alone %v: %v", name, *first, corrupts, i, alone, err)
	}
	return true
}

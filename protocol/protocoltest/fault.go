package protocoltest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"consilium/internal/base/strict"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Fault is a fault to inject at a hospital, written KIND:NAME@WHEN[+SPAN]. A partition has several names, separated by commas. WHEN
// is ROUND:PHASE, or a moment in a study, such as "runs". SPAN is a number of rounds, or a time such as 90s. ROUND and SPAN count every
// sum, unless ROUND is written as in train3.
type Fault struct {
	Kind   string
	Name   string // as written: a hospital's name or its roster number
	Party  protocol.Party
	Round  uint64
	Phase  protocol.Phase
	Moment string       // instead of Round and Phase
	For    uint64       // rounds that it lasts; 0 if it is permanent or timed
	Apart  protocol.Set // of a partition: the hospitals that can only reach each other
	Lasts  int64        // milliseconds after which a fault is over, whatever the round; 0: see For

	Training bool // Round and For count only the rounds of training that have a sum, from 1
}

// trainingPrefix precedes a round that counts only the rounds of training.
const trainingPrefix = "train"

// Lie reports whether the fault is Byzantine.
func (f Fault) Lie() bool { return KindOf(f.Kind).Lie != Honest }

// Harmless reports whether the fault is Byzantine, but tolerated even with f = 0.
func (f Fault) Harmless() bool { return KindOf(f.Kind).Lie == Harmless }

// NeedsTolerance reports whether the fault is tolerated only with f > 0. A false update is not, since it ends the study in any
// federation.
func (f Fault) NeedsTolerance() bool { return KindOf(f.Kind).Lie == Harmful }

func (f Fault) String() string {
	text := fmt.Sprintf("%s:%s@%d:%s", f.Kind, f.Name, f.Round, f.Phase)
	if f.Training {
		text = fmt.Sprintf("%s:%s@%s%d:%s", f.Kind, f.Name, trainingPrefix, f.Round, f.Phase)
	}
	if f.Moment != "" {
		text = fmt.Sprintf("%s:%s@%s", f.Kind, f.Name, f.Moment)
	}
	if f.For > 0 {
		text += fmt.Sprintf("+%d", f.For)
	}
	if f.Lasts > 0 {
		text += fmt.Sprintf("+%gs", float64(f.Lasts)/1000)
	}
	return text
}

// Parties returns the hospitals that the fault affects.
func (f Fault) Parties() []protocol.Party {
	if f.Apart != (protocol.Set{}) {
		return f.Apart.Parties()
	}
	return []protocol.Party{f.Party}
}

// ForGood reports whether the fault is permanent.
func (f Fault) ForGood() bool { return f.For == 0 && f.Lasts == 0 }

// End returns the first round in which the fault is over, or 0 if it never ends.
func (f Fault) End() uint64 {
	if f.For == 0 {
		return 0
	}
	return f.Round + f.For
}

// Grammar parses faults in the notation of the command line.
type Grammar struct {
	Kinds   []string // allowed kinds; nil for all
	Names   []string // of the hospitals, in roster order; a number is a place in the roster
	Moments []string // in the course of a study; nil: a fault is injected in a round and phase
}

// ParseFault parses a fault in a round and phase. names are the hospitals in roster order.
func ParseFault(text string, names []string) (Fault, error) { return Grammar{Names: names}.Parse(text) }

// Parse parses a fault.
func (g Grammar) Parse(text string) (Fault, error) {
	f, err := g.parse(text)
	if err != nil {
		form := "KIND:NAME@ROUND[:PHASE][+N], where N is a number of rounds or a time such as 90s, and ROUND is train3 for the third " +
			"round of training, or a number that counts every sum"
		if g.Moments != nil {
			form = "KIND:NAME@MOMENT[+SECONDS]"
		}
		return Fault{}, fmt.Errorf("fault %q: %w; the form is %s", text, err, form)
	}
	return f, nil
}

func (g Grammar) parse(text string) (f Fault, err error) {
	kind, rest, _ := strings.Cut(text, ":")
	if g.Kinds == nil {
		g.Kinds = Kinds()
	}
	if !slices.Contains(g.Kinds, kind) {
		return f, unknown("kind", kind, g.Kinds)
	}
	f.Kind = kind

	name, when, found := strings.Cut(rest, "@")
	if !found {
		return f, fmt.Errorf("it does not say when, after an @")
	}
	f.Name = name
	if kind != Partition {
		f.Party, err = g.party(name)
	} else if f.Apart, err = g.side(name); err == nil {
		f.Party = f.Apart.Parties()[0]
	}
	if err != nil {
		return f, err
	}

	when, span, spans := strings.Cut(when, "+")
	if err := g.when(&f, when); err != nil || !spans {
		return f, err
	}
	return f, g.span(&f, span)
}

// when parses ROUND[:PHASE] or a moment.
func (g Grammar) when(f *Fault, text string) (err error) {
	if g.Moments != nil {
		f.Moment = text
		if !slices.Contains(g.Moments, text) {
			return unknown("moment", text, g.Moments)
		}
		return nil
	}

	round, phase, found := strings.Cut(text, ":")
	if !found { // the hospital misses the whole round
		phase = protocol.Describe.String()
	}

	var number string
	number, f.Training = strings.CutPrefix(round, trainingPrefix)
	if f.Round, err = strconv.ParseUint(number, 10, 32); err != nil {
		return fmt.Errorf("round %q is not a number", round)
	}
	if f.Training && f.Round == 0 {
		return fmt.Errorf("the first round of training is %s1", trainingPrefix)
	}

	f.Phase, err = protocol.ParsePhase(phase)
	return err
}

// maxDuration limits a timed fault, during which hospitals keep ticking.
const maxDuration = 24 * 3_600_000

// milliseconds has the length of each unit of time.
var milliseconds = map[string]float64{"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}

// span parses how long a fault lasts: a number of rounds, or a time with its unit. A fault at a moment has no rounds, and takes seconds.
func (g Grammar) span(f *Fault, text string) (err error) {
	if g.Moments != nil {
		length, err := strconv.ParseFloat(strings.TrimSuffix(text, "s"), 64)
		if f.Lasts = int64(length * 1000); err != nil || f.Lasts < 1 || length > 3600 {
			return fmt.Errorf("%q is not a duration of up to an hour, such as 90s", text)
		}
		return nil
	}

	if number := strings.TrimRightFunc(text, unicode.IsLetter); number != text {
		length, err := strconv.ParseFloat(number, 64)
		length *= milliseconds[text[len(number):]]
		if err != nil || !(length >= 1 && length <= maxDuration) {
			return fmt.Errorf("%q is not a number of rounds, nor a time of at most 24h in one of the units ms, s, m and h", text)
		}
		f.Lasts = int64(length)
		return nil
	}

	if f.For, err = strconv.ParseUint(text, 10, 32); err != nil || f.For == 0 {
		return fmt.Errorf("%q is not a number of rounds", text)
	}
	return nil
}

// side parses the names of a partition.
func (g Grammar) side(names string) (side protocol.Set, err error) {
	for name := range strings.SplitSeq(names, ",") {
		party, err := g.party(name)
		if err != nil {
			return side, err
		}
		side.Add(party)
	}
	return side, nil
}

// party returns the hospital of a name, or of a place in the roster.
func (g Grammar) party(name string) (protocol.Party, error) {
	if i := slices.Index(g.Names, name); i >= 0 {
		return protocol.Party(i + 1), nil
	}
	if i, err := strconv.Atoi(name); err == nil && i >= 1 && i <= len(g.Names) {
		return protocol.Party(i), nil
	}
	return 0, unknown("hospital", name, g.Names)
}

// unknown returns the error for an unknown name, with a suggestion if a known one is close.
func unknown(what, name string, known []string) error {
	if nearest := strict.Nearest(name, known); nearest != "" {
		return fmt.Errorf("unknown %s %q; did you mean %q?", what, name, nearest)
	}
	return fmt.Errorf("unknown %s %q: there are %s", what, name, strings.Join(known, ", "))
}

// CheckFault returns an error for a fault in a phase that the named scheme does not have.
func CheckFault(f Fault, name string) error {
	phases, err := scheme.Phases(name)
	if err == nil && !slices.Contains(phases, f.Phase) {
		var names []string
		for _, p := range phases {
			names = append(names, p.String())
		}
		err = fmt.Errorf("fault %s: scheme %s has no phase %s; it has %s", f, name, f.Phase, strings.Join(names, ", "))
	}
	return err
}

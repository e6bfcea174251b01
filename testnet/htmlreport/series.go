package htmlreport

import (
	"cmp"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/protocol/protocoltest"
)

// Series has what the page shows of several studies in a standing federation.
type Series struct {
	Header
	Studies []Study
}

// Study is the outcome of one study of a [Series].
type Study struct {
	Name, State string
	OK          bool // finished everywhere, with one result
	Seconds     float64
	Faults      []protocoltest.Fault
}

// momentWords describes the moments of a study at which a fault can be injected.
var momentWords = map[string]string{
	"waits":  "while the study waited for answers",
	"begins": "as it began",
	"runs":   "while it ran",
	"ended":  "after it had ended",
}

// Page returns the report as one page, like that of a [Run].
func (r *Series) Page(failed error) ([]byte, error) {
	s := &sheet{Name: r.Name, Replay: r.Replay, By: r.Version, Made: r.Started.Format("2 January 2006, 15:04 UTC"), OK: failed == nil,
		Lead: fmt.Sprintf(
			"%d hospitals, %s, each a program of its own on one machine. Their people proposed and approved studies; meanwhile "+
				"hospitals were made to fail on purpose.",
			len(r.Hospitals),
			words.And(r.Hospitals),
		)}

	kinds := map[string]bool{}
	outages := 0
	times := figures{
		Title: "How long it took",
		Text:  "From the proposal until all hospitals had the result.",
		Head:  []string{"Study", "Time"},
	}
	for _, study := range r.Studies {
		var sentences []string
		for _, m := range study.Faults {
			kinds[m.Kind] = true
			if protocoltest.KindOf(m.Kind).Away {
				outages++
			}
			sentences = append(sentences, r.describeFault(m))
		}

		if sentences == nil {
			sentences = []string{"Nothing failed."}
		}

		s.Story = append(s.Story, fact{study.Name, strings.Join(sentences, " ")})
		s.Checks = append(
			s.Checks,
			finding{
				study.OK,
				"All have the same result of " + study.Name,
				"The files of all hospitals that were there in the end were compared.",
				study.State,
			},
		)

		times.Rows = append(times.Rows, []string{study.Name, words.Duration(study.Seconds)})
	}

	s.Tables = []figures{times}
	s.Verdict = map[int]string{1: "The study", 2: "Both studies"}[len(r.Studies)]
	s.Verdict = cmp.Or(s.Verdict, fmt.Sprintf("All %d studies", len(r.Studies)))
	s.Verdict += " finished with the same result at all hospitals that were there"
	if outages > 0 {
		s.Verdict += ", though hospitals dropped out " + words.Plural(outages, "once", words.Count(outages, "time"))
	}

	s.Verdict += "."
	if failed != nil {
		s.Verdict = "The hospitals failed this test: " + failed.Error() + "."
	}

	s.Terms = []fact{
		{
			"Study",
			"Questions to the patients of all hospitals. It begins when their people have approved it, and waits for hospitals that " +
				"are away.",
		},
	}

	s.Terms = append(s.Terms, faultTerms(func(kind string) bool { return kinds[kind] })...)
	return s.render()
}

// describeFault says who was affected, when and for how long.
func (r *Series) describeFault(f protocoltest.Fault) string {
	i := incident{Kind: f.Kind}
	for _, p := range f.Parties() {
		i.Names = append(i.Names, r.Hospitals[p-1])
	}
	if f.ForGood() {
		return fmt.Sprintf("%s %s and did not come back.", i.subject(), momentWords[f.Moment])
	}
	return fmt.Sprintf("%s for %s %s, and came back.", i.subject(), words.Count(int(f.Lasts/1000), "second"), momentWords[f.Moment])
}

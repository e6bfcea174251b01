package proposal

import (
	"fmt"
	"testing"
	"time"

	"consilium/protocol"
)

func TestWhichRefusalsEndAPrivateTraining(t *testing.T) {
	const training = "name = 's'\ndictionary = 'd.toml'\n[privacy]\nepsilon = 3\n[analysis]\n" +
		"Q = 'nnet(age ~ bmi, adaptive = TRUE, revision = 6)'\n"
	const dictionary = "[variable]\nage = { range = [0, 120] }\nbmi = { range = [10, 80] }\n"
	sight := Sight{Name: func(p protocol.Party) string { return fmt.Sprint("h", int(p)) }}

	for name, c := range map[string]struct {
		members    int
		keys       string
		stage      Stage // of all before the refusals
		leaving    []protocol.Party
		byNodeOnly bool
		want       string
	}{
		"a withdrawal":                 {members: 4, stage: Began, leaving: []protocol.Party{4}},
		"a withdrawal under masks":     {members: 4, keys: "scheme = 'masked'\n", stage: Began, leaving: []protocol.Party{4}},
		"a holder of the key":          {members: 4, keys: "scheme = 'paillier'\n", stage: Began, leaving: []protocol.Party{2}},
		"a restored proposer":          {members: 4, stage: Began, leaving: []protocol.Party{1}, byNodeOnly: true},
		"a hospital beside a helper":   {members: 5, keys: "helpers = ['h5']\n", stage: Began, leaving: []protocol.Party{4}},
		"the proposer":                 {members: 4, stage: Began, leaving: []protocol.Party{1}, want: "stopped by h1, which proposed it"},
		"a rejection before the start": {members: 4, stage: Yes, leaving: []protocol.Party{4}, want: "rejected by h4"},
		"no quorum":                    {members: 4, stage: Began, leaving: []protocol.Party{2, 4}, want: "h2 withdrew"},
		"two hospitals and a helper":   {members: 4, keys: "helpers = ['h4']\n", stage: Began, leaving: []protocol.Party{2}, want: "h2 withdrew"},
		"too few holders of the key": {members: 20, keys: "scheme = 'paillier'\n", stage: Began,
			leaving: protocol.AllOf(9).Parties()[1:], want: "h2 withdrew"},
	} {
		w := newWorld(t, 1, protocol.Thresholds{Parties: c.members, Dropouts: protocol.MostDropouts(c.members, 0)})
		first := w.hospitals[0]
		files := map[string][]byte{StudyFile: []byte(c.keys + training), "d.toml": []byte(dictionary)}
		place, number, _ := first.book.FreePlace(1, nil)
		w.say(first, Notice{Proposal: &Proposal{Place: place, Number: number, Time: time.Unix(1e9, 0).UTC(), Files: files}})
		s := first.book.Studies()[0]

		say := func(p protocol.Party, statement Statement) {
			statement.Study = s.ID
			if _, errs := first.book.Add(first.book.Sign(Notice{By: p, Statement: &statement}, w.hospitals[p-1].id.Sign)); len(errs) > 0 {
				t.Fatal(errs)
			}
		}
		for _, p := range protocol.AllOf(c.members).Parties() {
			say(p, Statement{Stage: c.stage})
		}
		var isForetold bool
		for _, p := range c.leaving {
			isForetold = s.EndsWithout(p) && !c.byNodeOnly
			say(p, Statement{Stage: No, Begun: c.stage == Began, Follows: c.byNodeOnly, After: c.byNodeOnly})
		}

		if got := s.reasonToEnd(&Statement{Stage: c.stage}, sight); got != c.want || isForetold != (c.want != "") {
			t.Errorf("%s: the reason to end is %q, want %q; an end was foretold: %v", name, got, c.want, isForetold)
		}
	}
}

package testnet

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
)

// askInTheClear returns the answers to a manifest's questions without nodes, and how many sums they take.
func askInTheClear(t *testing.T, m Manifest) (answers []analysis.Answer, sums int) {
	t.Helper()
	s := prepared(t, m, rehearsal.Demo{})
	work := s.workload.work(1, nil)
	state, err := work.Start()
	require.NoError(t, err)

	for ; ; sums++ {
		var known analysis.Known
		require.NoError(t, known.UnmarshalBinary(state))
		if ask := s.study.Questions(); ask.Next(known) == 0 {
			return ask.Answer(known), sums
		}

		var sum protocol.Vector
		for _, p := range protocol.AllOf(s.t.Parties).Parties() {
			update, err := s.workload.work(p, nil).Update(state, rounds.Draw{})
			require.NoError(t, err)
			if sum == nil {
				sum = make(protocol.Vector, len(update))
			}
			for i, value := range update {
				sum[i] += value
			}
		}
		state, err = work.Apply(state, sum, protocol.AllOf(s.t.Parties).Parties())
		require.NoError(t, err)
	}
}

// TestAsk lets real nodes answer questions with every scheme. The sums equal those of the rows in the clear.
func TestAsk(t *testing.T) {
	long.SkipIfShort(t)

	m := asking(t, "synthetic", "table(sex, disease)", "glm(disease ~ age + sex, binomial)")
	m.Hospitals = 3
	var first *AskReport
	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		m.Study.Scheme = scheme
		r, err := askNodes(t, m, Options{})
		if err != nil {
			t.Fatalf("%s: %v", scheme, err)
		}
		if r.AggregateError != 0 || len(r.Answers) != 2 || r.Scheme != scheme || r.Rows.Used == 0 || len(r.Rounds) < 5 {
			t.Fatalf("%s: %+v", scheme, r)
		}
		for _, round := range r.Rounds {
			if len(round.Included) != 3 || round.BytesGossip == 0 {
				t.Errorf("%s: %+v", scheme, round)
			}
		}
		if first == nil {
			first = r
		}
		if a, b := r.Answers[1].Terms[1], first.Answers[1].Terms[1]; a != b || !(a.PValue < 0.01) {
			t.Errorf("%s: %+v, with %s %+v", scheme, a, first.Scheme, b)
		}
	}
	var wrong *input.Error
	m.Study.Scheme = study.SchemeShares
	if _, err := askNodes(t, m, Options{}); !errors.As(err, &wrong) {
		t.Errorf("scheme spdz: %v", err)
	}
}

// TestEachSumIsComputedOnce checks that a large table is read once for each sum. After the hospitals have answered, its rows are
// not needed.
func TestEachSumIsComputedOnce(t *testing.T) {
	long.SkipIfShort(t)

	m := asking(t, "synthetic", "lm(age ~ sex)")
	m.Hospitals = 3
	s := prepared(t, m, rehearsal.Demo{}).workload.(*questions)
	if computed := len(s.updates); computed > 0 {
		t.Errorf("%d updates are computed before the hospitals begin", computed)
	}
	ctx, cancel := await.Context(t)
	defer cancel()
	n, err := s.run(ctx, Options{})
	require.NoError(t, err)
	for _, j := range s.jobs {
		*j.Work.(rounds.Questions).Rows = table.Table{Dictionary: s.cohort.Dictionary}
	}
	v, err := s.verify(n)
	require.NoError(t, err)
	if r := v.questions; r.AggregateError != 0 || r.Rows == nil || r.Rows.Used == 0 || len(s.updates) != 3*len(r.Rounds) {
		t.Errorf("%d updates for %d rounds, and %+v", len(s.updates), len(r.Rounds), r)
	}
}

// TestAskWithFaults checks that a question waits for a hospital that is away, in any phase, and that the answer is the same.
func TestAskWithFaults(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	m := asking(t, "synthetic", "table1(age ~ sex)")
	plain, sums := askInTheClear(t, m)
	m.Faults = []string{"kill:south@1:commit+1", "kill:east@2:open+1", "disconnect:west@3:deal+1", "duplicate:north@0:commit"}
	faulted, err := askNodes(t, m, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if faulted.AggregateError != 0 || !reflect.DeepEqual(faulted.Answers, plain) || len(faulted.Rounds) < sums {
		t.Errorf("%+v\nwithout faults %+v", faulted, plain)
	}
	dropped := 0
	for _, r := range faulted.Rounds {
		if r.Unopened == "" && len(r.Included) != 4 {
			t.Errorf("a sum without all: %+v", r)
		}
		dropped += len(r.Dropped)
	}
	if dropped < 3 {
		t.Errorf("%d hospitals dropped out, want 3: %+v", dropped, faulted.Rounds)
	}
	for fault, want := range map[string]string{
		"kill:south@1:open":           "a question waits for every hospital, but south would not come back",
		"false-update:south@1:commit": "without south there is no answer",
		"kill:south@99:open+1":        "rounds 0 to ", "kill:nobody@1:open+1": "nobody",
	} {
		var wrong *input.Error
		m.Faults = []string{fault}
		if _, err := askNodes(t, m, Options{}); !errors.As(err, &wrong) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", fault, err, want)
		}
	}
}

func TestTables(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	dictionary := write("dictionary.toml", "[variable]\nage = { range = [0, 120], step = 1 }\n")
	one := write("Köln 1.csv", "age\n1\n2\n3\n4\n5\n")
	two := write("bern.csv", "age\n50\n")
	c, err := cohort.Read(t.Context(), dictionary, []string{one, two}, cohort.Asked{})
	if err != nil || strings.Join(c.Names, " ") != "koeln-1 bern" || c.Tables[1].Columns["age"][0] != 50 {
		t.Errorf("%+v, %v", c, err)
	}
	parts, err := cohort.SplitFile(t.Context(), dir, dictionary, one, 3, cohort.Asked{})
	require.NoError(t, err)
	c, err = cohort.Read(t.Context(), dictionary, parts.Mappings, cohort.Asked{})
	if err != nil || len(c.Tables) != 3 || c.Tables[0].Rows != 2 || c.Tables[2].Rows != 1 || c.Tables[1].Columns["age"][1] != 5 {
		t.Errorf("%+v, %v", c, err)
	}
	for want, files := range map[string][]string{`would give the name "bern"`: {two, two},
		"no such file": {filepath.Join(dir, "nobody.csv")}} {
		if _, err := cohort.Read(t.Context(), dictionary, files, cohort.Asked{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestTablesOfTasks(t *testing.T) {
	for _, task := range []string{"heart", "pima", "diabetes442"} {
		if c, err := cohort.FromTask(t.Context(), task, realdata.Of(t, task), 0, 1); err != nil || len(c.Tables) != 4 {
			t.Errorf("%s: %+v, %v", task, c, err)
		}
	}
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// upgradedTestnet returns a stopped testnet in which Bern has an open proposal without the key computation. keys follow its dictionary.
func upgradedTestnet(t *testing.T, name, keys string) *workspace {
	w := newWorkspace(t, "guide")
	w.startTestnet(threeTables).stop()

	home := filepath.Join(w.dir, "testnet", "bern")
	members, err := roster.Read(filepath.Join(home, node.RosterFile))
	require.NoError(t, err)
	id, err := identity.Load(home)
	require.NoError(t, err)
	self, _ := members.Find(id.Public())
	log, err := noticelog.Open(home, members, self)
	require.NoError(t, err)

	p := &proposal.Proposal{Time: time.Now().UTC().Truncate(time.Second), Files: map[string][]byte{
		proposal.StudyFile: []byte("name = \"" + name + "\"\ndictionary = \"dictionary.toml\"\n" + keys),
		"dictionary.toml":  []byte(w.read("dictionary.toml")),
	}}
	p.Place, p.Number, err = log.Book.FreePlace(self, nil)
	require.NoError(t, err)
	require.NoError(t, log.Append(log.Book.Sign(proposal.Notice{By: self, Proposal: p}, id.Sign)))
	require.NoError(t, log.Close())
	return w
}

func TestAfterAnUpgradeALineReturnsItsStudyOrAsksForAgain(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const call = `"Question 1" = "nnet(readmitted ~ ., adaptive = TRUE, revision = 6)"`
	w := upgradedTestnet(t, "ask-000000", "\n[analysis]\n"+call+"\n\n[privacy]\nepsilon = 3.0\n")
	w.write("bern.toml", w.read("dictionary.toml"))
	defer w.startTestnet("").stop()

	const line = "study propose --home testnet/bern --outcome readmitted --privacy 3"
	w.expect(w.run(exitOK, line), "Nothing was proposed", "ask-000000")
	for _, other := range []string{" --model mlp", " --dictionary bern.toml --without age"} {
		w.expect(w.run(exitInput, line+other), "the study ask-000000 of", "has the same outcome", "spends the budget again", "add --again")
	}

	const other = line + " --model mlp --dictionary bern.toml"
	hash := hashInJSON.FindStringSubmatch(w.run(exitOK, other+" --again --json"))[1]
	w.expect(w.run(exitOK, other), "Nothing was proposed", hash[:12])
}

func TestATestnetResumesWithTheStudyOfItsRelease(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := upgradedTestnet(t, "ask-000000", "privacy.epsilon = 3\nanalysis.Q = 'nnet(readmitted ~ age, rounds = 2)'\n")
	p := w.startTestnet("")
	await.Until(t, "Aachen has the proposal", func() bool {
		_, err := service.NewClient(filepath.Join(w.dir, "testnet", "aachen")).Look(t.Context(), "ask-000000")
		return err == nil
	})
	p.stop()

	p = w.startTestnet(threeTables + " --outcome readmitted")
	defer p.stop()
	w.expect(p.output(), "resumes with its study ask-000000")
	if listed := w.run(exitOK, "study list --home testnet/bern"); len(regexp.MustCompile(`(?m)^ask-`).FindAllString(listed, -1)) != 1 {
		t.Errorf("want only the stored training:\n%s", listed)
	}
}

func TestATestnetSaysThatAnUpgradeHasEndedItsStudy(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := upgradedTestnet(t, "ask-000000", "privacy.epsilon = 3\nanalysis.Q = 'nnet(readmitted ~ age, adaptive = TRUE, revision = 5)'\n")
	p := w.startTestnet("")
	await.Until(t, "the study has ended at Aachen", func() bool {
		l, err := service.NewClient(filepath.Join(w.dir, "testnet", "aachen")).Look(t.Context(), "ask-000000")
		return err == nil && l.State.Closed()
	})
	p.stop()

	p = w.startTestnet(threeTables + " --outcome readmitted")
	defer p.stop()
	if !p.prints("\nask-000000: ") || strings.Contains(p.output(), "approve") {
		t.Errorf("want why the study has ended, and no approval:\n%s", p.output())
	}
}

func TestClientsSayAgainAfterAnUpgrade(t *testing.T) {
	long.SkipUnlessInterpreters(t)
	t.Parallel()

	w := upgradedTestnet(t, "old", "analysis.A = 'table1(age)'\nanalysis.B = 'table1(sex)'\n")
	defer w.startTestnet("").stop()
	clients, err := filepath.Abs("../../clients")
	require.NoError(t, err)

	check := func(t *testing.T, advice string, command ...string) {
		run := exec.CommandContext(t.Context(), command[0], append(command[1:], w.program)...)
		run.Dir = w.dir
		run.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(clients, "python"), "PYTHONDONTWRITEBYTECODE=1", "R_LIBS="+w.dir)
		out, err := run.CombinedOutput()
		if text := string(out); err != nil || !strings.Contains(text, advice) || !strings.HasSuffix(strings.TrimSpace(text), "asked") {
			t.Errorf("want a stop with %s, and then a new study: %v\n%s", advice, err, out)
		}
	}
	t.Run("Python", func(t *testing.T) {
		check(t, "again=True", "python3", "-c", `import consilium, sys
f = consilium.Federation("testnet/bern", sys.argv[1], "dictionary.toml")
try:
    f.ask("table1(age)", purpose="Ages")
except consilium.ConsiliumError as stop:
    print(stop)
print(f.ask("table1(age)", purpose="Ages", again=True).state)`)
	})
	t.Run("R", func(t *testing.T) {
		if exec.Command("Rscript", "-e", "library(jsonlite)").Run() != nil {
			t.Skip("no R with jsonlite here: Debian's packages are r-base-core and r-cran-jsonlite")
		}
		if out, err := exec.Command("R", "CMD", "INSTALL", "-l", w.dir, filepath.Join(clients, "r")).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		check(t, "again = TRUE", "Rscript", "-e", `library(consilium); f <- federation("testnet/bern", commandArgs(TRUE), "dictionary.toml"); `+
			`try(ask(f, table1(sex), purpose = "Sexes", wait = FALSE)); `+
			`s <- ask(f, table1(sex), purpose = "Sexes", wait = FALSE, again = TRUE); cat(tail(studies(f)$state, 1))`)
	})
}

package main

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// reader types commands into a terminal, as a person who follows the guide does.
type reader struct {
	t       *testing.T
	dir     string
	host    string               // replaces 127.0.0.1, so that the ports are free
	printed map[string]string    // file with the output of the last command of each kind, such as "found"
	jobs    map[string]*exec.Cmd // in the background, by kind and home
	block   []string             // files with the output of the commands of the current block
	code    string               // file with the last code that was read out
	change  string               // a word of what Bern has proposed last: the members, or a key
}

var (
	codeBlock   = regexp.MustCompile("(?s)```(sh|)\n(.*?)```")
	commandKind = regexp.MustCompile(`^hospital-node ((?:study|keys) \w+|\w+) .*--home (\w+)`)
	backgrounds = regexp.MustCompile(`( 2>>?\S+)? &( \w+=\$!)?$`)
)

// TestGuide types the commands of docs/guide.md against four processes, and compares their output. The environment asks for a short
// key. Beyond what the guide says, Dresden's node is killed in the middle of the key ceremony.
func TestGuide(t *testing.T) {
	long.SkipUnlessSlow(t)

	t.Parallel()

	guide, err := os.ReadFile(filepath.Join("..", "..", "docs", "guide.md"))
	require.NoError(t, err)
	r := &reader{t: t, dir: t.TempDir(), host: long.Loopback(t), printed: map[string]string{}, jobs: map[string]*exec.Cmd{}}
	require.NoError(t, os.CopyFS(r.dir, os.DirFS(filepath.Join("..", "..", "examples", "guide"))))

	firstWeek, laterWeeks, _ := strings.Cut(string(guide), "## 7.")
	r.checkFirstWeek(r.followAll(firstWeek))

	r.followAll(laterWeeks)
	r.expect(r.printed["model"], `^A regression with selected curves and interactions\.\n`)
	rescored := r.read(r.path("rescored.csv"))
	if r.read(r.path("at-erfurt.csv")) != rescored {
		t.Error("Erfurt predicts otherwise than Bern's new model")
	}
	await.Until(t, "erfurt is a member", func() bool { return home.Has(r.path("erfurt"), node.RosterFile) })
}

// followAll types the commands of a part of the guide, and counts those of each hospital until a network is trained.
func (r *reader) followAll(guide string) map[string]int {
	typed := map[string]int{}
	for _, block := range codeBlock.FindAllStringSubmatch(guide, -1) {
		if block[1] == "" {
			r.expectShown(block[2])
			continue
		}

		r.block = nil
		for line := range strings.Lines(block[2]) {
			trained := r.printed["study watch"] != ""
			home := r.follow(strings.TrimSpace(line))
			if !trained {
				typed[home]++
			}
		}
	}
	return typed
}

func (r *reader) checkFirstWeek(typed map[string]int) {
	t := r.t
	if typed["bern"] > 8 || max(typed["aachen"], typed["chur"], typed["dresden"]) > 6 {
		t.Errorf("commands until the network is trained: %v", typed)
	}
	r.expect(r.printed["found"], `Send each hospital its line, which works once`)
	expectAtMost(t, r.read(r.printed["found"]), 12, 70)
	// Each hindrance has a line, and their number depends on when Dresden's node was killed.
	expectAtMost(t, regexp.MustCompile(`(?m)^Paused: .*\n`).ReplaceAllString(r.read(r.printed["keys make"]), ""), 8, 80)
	r.expect(r.printed["study watch"], `Report: bern/results/readmission/index.html`)
	r.expect(r.printed["predict"], `500 of 500 patients have a prediction: probability p of readmitted = yes`)
	r.expect(r.printed["keys make"], `(?s)key of 512 bits.*Nobody holds it whole; any 3 of its 4 holders decrypt.*TEST KEY`)
	r.expect(r.printed["study results"], `(?s)A regression with selected curves .* = yes with an estimated AUC .* alone\..*Noise protects each patient`)
	r.expect(r.path("scored.csv"), `prediction,replaced,replaced_inputs,filled\n.*,0\.\d+,no,,`)
	for _, home := range []string{"aachen", "chur", "dresden"} {
		results := filepath.Join("results", "readmission", "results.json")
		await.Until(t, home+" has the results", func() bool { return cli.Exists(r.path(home, results)) })
		if r.read(r.path(home, results)) != r.read(r.path("bern", results)) {
			t.Errorf("%s has other results than bern", home)
		}
	}
	status := typeCommand(t, exitOK, "status", "--home", r.path("bern"))
	if !regexp.MustCompile(`(?m)^connected to aachen(.|\n)*^  aachen +direct +20\d\d-.* \d+\.\d+\.\d+ `).MatchString(status) {
		t.Errorf("status has no table of members:\n%s", status)
	}
}

// checkApproval checks that an approver decides from a short text, even with the warning of a test key.
func (r *reader) checkApproval(text string) {
	if n := len(strings.Fields(text)); n > 250 || !regexp.MustCompile(`(?s)Protection .*encrypted.*epsilon = 3.* 1\. `).MatchString(text) {
		r.t.Errorf("want the protection, epsilon and a risk in at most 250 words, got %d:\n%s", n, text)
	}
}

// follow waits until a line of the guide is due, types it, and returns the hospital that it belongs to.
func (r *reader) follow(line string) (home string) {
	if line == "kill -9 $chur" {
		await.Until(r.t, "the training has begun", func() bool { return r.study("bern").TrainingRound >= 4 || r.study("bern").State.Closed() })
		r.kill("run chur")
		require.NoError(r.t, os.RemoveAll(r.path("chur", "results"))) // as if it had yet to save its first model
		return ""
	}
	if strings.HasPrefix(line, "sed ") {
		r.run("sed", "", line)
		return ""
	}
	parts := commandKind.FindStringSubmatch(line)
	if parts == nil {
		r.t.Fatalf("the guide has a line that this test cannot type: %s", line)
	}
	kind := parts[1]
	home = parts[2]

	switch kind {
	case "found":
		r.change = "heart"
	case "keys make":
		r.change = "Paillier"
	case "invite":
		r.change = "erfurt"
	case "join":
		invitations := cmp.Or(r.printed["invite"], r.printed["found"])
		await.Until(r.t, "bern's node listens", func() bool { return len(r.jobs) > 1 || strings.Contains(r.read(r.printed["run"]), "to join") })
		line = strings.Replace(line, "INVITATION", r.find(invitations, home+`:\n.* join (hn1-\w+)`), 1)
	case "confirm":
		line = strings.Replace(line, "CODE", r.find(r.code, `confirm ([\w-]{19})`), 1)
		r.awaitProposal(home)
	case "study propose":
		if r.printed[kind] == "" {
			r.interruptCeremony()
			require.NoError(r.t, r.jobs["keys make bern"].Wait())
		}
	case "study show", "study approve":
		await.Until(r.t, home+" has the study", func() bool { return r.study(home).State == proposal.Asked })
		if r.printed["study watch"] == "" && home == "chur" {
			r.checkApproval(typeCommand(r.t, exitOK, "study", "show", "readmission", "--home", r.path(home)))
		}
	}

	r.run(kind, home, line)
	if kind == "code" || kind == "keys make" {
		r.code = r.printed[kind]
	}
	return home
}

// run starts a command, and waits for its success unless the line sends it into the background.
func (r *reader) run(kind, home, line string) {
	out, err := os.CreateTemp(r.dir, "output")
	require.NoError(r.t, err)
	defer out.Close()
	r.printed[kind] = out.Name()
	r.block = append(r.block, out.Name())

	ctx, cancel := await.Context(r.t)
	args := words.SplitCommand(strings.ReplaceAll(backgrounds.ReplaceAllString(line, ""), "127.0.0.1", r.host))
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = r.dir
	cmd.Stdin = strings.NewReader("y\n")
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "HOSPITAL_NODE_") }),
		"HOSPITAL_NODE_BITS=512", "HOSPITAL_NODE_INSECURE_TEST_KEY=true")
	require.NoError(r.t, cmd.Start())
	r.t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // ended by now
		if r.t.Failed() {
			r.t.Logf("%s\n%s", line, r.read(out.Name()))
		}
	})

	if backgrounds.MatchString(line) {
		r.jobs[kind+" "+home] = cmd
	} else if err := cmd.Wait(); err != nil {
		r.t.Fatalf("%s: %v", line, err)
	}
}

// awaitProposal waits until a hospital has heard what Bern proposed last: the members, or a key. Its status is an error for a
// moment between the two, while the node begins to run under the new roster.
func (r *reader) awaitProposal(home string) {
	proposed := regexp.MustCompile(` proposes? .*` + r.change)
	await.State(r.t, home+" has the proposal", func() (string, bool) {
		var status strings.Builder
		execute(r.t.Context(), []string{"status", "--home", r.path(home)}, &status, &status)
		return status.String(), home == "bern" || proposed.MatchString(status.String())
	})
}

// interruptCeremony kills Dresden's node once it takes part in the ceremony, and starts it again.
func (r *reader) interruptCeremony() {
	dir := r.path("dresden")
	await.Until(r.t, "dresden makes the key", func() bool {
		current, err := home.Roster(dir)
		require.NoError(r.t, err)
		progress, err := invitation.ReadKeyProgress(dir, current.Hash().String())
		require.NoError(r.t, err)
		return current.JointKey || strings.HasPrefix(progress.Line, "Making") && cli.Exists(filepath.Join(dir, "keygen.checkpoint"))
	})

	r.kill("run dresden")
	r.run("run", "dresden", "hospital-node run --home dresden &")
}

func (r *reader) kill(job string) {
	require.NoError(r.t, r.jobs[job].Process.Kill())
	_ = r.jobs[job].Wait() // reports the signal
}

// study returns the guide's study as a hospital's node lists it, or the zero value if that does not know it yet.
func (r *reader) study(home string) service.Listed {
	listed, err := service.NewClient(r.path(home)).Look(r.t.Context(), "readmission")
	if err != nil {
		return service.Listed{}
	}
	return *listed
}

// find waits until a command has printed something, and returns the pattern's group.
func (r *reader) find(file, pattern string) string {
	var found []string
	await.Until(r.t, "a command prints "+pattern, func() bool {
		found = regexp.MustCompile(pattern).FindStringSubmatch(r.read(file))
		return found != nil
	})
	return found[1]
}

var (
	// unstableLine matches what only some runs print, and the codes.
	unstableLine = regexp.MustCompile(`^round |^Chur |Waiting (for|until)|^(\w{4} ){3}\w{4}\n`)
	// unstablePart matches an elision, and what differs from run to run within a line: an invitation, a date, a figure, and
	// whatever depends on the round that was chosen.
	unstablePart = regexp.MustCompile(` ?(…|hn1-\w+|\d+ January|\d+(\.\d+)?) ?`)
)

// expectShown checks that the commands of the last block have printed the stable lines that the guide shows below them.
func (r *reader) expectShown(shown string) {
	var printed string
	for _, file := range r.block {
		printed += r.read(file)
	}

	for line := range strings.Lines(shown) {
		parts := unstablePart.Split(strings.Join(strings.Fields(line), " "), -1)
		for i, part := range parts {
			parts[i] = strings.ReplaceAll(regexp.QuoteMeta(part), " ", " +")
		}
		pattern := regexp.MustCompile("(?m)^ *" + strings.Join(parts, ".*") + " *$")
		if !unstableLine.MatchString(line) && !pattern.MatchString(printed) {
			r.t.Errorf("the guide shows a line that its commands have not printed: %s", line)
		}
	}
}

func (r *reader) expect(file, pattern string) {
	if text := r.read(file); !regexp.MustCompile(pattern).MatchString(text) {
		r.t.Errorf("%s is not in:\n%s", pattern, text)
	}
}

func (r *reader) path(names ...string) string { return filepath.Join(r.dir, filepath.Join(names...)) }

func (r *reader) read(file string) string {
	data, err := os.ReadFile(file)
	require.NoError(r.t, err)
	return string(data)
}

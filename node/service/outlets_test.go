package service

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

// hiddenStudy is a study with two worlds: two sets of tables that differ only in what the study hides from readers.
type hiddenStudy struct {
	name      string
	text      string
	table     func(world, hospital int) string
	rejected  bool // by the last member
	aborted   bool
	processes bool   // it runs in real time
	exported  string // the results in an export
}

const (
	hiddenDictionary = `[variable]
age = { range = [18, 110] }
sex = { levels = ["female", "male"] }
hiv = { levels = ["no", "yes"] }
`
	hiddenTask = `name = "hiv"
max_rows = 400
table = { header = true }
feature = [{ column = "age", kind = "number", min = 0, max = 120 }, { column = "sex", kind = "category", levels = ["female", "male"] }]
label = { rule = "ill > 0" }
model = { kind = "logistic" }
training = { trainer = "fedsgd", rounds = 1, rate = 1.0 }
fixed_point = { fraction_bits = 32, range = 1000000.0 }
single_file = { file = "all.csv", hospitals = 3 }
`
	bySums     = "task = \"task.toml\"\nneeds = 3\ntest_fraction = 0.0\n" // test patients are drawn anew in each run
	byShares   = "task = \"task.toml\"\nscheme = \"spdz\"\n[spdz]\npassive = true\n"
	withTables = "dictionary = \"d.toml\"\n"
)

var hiddenStudies = []hiddenStudy{
	{
		name:     "questions",
		text:     withTables + "[analysis]\nHIV = \"table(sex, hiv)\"\n",
		table:    swappedCells,
		exported: "answer-1.csv index.html study.json",
	},
	{name: "task", text: bySums, table: rotatedTables, rejected: true, exported: "model.json study.json"},
	{name: "aborted", text: bySums, table: rareLevel, rejected: true, aborted: true, exported: "study.json"},
	{name: "predictions", text: byShares + "reveal = \"predictions\"\n", table: rotatedTables, exported: "study.json"},
	{
		name:     "shared-questions",
		text:     withTables + "reveal = \"coefficients\"\n[analysis]\nAge = \"lm(age ~ sex)\"\n",
		table:    rotatedTables,
		exported: "answer-1.csv index.html model-1.json study.json",
	},
	{
		name:      "program",
		text:      withTables + "needs = 3\nrounds = 1\ntick = \"20ms\"\n[program]\nfile = \"program.toml\"\n",
		table:     rotatedTables,
		rejected:  true,
		processes: true,
		exported:  "curve.csv model.safetensors program.toml study.json trained.json",
	},
}

// tableOfCells returns patients with these counts of sex by hiv, and ages that depend on seed.
func tableOfCells(seed int, cells ...int) string {
	text := "age,sex,hiv,ill\n"
	row := 0
	for cell, values := range []string{"female,no", "female,yes", "male,no", "male,yes"} {
		for range cells[cell] {
			row++
			text += fmt.Sprintf("%d,%s,%d\n", 30+(7*row+11*seed)%55, values, (row+seed)%2)
		}
	}
	return text
}

// swappedCells exchanges the diagonal of a table with a small cell, which changes neither the total nor a p-value.
func swappedCells(world, hospital int) string {
	if world == 0 {
		return tableOfCells(hospital, 30, 1, 20, 12)
	}
	return tableOfCells(hospital, 12, 1, 20, 30)
}

// rotatedTables passes the tables of the first three hospitals on, which changes no total.
func rotatedTables(world, hospital int) string {
	if hospital < 3 {
		hospital = (hospital + world) % 3
	}
	return tableOfCells(hospital, 15, 15, 15, 15)
}

// rareLevel has too few women in one world, and too few men in the other.
func rareLevel(world, hospital int) string {
	if world == 0 {
		return tableOfCells(hospital, 1, 0, 30, 29)
	}
	return tableOfCells(hospital, 30, 29, 1, 0)
}

// Non-interference: what readers and a member without approval get is the same in both worlds.
func TestHiddenDataReachNoOutlet(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range hiddenStudies {
		t.Run(c.name, func(t *testing.T) {
			var worlds [2]map[string]string
			for world := range worlds {
				if c.processes {
					worlds[world] = c.outlets(t, newRealFederation(t, 4), world)
					continue
				}
				synctest.Test(t, func(t *testing.T) { worlds[world] = c.outlets(t, newFederation(t, 4), world) })
			}

			var exported []string
			for _, outlet := range slices.Sorted(maps.Keys(worlds[0])) {
				if name, isResult := strings.CutPrefix(outlet, "results/"); isResult {
					exported = append(exported, name)
				}
				if a, b, differ := firstDifference(worlds[0][outlet], worlds[1][outlet]); differ {
					t.Errorf("%s depends on hidden data:\n%s\n%s", outlet, a, b)
				}
			}
			if got := strings.Join(exported, " "); got != c.exported || len(worlds[0]) != len(worlds[1]) {
				t.Errorf("an export has %s, want %s", got, c.exported)
			}
		})
	}
}

// outlets runs the study in a world. It returns the files of the first hospital's export and the notices of the last member, without
// what may differ for a good reason.
func (c hiddenStudy) outlets(t *testing.T, f *federation, world int) map[string]string {
	listed := c.run(t, f, world)
	home := f.Homes[0]
	require.NoError(t, os.WriteFile(filepath.Join(listed.Results, "unlisted.csv"), []byte(c.table(world, 0)), 0o600))

	var buffer bytes.Buffer
	_, err := record.Export(home, "h1", c.name, &buffer)
	require.NoError(t, err)
	archive, err := zip.NewReader(bytes.NewReader(buffer.Bytes()), int64(buffer.Len()))
	require.NoError(t, err)
	outlets := map[string]string{}
	for _, file := range archive.File {
		content, err := fs.ReadFile(archive, file.Name)
		require.NoError(t, err)
		outlets[file.Name] = string(content)
	}

	last := f.services[3]
	require.NoError(t, last.call(t.Context(), func() error {
		for _, n := range last.book.Notices() {
			outlets["notices"] += string(n.Encode()) + "\n"
		}
		return nil
	}))
	if c.rejected {
		outlets["study list"] = f.until(3, c.name, "is known", func(Listed) bool { return true }).Now
	}

	// The approvals arrive in any order, and between the study's lines stand the digests of others, which are salted.
	lines := slices.DeleteFunc(strings.Split(outlets["record.txt"], "\n"), func(line string) bool { return !strings.HasPrefix(line, "{") })
	if c.processes { // in real time, another hospital's notice can end the study before its last round is recorded
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, `"event":"round"`) })
		delete(outlets, "receipt.txt")
		header, _, _ := strings.Cut(outlets["results/model.safetensors"], "}}") // the weights are rounded at random
		outlets["results/model.safetensors"] = header
	}
	mask := newMask(t, home, listed.Hash)
	for i, line := range lines {
		lines[i] = mask(line)
	}
	slices.Sort(lines)
	outlets["record.txt"] = strings.Join(lines, "\n")

	for name, text := range outlets {
		outlets[name] = mask(text)
	}
	return outlets
}

// run runs the study to its end at all hospitals, and returns its listing at the first.
func (c hiddenStudy) run(t *testing.T, f *federation, world int) Listed {
	for i, home := range f.Homes {
		require.NoError(t, node.Settings{Name: "x", Program: strings.Join(trainertest.Command(), " ")}.Write(home))
		file := filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(file, []byte(c.table(world, i)), 0o600))
		_, err := tables.Add(t.Context(), home, file)
		require.NoError(t, err)
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}

	files := map[string][]byte{"d.toml": []byte(hiddenDictionary), "task.toml": []byte(hiddenTask)}
	if c.processes {
		program := &trainer.Bundle{Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
		cfg := trainer.Config{Command: trainertest.Command(), Folder: t.TempDir()}
		require.NoError(t, trainer.Inspect(t.Context(), cfg, program, trainer.Start{}))
		files["program.toml"] = program.Encode()
	}
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return !strings.Contains(c.text, name) })
	files[proposal.StudyFile] = fmt.Appendf(nil, "name = %q\n%s", c.name, c.text)
	_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(t, err)

	participants := 4
	if c.rejected {
		participants = 3
	}
	for _, i := range []int{3, 2, 1} {
		shown := f.until(i, c.name, "is known", func(Listed) bool { return true })
		_, err := NewClient(f.Homes[i]).Answer(t.Context(), c.name, Reply{Approve: i < participants, Hash: shown.Hash, Accept: exactly})
		require.NoError(t, err)
		f.until(0, c.name, "has the decision", func(l Listed) bool { return l.Decisions[i].Stage != "" })
	}

	var listed Listed
	for _, i := range []int{3, 0} {
		listed = f.until(i, c.name, "has ended everywhere", func(l Listed) bool {
			return !slices.ContainsFunc(l.Decisions[:participants], func(d Decision) bool { return d.Stage != proposal.Ended })
		})
	}
	if knowsWhy := strings.Contains(listed.Now, "too few patients"); knowsWhy != c.aborted || (listed.State == proposal.Over) != c.aborted {
		t.Fatalf("a participant reads: %s", listed.Now)
	}
	return listed
}

// mayDiffer lists what differs between two runs on the same tables, too.
var mayDiffer = []struct {
	pattern *regexp.Regexp
	why     string
}{
	{regexp.MustCompile(`\d{4}-\d\d-\d\d(T[0-9:.]+Z)?|\d+ [A-Z][a-z]+ \d{4}|\d\d:\d\d`), "times"},
	{regexp.MustCompile(`"signature":"[^"]*"`), "the members' keys are new in each run"},
	{regexp.MustCompile(`"folder": "[^"]*"`), "it is named by the study's hash"},
	{regexp.MustCompile(`,"sent":\{[^}]*\}`), "the traffic of a round includes whatever else was sent meanwhile"},
	{regexp.MustCompile(`"salt":"[A-Z2-7]{26}","sha256":"[0-9a-f]{64}"`), "the salted hash of a line"},
	{regexp.MustCompile(`Record lines .*|(?s:To check this: .*)`), "which confirmations have arrived"},
}

// newMask returns a function that removes mayDiffer, the study's ID, and those hashes of which the home shows that they are salted.
func newMask(t *testing.T, home, id string) func(string) string {
	hashes := []string{id}
	salts, err := os.ReadFile(filepath.Join(home, "record-salts.txt"))
	require.NoError(t, err)
	for opening := range strings.SplitSeq(string(salts), "\n") {
		hashes = append(hashes, fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Replace(opening, " ", "", 1)))))
	}

	// The other participants have the same salt, or their hashes would remain.
	if data, r := storedResult(t, home); len(r.Salt) >= 16 {
		hashes = append(hashes, fmt.Sprintf("%x", sha256.Sum256(data)))
	}

	return func(text string) string {
		for _, hash := range hashes {
			text = strings.ReplaceAll(text, hash, "HASH")
		}
		for _, field := range mayDiffer {
			text = field.pattern.ReplaceAllString(text, "")
		}
		return text
	}
}

// storedResult returns the result of a home's only study.
func storedResult(t *testing.T, home string) (data []byte, r result) {
	files, err := filepath.Glob(filepath.Join(home, "studies", "*", studyfiles.ResultFile))
	require.NoError(t, err)
	if len(files) != 1 {
		t.Fatalf("the home has the results %v", files)
	}
	data, err = os.ReadFile(files[0])
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(data, &r))
	return data, r
}

var decimal = regexp.MustCompile(`\d+\.\d+(e[-+]\d+)?`)

// firstDifference returns the first lines in which two texts differ. Decimals may differ in the fifth digit, since a computation on
// shares rounds at random.
func firstDifference(a, b string) (lineA, lineB string, differ bool) {
	near := func(a, b string) bool {
		x, _ := strconv.ParseFloat(a, 64)
		y, _ := strconv.ParseFloat(b, 64)
		return math.Abs(x-y) <= 1e-4*max(1, x)
	}

	linesA := strings.Split(a+"\n(end)", "\n")
	linesB := strings.Split(b+"\n(end)", "\n")
	for i := range min(len(linesA), len(linesB)) {
		a, b := linesA[i], linesB[i]
		sameWords := decimal.ReplaceAllString(a, "#") == decimal.ReplaceAllString(b, "#")
		if !sameWords || !slices.EqualFunc(decimal.FindAllString(a, -1), decimal.FindAllString(b, -1), near) {
			return a, b, true
		}
	}
	return "", "", false
}

// A member rejects a study, and signs after its end that it has ended there too. It gets neither the result nor the salt.
func TestRejecterGetsNoResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, "name = \"pilot\"\nneeds = 3\n"+small)
		f.wait(3, name, proposal.Asked)
		f.answer(3, name, false)
		f.answerAll(name, 1, 2)
		f.until(0, name, "has results", func(l Listed) bool { return l.Results != "" })
		f.wait(3, name, proposal.Finished)

		rejecter := f.badMember(3)
		study := rejecter.s.book.Studies()[0]
		end, _ := study.End()
		require.NoError(t, rejecter.send(1, rejecter.sign(proposal.Notice{By: 4, Statement: &end})))
		synctest.Wait()

		if _, _, err := rejecter.s.getResult(t.Context(), 1, study, signedResultsOf(study, f.Roster)); err == nil {
			t.Error("it gets the result")
		}
		asking, cancel := context.WithTimeout(t.Context(), saltTimeout)
		defer cancel()
		if _, ok := rejecter.s.askForSalt(asking, 1, study.ID); ok {
			t.Error("it gets the salt")
		}
		if d := f.wait(0, name, proposal.Finished).Decisions[3]; d.Stage != proposal.No {
			t.Errorf("its decision is now %+v", d)
		}
	})
}

// With f = 1 a fetched result needs two signers. Two salts of one result will do, and two results will not.
func TestFetchedResultNeedsEnoughSigners(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(0, "name = \"pilot\"\n"+small)
		f.answerAll(name, 1, 2, 3)
		for i := range 4 {
			f.until(i, name, "has results", func(l Listed) bool { return l.Results != "" })
		}
		fetcher := f.badMember(3).s
		study := fetcher.book.Studies()[0]
		await.Until(t, "it is connected", func() bool { return len(fetcher.hospital.Connected()) == 3 })

		signed := signedResults{signers: map[protocol.Hash]int{}, liars: 1}
		for i, state := range []string{"false", "true", "true"} {
			data, err := json.Marshal(result{State: []byte(state), Salt: []byte{byte(i)}})
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(f.services[i].resultPath(study), data, 0o600))
			signed.signers[sha256.Sum256(data)]++
		}

		if r, _, ok := fetcher.fetchResult(t.Context(), study, signed, []protocol.Party{1, 1, 2}); ok {
			t.Errorf("it accepts %q from one signer", r.State)
		}
		if r, _, ok := fetcher.fetchResult(t.Context(), study, signed, []protocol.Party{1, 2, 3}); !ok || string(r.State) != "true" {
			t.Errorf("it accepts %q: %v", r.State, ok)
		}
	})
}

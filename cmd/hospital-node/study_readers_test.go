package main

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/results/resultdir"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// studyReader is a command that takes the name or hash of a study.
type studyReader struct {
	mode      catalogue.Mode
	arguments string // up to the word
	fields    string // of its JSON that must never change for a study that has ended
}

const listedFields = "hash state ended person proposed_at needs answers asked_by results summary"

// The readers that would change a study have no effect on one that has ended, or lack their confirmation.
var studyReaders = map[string]studyReader{
	"study show":    {catalogue.Current, "", listedFields},
	"study watch":   {catalogue.Current, "", listedFields},
	"study approve": {catalogue.Current, "", ""},
	"study reject":  {catalogue.Current, "", ""},
	"study stop":    {catalogue.Current, "", ""},
	"study delete":  {catalogue.Current, "", ""},
	"data held-out": {catalogue.Current, "--out OUT", ""},
	"program check": {catalogue.Current, "--study", ""},
	"data check":    {catalogue.Current, "--study", ""},
	"data describe": {catalogue.Current, "--out OUT --study", ""},
	"study list":    {catalogue.Answered, "", listedFields},
	"study results": {catalogue.Answered, "", "hash hospitals"},
	"predict":       {catalogue.Folder, "TABLE --study", "predictions"},
	"model export":  {catalogue.Folder, "--study", "ok"},
}

func TestEveryReaderOfStudiesIsTested(t *testing.T) {
	others := []string{
		"record show", "record export", // cover all studies of a name: see checkExport
		"demo", "sim", "run", "testnet up", "study propose", // take a file
	}

	for commands := []*cobra.Command{newRoot(&cli.App{})}; len(commands) > 0; commands = commands[1:] {
		c := commands[0]
		commands = append(commands, c.Commands()...)

		path := strings.TrimPrefix(c.CommandPath(), "hospital-node ")
		takesStudy := c.Flags().Lookup("study") != nil || regexp.MustCompile(`STUDY|study .*NAME`).MatchString(c.UseLine())
		if _, tested := studyReaders[path]; takesStudy && !tested && !slices.Contains(others, path) {
			t.Errorf("%s takes a study: add it to studyReaders", path)
		}
	}
}

// TestReadersAgree takes a federation through its later weeks. After each event, every command and every link of Bern's page must
// still give each study as it ended, and take the name risk for the study that its mode says.
func TestReadersAgree(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	const (
		risk    = "--name risk --dictionary dictionary.toml --ask 'glm(readmitted ~ age, binomial)'"
		endless = "--name risk --exact --scheme shamir --ask 'nnet(readmitted ~ age, rounds = 1000, patience = 1000)'"
		private = "--name noisy --privacy 1 --dictionary dictionary.toml --ask 'table1(sex)'"
	)
	f := newAgeingFederation(t)
	first := f.conduct(risk)
	f.repeats = map[string]string{risk: first, private: f.conduct(private)}
	f.check("the first studies", first, first, first)

	f.write("bern.csv", strings.Join(strings.SplitAfter(f.read("bern.csv"), "\n")[:251], ""))
	f.expect(f.run(exitOK, "doctor --home bern"), "300 rows", "has changed", "data add")
	f.expect(f.run(exitOK, "data add --home bern"), "250 patients, 50 fewer")
	f.expect(f.run(exitOK, "study propose --home bern --quiet "+risk), "Nothing was proposed", "table has changed", "--again")
	f.check("a refresh", first, first, first)

	second := f.conduct(risk + " --again")
	f.repeats[risk] = second
	f.check("a repeated name", second, second, first)

	rejected := f.propose("--name risk --ask 'lm(bmi ~ age)'")
	f.until("study reject --home chur --reason 'no vote' "+rejected, "")
	f.awaitEnd(rejected)
	f.check("a rejection", rejected, second, first)

	stopped := f.propose(endless)
	f.approve(stopped)
	f.until("study list --home bern "+stopped, `Round ([3-9]|\d\d)`)
	f.run(exitOK, "study stop --home bern "+stopped)
	f.awaitEnd(stopped)
	f.check("a stop", stopped, second, first)

	f.write("phrase", "four plain words here")
	f.run(exitOK, "backup bern.age --home bern --passphrase-file phrase")
	f.nodes["bern"].stop()
	require.NoError(t, os.RemoveAll(f.path("bern")))
	f.run(exitOK, "restore bern.age --home bern --passphrase-file phrase")
	f.startNode("bern")
	f.until("study list --home bern", "")
	f.check("a restore", stopped, second, first)

	f.run(exitOK, "study delete --home bern --yes "+first)
	f.studies = f.studies[1:]
	f.check("a deletion", stopped, second, "")

	// Aachen comes first in the roster, so Bern's number changes twice.
	f.join("aachen", f.run(exitOK, "invite aachen --home bern"))
	f.confirm("aachen is new")
	f.expect(f.run(exitOK, "study propose --home bern "+private), "Nothing was proposed", "members")
	f.check("a join", stopped, second, "")

	f.run(exitOK, "remove chur --home bern")
	delete(f.nodes, "chur")
	f.confirm("chur leaves")
	f.check("a removal", stopped, second, "")
}

// ageingFederation is a federation of processes that Bern has founded, with what Bern's readers have said so far.
type ageingFederation struct {
	*workspace
	page    string // the address of Bern's
	nodes   map[string]*process
	studies []string          // the hashes of those that have ended, and are not deleted
	noted   map[string]string // by reader and hash
	repeats map[string]string // the study that each line of flags must return
}

func newAgeingFederation(t *testing.T) *ageingFederation {
	f := &ageingFederation{workspace: newWorkspace(t, "guide"), nodes: map[string]*process{}, noted: map[string]string{}}
	host := long.Loopback(t)
	f.page = host + ":12872"
	f.write("bern/config.toml", fmt.Sprintf("page = %q\n", f.page))
	invitations := f.run(exitOK, "found heart --home bern --data bern.csv --invite chur,dresden --address "+host+":12871")
	f.startNode("bern")
	f.join("chur", invitations)
	f.join("dresden", invitations)
	f.confirm("dresden")
	return f
}

func (f *ageingFederation) path(name string) string { return filepath.Join(f.dir, name) }
func (f *ageingFederation) startNode(name string)   { f.nodes[name] = f.start("run --home " + name) }

// until repeats a command, answering yes, until it succeeds and prints a pattern. It returns the pattern's last group.
func (f *ageingFederation) until(line, pattern string) string {
	f.t.Helper()
	var found []string
	await.State(f.t, line+" prints "+pattern, func() (string, bool) {
		cmd := exec.Command(f.program, words.SplitCommand(line)...)
		cmd.Dir = f.dir
		cmd.Stdin = strings.NewReader("y\n")
		out, err := cmd.CombinedOutput()
		found = regexp.MustCompile(pattern).FindStringSubmatch(string(out))
		return string(out), err == nil && found != nil
	})
	return found[len(found)-1]
}

func (f *ageingFederation) join(name, invitations string) {
	invitation := regexp.MustCompile(name + `:\n.* join (hn1-\w+)`).FindStringSubmatch(invitations)[1]
	f.write(name+"/config.toml", "page = 'off'\n")
	f.until(fmt.Sprintf("join %s --home %s --data %[2]s.csv", invitation, name), "")
	f.startNode(name)
}

// confirm puts the roster in force whose description has the given words.
func (f *ageingFederation) confirm(change string) {
	code := f.until("code --home bern", `(?s)`+change+`.*confirm ([\w-]{19})`)
	for name := range f.nodes {
		f.until("confirm "+code+" --home "+name, "")
	}
	await.Until(f.t, "Bern's node runs under the new roster", func() bool {
		status, err := node.ReadStatus(f.path("bern"))
		members, _ := roster.Read(f.path("bern/" + node.RosterFile))
		return err == nil && members != nil && len(members.Members) == len(f.nodes) && len(status.Connected) == len(f.nodes)-1
	})
	f.until("study list --home bern", "")
}

var hashInJSON = regexp.MustCompile(`"hash":"(\w{64})"`)

func (f *ageingFederation) propose(flags string) (hash string) {
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // studies of one second are ordered by their hashes
	return hashInJSON.FindStringSubmatch(f.run(exitOK, "study propose --json --home bern "+flags))[1]
}

func (f *ageingFederation) approve(hash string) {
	f.until("study approve --exact --home chur "+hash, "")
	f.until("study approve --exact --home dresden "+hash, "")
}

func (f *ageingFederation) conduct(flags string) (hash string) {
	hash = f.propose(flags)
	f.approve(hash)
	f.awaitEnd(hash)
	return hash
}

func (f *ageingFederation) awaitEnd(hash string) {
	await.State(f.t, "the study has ended everywhere", func() (*service.Listed, bool) {
		l, err := service.NewClient(f.path("bern")).Look(f.t.Context(), hash)
		isOpen := func(d service.Decision) bool { return d.Stage != proposal.Ended && d.Stage != proposal.No }
		return l, err == nil && !l.Saving && !slices.ContainsFunc(l.Decisions, isOpen)
	})
	f.studies = append(f.studies, hash)
}

// ask runs a reader at Bern. It returns its lasting fields, and the start of the hash that it says it uses, if it warns.
func (f *ageingFederation) ask(command, word string) (facts, using string) {
	reader := studyReaders[command]
	arguments := strings.NewReplacer("OUT", filepath.Join(f.t.TempDir(), "out"), "TABLE", f.path("chur.csv")).Replace(reader.arguments)
	line := append(strings.Fields(command+" "+arguments), word, "--json", "--quiet", "--home", f.path("bern"))
	var stdout, stderr bytes.Buffer
	execute(f.t.Context(), line, &stdout, &stderr)

	var fields map[string]any
	require.NoError(f.t, json.Unmarshal(stdout.Bytes(), &fields))
	if warning := regexp.MustCompile(`Using .*?\((\w{12})\)`).FindStringSubmatch(stderr.String()); warning != nil {
		using = warning[1]
	}
	if (fields["namesakes"] != nil) != (using != "") {
		f.t.Errorf("%s %s has the namesakes %v, and prints %q", command, word, fields["namesakes"], &stderr)
	}

	if list, isList := fields["studies"].([]any); isList {
		fields = list[0].(map[string]any)
	}
	for name := range strings.FieldsSeq(reader.fields) {
		facts += fmt.Sprintln(name, fields[name])
	}
	if command == "study show" && fields["results"] != "" {
		facts += strings.Join(regexp.MustCompile(`(?m)^  (Table|Patients|Leaves) .*`).FindAllString(fmt.Sprint(fields["text"]), -1), "\n")
	}
	return facts, using
}

// check tries all readers. meant has the study that the name risk stands for in each mode, or "" for none.
func (f *ageingFederation) check(event string, meant ...string) {
	f.t.Log("after", event)
	disagree := slices.ContainsFunc(meant, func(hash string) bool { return hash != "" && hash != meant[0] })

	for command, reader := range studyReaders {
		for _, hash := range f.studies {
			facts, using := f.ask(command, hash[:12])
			if noted, known := f.noted[command+hash]; known && facts != noted || using != "" {
				f.t.Errorf("%s %.12s warns of %q and gives\n%.900s\nwant no warning and\n%.900s", command, hash, using, facts, noted)
			}
			f.noted[command+hash] = facts
		}

		hash := meant[reader.mode]
		facts, using := f.ask(command, "risk")
		if hash != "" && (facts != f.noted[command+hash] || (using != "") != disagree || !strings.HasPrefix(hash, using)) {
			f.t.Errorf("%s risk warns of %q and gives\n%.900s\nwant study %.12s, with a warning: %v", command, using, facts, hash, disagree)
		}
	}

	f.checkExport("risk", meant...)
	for _, hash := range f.studies {
		f.checkExport(hash[:12], hash)
	}
	f.checkPage()
	f.checkRepeats()
}

// checkExport checks that the export of a word has the results of these studies, as far as they have any, and no others.
func (f *ageingFederation) checkExport(word string, hashes ...string) {
	file := filepath.Join(f.t.TempDir(), "proof.zip")
	typeCommand(f.t, exitOK, "record", "show", "--study", word, "--home", f.path("bern"))
	typeCommand(f.t, exitOK, "record", "export", word, "--home", f.path("bern"), "--out", file)
	archive, err := zip.OpenReader(file)
	require.NoError(f.t, err)
	defer archive.Close()

	var exported []byte
	descriptions, _ := fs.Glob(archive, "*/"+resultdir.AboutFile)
	for _, name := range descriptions {
		text, err := fs.ReadFile(archive, name)
		require.NoError(f.t, err)
		exported = append(exported, text...)
	}
	for _, hash := range f.studies {
		want := slices.Contains(hashes, hash) && strings.Contains(f.noted["study list"+hash], "/results/")
		if got := bytes.Contains(exported, []byte(hash)); got != want {
			f.t.Errorf("the export of %s has the results of %.12s: %v, want %v", word, hash, got, want)
		}
	}
}

// checkPage follows every link of Bern's page.
func (f *ageingFederation) checkPage() {
	link := f.until("page --for Office --home bern", `http://\S+`)
	site, _, _ := strings.Cut(link, "/enter/")
	jar, _ := cookiejar.New(nil)                                                                       // without options it cannot fail
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp", f.page) } // only browsers know bern.localhost
	browser := &http.Client{Jar: jar, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	response, err := browser.PostForm(link, url.Values{"passphrase": {"four plain words here"}})
	require.NoError(f.t, err)
	response.Body.Close()

	paths := []string{"/"}
	for i := 0; i < len(paths); i++ {
		response, err := browser.Get(site + paths[i])
		require.NoError(f.t, err)
		html, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != http.StatusOK {
			f.t.Errorf("%s: %s, %v", paths[i], response.Status, err)
		}
		for _, href := range regexp.MustCompile(`href="(/[^"#]*)`).FindAllSubmatch(html, -1) {
			paths = words.Add(paths, string(href[1]))
		}
	}

	for _, hash := range f.studies {
		if !slices.Contains(paths, "/studies/"+hash) || !slices.Contains(paths, "/record/"+hash) {
			f.t.Errorf("the page lacks a link to %.12s: %v", hash, paths)
		}
	}
}

// checkRepeats checks that no stored line adds a study or a charge.
func (f *ageingFederation) checkRepeats() {
	count := func() int {
		return len(regexp.MustCompile(`"event":"(asked|cost)"`).FindAllString(f.read("bern/"+record.File), -1))
	}

	before := count()
	for flags, hash := range f.repeats {
		f.expect(f.run(exitOK, "study propose --json --home bern "+flags), hash, `"proposed":false`, "Nothing was proposed", "--again")
	}
	if after := count(); after != before {
		f.t.Errorf("the record has %d proposals and charges, want %d", after, before)
	}
}

package browser

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const (
	dictionary = `[variable]
age        = { label = "Age at admission", unit = "years", range = [18, 110] }
sex        = { label = "Sex", levels = ["female", "male"] }
diabetes   = { label = "Diabetes", levels = ["no", "yes"] }
los        = { label = "Length of stay", unit = "days", range = [0, 365] }
readmitted = { label = "Readmission within 30 days", levels = ["no", "yes"] }
`
	readmission = `name = "readmission"
title = "Readmission within 30 days"
purpose = "Find out which patients need closer follow-up after they leave hospital."
legal_basis = "Art. 9(2)(j) GDPR, research"
dictionary = "dictionary.toml"
tick = "20ms"
[contact]
name = "Dr. Erika Muster, Cardiology"
phone = "+49 241 555 0100"
email = "erika.muster@aachen.example"
[documents]
"Ethics vote" = "ethics-vote.pdf"
"Study protocol" = "protocol.pdf"
[analysis]
"Patients" = "table1(age + sex + diabetes + los ~ readmitted)"
"Odds ratios" = "glm(readmitted ~ age + sex + diabetes + los, binomial)"
`
	predicting = `[analysis]
"Network" = "nnet(readmitted ~ age + sex + diabetes + los, hidden = 3, rounds = 600, test = 0.3)"
`
)

// write makes files in a folder.
func write(t *testing.T, folder string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// invented is a table of patients; one has no length of stay.
func invented(seed uint64, rows int) string {
	random := rand.New(rand.NewPCG(seed, 1))
	var b strings.Builder
	b.WriteString("age,sex,diabetes,los,readmitted\n")
	yesNo := func(share float64) string {
		if random.Float64() < share {
			return "yes"
		}
		return "no"
	}
	for i := range rows {
		age, sex, diabetes := 40+random.IntN(55), []string{"female", "male"}[random.IntN(2)], yesNo(0.26)
		los := fmt.Sprint(random.IntN(15))
		risk := 0.05 + 0.004*float64(age-40)
		if sex == "male" {
			risk += 0.15
		}
		if i == 7 {
			los = ""
		}
		fmt.Fprintf(&b, "%d,%s,%s,%s,%s\n", age, sex, diabetes, los, yesNo(risk))
	}
	return b.String()
}

// TestLife follows a study as a data-protection officer does who uses the keyboard alone: rejected with a reason, proposed anew, approved,
// run while a hospital is cut off, its results read, and its register entry printed.
func TestLife(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	names := []string{"aachen", "bern", "chur", "dresden"}
	var tables []string
	files := map[string]string{
		"dictionary.toml": dictionary, "first.toml": readmission, "ethics-vote.pdf": "%PDF-1.4 vote" + strings.Repeat("%\n", 106_000), "protocol.pdf": "%PDF-1.4 protocol",
		"second.toml": strings.Replace(readmission, `"readmission"`, `"readmission-2"`, 1),
		"false.toml":  strings.Replace(readmission, "ethics-vote.pdf", "page.pdf", 1), "page.pdf": "<!doctype html><script>",
		"network.toml": strings.NewReplacer(`"readmission"`, `"network"`, "Readmission within", "Predicting readmission within").Replace(
			readmission[:strings.Index(readmission, "[analysis]")]) + predicting,
	}
	for i, name := range names {
		files[name+".csv"] = invented(uint64(i), 300+30*i)
		tables = append(tables, filepath.Join(folder, name+".csv"))
	}
	write(t, folder, files)
	f := start(t, append(tables, "--lift-rules")...) // its two questions differ by a few patients
	propose := func(file string) (string, error) {
		return f.run("study", "propose", filepath.Join(folder, file), "--exact", "--home", f.home("aachen"), "--as", "Dr. Erika Muster")
	}
	f.until("No studies yet", "study", "list", "--home", f.home("dresden"))
	if out, err := propose("false.toml"); err == nil || !strings.Contains(out, "is not a PDF file") {
		t.Errorf("a web page is a document: %v, %s", err, out)
	}
	if out, err := propose("first.toml"); err != nil {
		t.Fatal(out)
	}
	f.until("Waits for your decision", "study", "list", "--home", f.home("dresden"))
	anna := open(t)
	dresden := f.enter(anna, "dresden", "Anna Weber")
	look(t, anna, "now", dresden+"/")
	do(t, anna, "reads", tabTo("Read and decide"), chromedp.KeyEvent(kb.Enter), says("does Dresden take part?"),
		says("390 of 390 patients."), says("of stay is missing for 1."), says("+49 241 555 0100"), says("No patient's record leaves Dresden."))
	f.until("Documents +Ethics vote, 212 kB\n", "study", "show", "readmission", "--home", f.home("dresden"))
	look(t, anna, "decide", "")
	do(t, anna, "wants to reject", tabTo("Reject …"), chromedp.KeyEvent(kb.Enter), says("Reject this study for all four hospitals?"))
	look(t, anna, "reject", "")
	do(t, anna, "rejects", tabTo("reason"), chromedp.KeyEvent("Smoking <b>is</b> missing."), tabTo("Reject and end the study"),
		chromedp.KeyEvent(kb.Enter), says("Dresden rejected: Anna Weber"))

	// The study is over only once the others have followed, which may be after the page has loaded.
	f.until("Rejected by Dresden", "study", "list", "--home", f.home("dresden"))
	do(t, anna, "reloads", chromedp.Reload(), says("Rejected by Dresden: “Smoking <b>is</b> missing.”"))

	if out, err := propose("second.toml"); err != nil {
		t.Fatal(out)
	}
	for _, name := range names[1:3] {
		f.until("Waits for your decision", "study", "list", "--home", f.home(name))
		f.until("Aachen|Chur|Dresden", "study", "approve", "readmission-2", "--home", f.home(name))
	}
	do(t, anna, "approves", chromedp.Navigate(dresden+"/"), tabTo("Read and decide"), chromedp.KeyEvent(kb.Enter), says("does Dresden take part?"),
		tabTo("note"), chromedp.KeyEvent("DSB-2026-118"), tabTo("Approve for Dresden"), chromedp.KeyEvent(kb.Enter), chromedp.WaitNotPresent("form.decide"))
	do(t, anna, "reads the results", says("Read the results"), tabTo("Read the results"), chromedp.KeyEvent(kb.Enter), says("In short"),
		says("Sex: male, compared with female"))
	look(t, anna, "results", "")
	do(t, anna, "takes the register entry", tabTo("Entry for your register"), chromedp.KeyEvent(kb.Enter), says("File number DSB-2026-118."),
		says("For you to add: until when."))
	look(t, anna, "register", "")
	look(t, anna, "record", dresden+"/record")
	look(t, anna, "studies", dresden+"/studies")
	look(t, anna, "not-found", dresden+"/studies/abc")
	f.cutOff(propose, anna, dresden)
}

// cutOff runs a study that goes on without Chur.
func (f *federation) cutOff(propose func(string) (string, error), anna context.Context, dresden string) {
	f.t.Helper()
	if out, err := propose("network.toml"); err != nil {
		f.t.Fatal(out)
	}
	for _, name := range []string{"bern", "chur", "dresden"} {
		f.until("network +asked", "study", "list", "--home", f.home(name))
		f.until(".", "study", "approve", "network", "--exact", "--home", f.home(name))
	}
	do(f.t, anna, "sees it run", chromedp.Navigate(dresden+"/"), says("is running."), click("h2 a"), says("Who takes part"),
		says("may reconstruct a patient's whole record"))
	f.until("(Step|Round) [1-9][0-9]", "study", "list", "--home", f.home("dresden"))
	f.must("testnet", "strike", "disconnect:chur", "--dir", f.dir)
	do(f.t, anna, "sees who is away", says("Chur is not connected. The others go on."), says("Dresden's own test examples"))
	look(f.t, anna, "running", "")
	look(f.t, anna, "hospitals", dresden+"/hospitals")
	f.must("testnet", "heal", "chur", "--dir", f.dir)
	f.until("network +finished", "study", "list", "--home", f.home("dresden"))
}

// TestLinks: a link from web mail reaches the study after signing in; a used one says what to do.
func TestLinks(t *testing.T) {
	t.Parallel()
	f := up(t)
	anna := open(t)
	link := f.must("page", "--for", "Anna Weber", "--home", f.home("east"))
	east := link[:strings.Index(link, "/enter/")]
	do(t, anna, "enters", chromedp.Navigate(link), signIn(), chromedp.Click(chromedp.CSS(".button")), says("does East take part?"))
	var study string
	do(t, anna, "signs out", keep(chromedp.Location(), &study), chromedp.Click(chromedp.CSS("footer button")), says("First time here?"))
	look(t, anna, "sign-in", "")
	do(t, anna, "follows a link", chromedp.Navigate(study), says("Passphrase"), chromedp.SendKeys("#name", "Anna Weber"),
		chromedp.SendKeys("#passphrase", "four plain words here"+kb.Enter), says("does East take part?"))
	look(t, anna, "link-used", link)
	do(t, anna, "reads on", says("This link no longer works."), chromedp.Navigate(east+"//evil.example"), says("This page does not exist."))
}

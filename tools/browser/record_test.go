package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestAKilledHospitalsRecord kills East in a training, and starts it again once the others have finished.
func TestAKilledHospitalsRecord(t *testing.T) {
	t.Parallel()
	dictionary, err := os.ReadFile("../../testnet/cohort/dictionaries/synthetic.toml")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	study := strings.NewReplacer("600", "10", "Who has", "https://example.org/"+strings.Repeat("protocol", 12)+" Who has").Replace(network)
	write(t, folder, map[string]string{"network.toml": study, "dictionary.toml": string(dictionary)})

	f := up(t, "--study", filepath.Join(folder, "network.toml"))
	anna := open(t)
	p := livePage{f, open(t)}
	p.do("holds the nodes", chromedp.Navigate(f.printed(`http://\S+`)), setPace("step"))

	east := f.enter(anna, "east", "Anna Weber")
	look(t, anna, "long-purpose", east+"/")
	do(t, anna, "opens the form", chromedp.Click(chromedp.CSS(".button")), chromedp.WaitVisible("form.decide"))
	look(t, anna, "long-purpose-study", "")
	for _, name := range []string{"east", "west"} {
		f.until("network +asked", "study", "list", "--home", f.home(name))
		f.must("study", "show", "network", "--home", f.home(name))
		f.must("study", "approve", "network", "--exact", "--home", f.home(name))
	}
	do(t, anna, "sees the form go", chromedp.WaitNotPresent("form.decide"), chromedp.Navigate(east+"/hospitals"), says("All other hospitals are connected."))

	p.do("trains a little", stepUntil(textIncludes("Round 2")))
	f.must("testnet", "strike", "kill:east", "--dir", f.dir)
	do(t, anna, "is warned", says("This page is out of date"))
	p.do("lets the others finish", press("pace/full"), says("The study has finished."))
	f.must("testnet", "heal", "east", "--dir", f.dir)
	f.until("results/network", "study", "watch", "network", "--home", f.home("east"))
	do(t, anna, "sees it come back", holds("stale.hidden", ""))
	look(t, anna, "hospitals", "")

	do(t, anna, "reads the record", chromedp.Navigate(east+"/record"), click(".lines summary"),
		says("totals over 3 or more hospitals. East was missing from step"))
	look(t, anna, "killed-record", "")
	do(t, anna, "reads the register", click(".acts a"), says("totals over the patients of 3 or more hospitals."), says("East was missing"))
	f.must("record", "verify", "--home", f.home("east"))
}

// TestTheBudgetBeforeAndAfterAStudy follows the default training, which is private.
func TestTheBudgetBeforeAndAfterAStudy(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	files := map[string]string{"dictionary.toml": dictionary}
	var tables []string
	names := []string{"aachen", "bern", "chur"}
	for i, name := range names {
		files[name+".csv"] = invented(uint64(i), 600)
		tables = append(tables, filepath.Join(folder, name+".csv"))
	}
	write(t, folder, files)
	f := start(t, tables...)
	f.printed("No study is proposed yet")

	f.must("study", "propose", "--outcome", "readmitted", "--name", "risk", "--dictionary", filepath.Join(folder, "dictionary.toml"),
		"--scheme", "shamir", "--home", f.home("aachen"))

	anna := open(t)
	chur := f.enter(anna, "chur", "Anna Weber")
	do(t, anna, "reads the budget", says("One study waits"), says("Studies have spent epsilon = 0.00"), says("5 trainings at epsilon = 3 remain"),
		click(".button"), says("does Chur take part?"), says("leaving enough for 4 more"))
	look(t, anna, "budget-before", "")
	do(t, anna, "approves", click("button[value=yes]"), chromedp.WaitNotPresent("form.decide"))

	f.until("risk +asked", "study", "list", "--home", f.home("bern"))
	f.must("study", "show", "risk", "--home", f.home("bern"))
	f.must("study", "approve", "risk", "--home", f.home("bern"))
	do(t, anna, "reads what remains", says("Read the results"), chromedp.Navigate(chur+"/"), says("Trains a model of"),
		says("4 trainings at epsilon = 3 remain"))
	look(t, anna, "budget-after", "")
}

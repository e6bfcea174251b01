package browser

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

const network = `name = "network"
purpose = "Who has heart disease?"
dictionary = "dictionary.toml"
tick = "20ms"
[analysis]
"Heart disease" = "nnet(disease ~ age + sex + chol, hidden = 3, rounds = 600, test = 0.3)"
`

// TestAPulledPlug: a hospital loses its network while a study runs, and is back: the others see it on their
// pages, and all hold one result.
func TestAPulledPlug(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	study := filepath.Join(folder, "network.toml")
	dictionary, err := os.ReadFile("../../testnet/cohort/dictionaries/synthetic.toml")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{study: []byte(network), filepath.Join(folder, "dictionary.toml"): dictionary} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	f := up(t, "--study", study)
	anna, ben := open(t), open(t)
	east := f.enter(anna, "east", "Anna Weber")
	f.enter(ben, "west", "Ben Gut")
	do(t, anna, "approves", approve("exact"))
	do(t, ben, "approves", approve("exact"))
	do(t, anna, "sees it run", chromedp.Navigate(east+"/"), says("network is running."), click("h2 a"), says("Who takes part"))
	f.until("Round [1-9][0-9]", "study", "list", "--home", f.home("east")) // it needs all in its first rounds
	f.must("testnet", "strike", "disconnect:south", "--dir", f.dir)
	do(t, anna, "sees the others go on", says("South is not connected. The others go on."))
	do(t, ben, "sees who is away", click("nav a[href='/hospitals']"), says("South cannot be reached"))
	do(t, anna, "sees what it brings her", says("East's own test examples"), says("East alone"))
	look(t, anna, "running", "")
	f.must("testnet", "heal", "south", "--dir", f.dir)
	do(t, ben, "sees it come back", says("All other hospitals are connected."))
	do(t, anna, "sees the end", says("Finished."))
	var results [][]byte
	for _, name := range []string{"north", "south", "east", "west"} {
		f.until("results/network", "study", "watch", "network", "--home", f.home(name))
		text, err := os.ReadFile(filepath.Join(f.home(name), "results", "network", "results.json"))
		if err != nil {
			t.Fatal(err)
		}
		if results = append(results, text); !bytes.Equal(text, results[0]) {
			t.Errorf("%s holds another result than north", name)
		}
	}
}

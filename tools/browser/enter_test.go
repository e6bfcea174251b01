package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestOnlyTheButtonDecides presses Enter in each field of the forms that approve and reject an exact study. The record must have what
// was typed after that, so it was the button that sent the form.
func TestOnlyTheButtonDecides(t *testing.T) {
	t.Parallel()
	dictionary, err := os.ReadFile("../../testnet/cohort/dictionaries/synthetic.toml")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	write(t, folder, map[string]string{"network.toml": network, "dictionary.toml": string(dictionary)})
	f := up(t, "--study", filepath.Join(folder, "network.toml"))
	f.must("testnet", "strike", "pause:south", "--dir", f.dir) // so that the study stays open

	anna := open(t)
	enter := chromedp.KeyEvent(kb.Enter)
	recorded := func(home, event, text string) {
		t.Helper()
		f.until(event, "record", "show", "--home", f.home(home))
		if record := f.must("record", "show", "--json", "--home", f.home(home)); !strings.Contains(record, text) {
			t.Fatalf("Enter has decided for %s: its record lacks %q:\n%s", home, text, record)
		}
	}

	var page string
	for _, home := range []string{"east", "west"} {
		do(t, anna, "has script only at East",
			command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: home == "west"}))
		page = f.enter(anna, home, "Anna Weber")
		do(t, anna, "presses Enter on the ticked box, and in a line of text", says("One study waits"), chromedp.Click(chromedp.CSS(".button")),
			chromedp.WaitVisible("form.decide"), chromedp.Click(chromedp.CSS("input[name=accept]")), enter,
			tabTo("note"), chromedp.KeyEvent("DSB"), enter, chromedp.KeyEvent("-118"), tabTo("Approve"), enter,
			chromedp.WaitNotPresent("form.decide"))
		recorded(home, "Anna Weber .* approved", "DSB-118")
	}

	do(t, anna, "presses Enter in the reason", chromedp.Navigate(page+"/studies"), chromedp.Click(chromedp.CSS("td a")),
		chromedp.Click(chromedp.CSS(`a[href$="/reject"]`)), chromedp.WaitVisible("#reason"), tabTo("reason"), chromedp.KeyEvent("Not"), enter,
		chromedp.KeyEvent("now"), chromedp.Click(chromedp.CSS("button[value=no]")))
	recorded("west", "Not", "Not now")
}

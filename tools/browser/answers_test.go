package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// wards returns 600 patients, of whom a third are in a ward with a name.
func wards(name string) string {
	text := "age,ward,died\n"
	for row := range 600 {
		text += fmt.Sprintf("%d,%s,%s\n", 30+row*7%50, []string{"east", "west", name}[row%3], []string{"no", "yes"}[row%7/5])
	}
	return text
}

// TestATableChangesUnderAnOpenApproval imports a new text while the form is open, and another after the approval.
func TestATableChangesUnderAnOpenApproval(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	write(t, folder, map[string]string{"aachen.csv": wards("south"), "bern.csv": wards("south"), "chur.csv": wards("south"),
		"wards.toml": "[variable]\nage = { range = [0, 120] }\nward = { levels = ['east', 'west', 'south'] }\ndied = { levels = ['no', 'yes'] }\n"})
	table := func(name string) string { return filepath.Join(folder, name+".csv") }
	f := start(t, table("aachen"), table("bern"), table("chur"))
	importWard := func(name string) (printed string) {
		write(t, folder, map[string]string{"bern.csv": wards(name)})
		return f.must("data", "add", table("bern"), "--home", f.home("bern"))
	}
	f.until("not decided", "study", "propose", "--name", "wards", "--outcome", "died", "--scheme", "shamir",
		"--dictionary", filepath.Join(folder, "wards.toml"), "--home", f.home("aachen"))
	f.until("Waits for your decision", "study", "list", "--home", f.home("bern"))

	anna := open(t)
	page := f.enter(anna, "bern", "Anna Weber")
	press := chromedp.Click(chromedp.CSS("button[value=yes]"))
	do(t, anna, "opens the approval", chromedp.Click(chromedp.CSS(".button")), chromedp.WaitVisible("form.decide"))
	importWard("harbour")
	do(t, anna, "is refused, and reads the new list", press, says("Your decision was not recorded."), says("Your table has new answers"),
		chromedp.Click(chromedp.CSS(`main a[href^="/studies/"]`)), says("“harbour”"), press, chromedp.WaitNotPresent("form.decide"))

	if printed := importWard("cellar"); !strings.Contains(printed, "waits for a new approval") {
		t.Fatalf("data add does not say that the study is held:\n%s", printed)
	}
	f.must("study", "approve", "wards", "--home", f.home("chur"))
	f.until("to decide here: wards", "status", "--home", f.home("bern"))
	do(t, anna, "is asked again", chromedp.Navigate(page), says("One study waits"), says("need your judgement"),
		chromedp.Click(chromedp.CSS(".button")), says("“cellar”"), says("waits until you approve it again"), press,
		chromedp.WaitNotPresent("form.decide"))

	f.must("study", "watch", "wards", "--home", f.home("chur"))
	model, err := os.ReadFile(filepath.Join(f.home("chur"), "results", "wards", "model-1.json"))
	if err != nil || !strings.Contains(string(model), "cellar") || strings.Contains(string(model), "harbour") {
		t.Errorf("want only the ward that was approved last in a peer's model (%v):\n%s", err, model)
	}
}

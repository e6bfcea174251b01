package browser

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// livePage is the testnet's page in a browser.
type livePage struct {
	*federation
	browser context.Context
}

// watch starts a training, and opens the address that `testnet up` prints first.
func watch(t *testing.T, browser context.Context, more ...string) livePage {
	t.Helper()
	p := livePage{start(t, append([]string{"--model", "mlp"}, more...)...), browser}
	p.do("opens the page", chromedp.EmulateViewport(1366, 768), chromedp.Navigate(p.printed(`http://\S+`)), says("train one model"))
	return p
}

func (p livePage) do(what string, actions ...step) {
	p.t.Helper()
	do(p.t, p.browser, what, actions...)
}

// holds waits until an expression is true. between is evaluated after each look, and may be empty.
func holds(expression, between string) step {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		for {
			done, err := chromedp.Evaluate[bool](fmt.Sprintf("Boolean(%s) || ((() => { %s })(), false)", expression, between))(ctx, tab)
			if err != nil || done {
				return err
			}
			if _, err := chromedp.Sleep(50*time.Millisecond)(ctx, tab); err != nil {
				return fmt.Errorf("%s does not hold: %w", expression, err)
			}
		}
	})
}

func has(selector string) string { return fmt.Sprintf("document.querySelector(%q)", selector) }

func textIncludes(text string) string {
	return fmt.Sprintf("document.body.innerText.includes(%q)", text)
}

// press clicks the button that sends an order, once it is enabled.
func press(order string) step {
	button := fmt.Sprintf("button[data-order=%q]:not([aria-disabled=true])", order)
	return chromedp.Steps(holds(has(button), ""), click(button))
}

func setPace(pace string) step {
	return chromedp.Steps(press("pace/"+pace), holds(has(fmt.Sprintf("[data-order='pace/%s'][aria-pressed=true]", pace)), ""))
}

// stepUntil presses "Next step" until an expression is true. It presses once at each gate that the page shows, so that no
// step is made unseen.
func stepUntil(expression string) step {
	return holds(expression, `const at = document.querySelector(".round").dataset.round + document.querySelector("th.next")?.innerText;
		const button = document.querySelector(".step[aria-disabled=false]");
		if (button && window.steppedAt !== at) { window.steppedAt = at; button.click(); }`)
}

// strike injects a fault by its button, at once or before a phase.
func strike(hospital, kind, phase string) step {
	return chromedp.Steps(
		click(fmt.Sprintf("tr[data-hospital=%q] a", hospital)),
		script(fmt.Sprintf("document.getElementById('aim').value = %q", phase)),
		press("hospitals/"+hospital+"/strike/"+kind),
	)
}

// shownRound is what the page's table says of a round. The lists name hospitals.
type shownRound struct {
	Title          string
	Number         int
	Updates, InSet []string
	Opened, HasSum []string
}

// readRound browses back to the latest round whose title a log entry begins with, and reads its table.
func (p livePage) readRound(entry string) (r shownRound) {
	p.t.Helper()
	const read = `(() => {
		const rows = (selector) => [...document.querySelectorAll(".round tbody tr" + selector)].map((row) => row.dataset.hospital);
		return { Title: document.querySelector(".round h2").firstChild.data.trim(), Number: +document.querySelector(".round").dataset.round,
			Updates: rows(":has(.main.done:not(.open))"), InSet: rows(".in"), Opened: rows(":has(.open.done)"), HasSum: rows(":has(.combine.done)") };
	})()`
	var sentence string
	p.do("finds the entry", says(entry), evaluate(
		fmt.Sprintf("[...document.querySelectorAll('.events span')].findLast((e) => e.innerText.includes(%q)).innerText", entry), &sentence))

	for p.do("reads the round", evaluate(read, &r)); !strings.Contains(strings.ToLower(sentence)+" ", strings.ToLower(r.Title)+" ") &&
		!strings.HasSuffix(strings.ToLower(sentence), strings.ToLower(r.Title)+"."); {
		earlier := has(fmt.Sprintf(".round[data-round='%d']", r.Number-1))
		p.do("goes back a round", click("[aria-label='Earlier round']"), holds(earlier, ""), evaluate(read, &r))
	}
	p.do("returns to the live round", click(".round .browse button"), holds(has(".round .browse button:first-child[aria-disabled=true]"), ""))
	return r
}

// recorded returns the hospitals in a round's sum, by a node's own history.
func (p livePage) recorded(hospital string, round int) (included []string) {
	p.t.Helper()
	files, _ := filepath.Glob(filepath.Join(p.home(hospital), "studies", "*", "history.jsonl"))
	if len(files) != 1 {
		p.t.Fatalf("the histories of %s are %v", hospital, files)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		p.t.Fatal(err)
	}

	for line := range bytes.Lines(text) {
		var report struct {
			Round    int
			Included []int
		}
		if json.Unmarshal(line, &report) == nil && report.Round == round {
			for _, party := range report.Included {
				included = append(included, fourHospitals[party-1])
			}
		}
	}
	return included
}

var fourHospitals = []string{"north", "south", "east", "west"}

// expectRound checks the round that a log entry is about, which the other three have opened without West, and compares its set with
// the history of each node that has finished it. A set of three will do, since a node that is starved of time misses a deadline.
func (p livePage) expectRound(entry string, hasWest bool) {
	p.t.Helper()
	r := p.readRound(entry)
	if slices.Contains(r.InSet, "west") != hasWest || slices.Contains(r.Updates, "west") != hasWest || len(r.InSet) < 3 ||
		slices.ContainsFunc(r.InSet, func(hospital string) bool { return !slices.Contains(r.Updates, hospital) }) ||
		!slices.Equal(r.Opened, fourHospitals[:3]) || len(r.HasSum) == 0 {
		p.t.Errorf("%s: the page shows %+v", entry, r)
	}
	for _, hospital := range r.HasSum {
		if own := p.recorded(hospital, r.Number); !slices.Equal(own, r.InSet) {
			p.t.Errorf("%s: the page shows the set %v, and %s has recorded %v", r.Title, r.InSet, hospital, own)
		}
	}
}

// TestDropoutsOnTheTestnetsPage kills a hospital after its update is in, a second one, and heals both. The nodes are held at the
// page's steps for most of it, so they compute only a few rounds.
func TestDropoutsOnTheTestnetsPage(t *testing.T) {
	t.Parallel()
	browser := open(t)
	for scheme, update := range map[string]string{"shamir": "deal", "masked": "mask", "paillier": "deal"} {
		t.Run(scheme, func(t *testing.T) {
			p := watch(t, browser, "--scheme", scheme)
			p.do("holds the nodes", press("pace/full"), holds(has(".training svg.rounds"), ""), setPace("step"),
				says("6 libp2p connections"), stepUntil(has("th.next[title^='Phase "+update+"']")))

			p.do("kills West once its update is in", strike("west", "kill", "open"), says("Kill: once it is in the agreed set."),
				stepUntil(`/West was killed[^]*finished without West/.test(document.body.innerText)`),
				says("3 of 4 hospitals go on without West."), says("3 libp2p connections"))
			p.expectRound("finished with the update of West", true)
			p.expectRound("finished without West", false)

			p.do("selects a post", click("tr[data-hospital=south] .cell."+update), says("South to "), says("/consilium/testnet/"),
				holds(`/^([0-9a-f]{8} ){7}/.test(document.querySelector(".bytes").innerText)`, ""))

			p.do("kills East before it posts", strike("east", "kill", update), stepUntil(textIncludes("before it had posted its update")),
				says("Paused: 2 of 4 hospitals are online, and 3 are needed."), says("1 libp2p connection"))
			if scheme == "paillier" {
				p.do("names the key", says("Test key: it protects nothing"))
				p.look("paused")
				p.do("has room for the longest state", holds(`[...document.querySelectorAll(".round tbody small")].every((e) => {
					const text = e.textContent;
					e.textContent = "repeats posts";
					const fits = e.scrollWidth <= e.clientWidth;
					e.textContent = text;
					return fits;
				})`, ""))
				p.do("moves nothing for those who ask", prefer("prefers-reduced-motion", "reduce"),
					holds(`getComputedStyle(document.querySelector(".posts line")).animationName === "none"`, ""))
			}

			p.do("heals both", press("pace/normal"), press("hospitals/west/heal"), press("hospitals/east/heal"),
				says("the study resumes"), holds(`/West.* back in the sum/.test(document.body.innerText)`, ""),
				says("4 hospitals train one model"), says("6 libp2p connections"))
			p.do("keeps the legend within its card", chromedp.EmulateViewport(1280, 800),
				holds(has(".legend .here")+" && (l => l.scrollWidth <= l.clientWidth)("+has(".legend")+")", ""))
			p.printed(`(?s)West was killed in round \d+, after its update was in the agreed set.*finished without West.*Paused: 2 of 4.*West.* back in the sum`)
		})
	}
}

// TestTestnetsPageByKeyboard injects a fault without a mouse, on a page that has no study to show.
func TestTestnetsPageByKeyboard(t *testing.T) {
	t.Parallel()
	p := livePage{up(t), open(t)}
	p.do("opens the page", chromedp.Navigate(p.printed(`http://\S+`)), says("waits for the decision of East and West"), says("6 libp2p connections"))
	p.look("waiting")
	p.do("disconnects West", tabTo("Disconnect"), chromedp.KeyEvent(kb.Enter), says("West was disconnected."), says("3 libp2p connections"))
	p.do("heals it", tabTo("Heal West"), chromedp.KeyEvent(" "), says("6 libp2p connections"))
	p.do("visits its own page", script("location = document.querySelector('.hospital a').href"), signIn(),
		click("nav a[href='/hospitals']"), says("All other hospitals are connected."), says("Last sum"), says("TCP"),
		click("details.card > summary"), says("peer ID 12D3Koo"))
	lookAt(t, p.browser, "hospitals", 1366, 768)
	lookAt(t, p.browser, "hospitals", 390, 844)
}

// look checks the page's contrast and width, and that it fits a laptop's screen.
func (p livePage) look(name string) {
	p.t.Helper()
	for _, screen := range [][2]int64{{390, 844}, {1360, 650}, {1366, 768}} {
		lookAt(p.t, p.browser, "testnet-"+name, screen[0], screen[1])
	}

	var overflowing []string
	p.do("fits the screen", evaluate(`[document.documentElement, ...document.querySelectorAll(".card, .round .scroll")]
		.filter((e) => e.scrollHeight > e.clientHeight + 1).map((e) => e.tagName + "." + e.className)`, &overflowing))
	if len(overflowing) > 0 {
		p.t.Errorf("%s: at 1366 × 768 these need scrolling: %v", name, overflowing)
	}
}

// TestAStoppedTestnetResumes presses Ctrl-C while the nodes are held, and again after the study has finished.
func TestAStoppedTestnetResumes(t *testing.T) {
	t.Parallel()
	flags := []string{"--model", "mlp", "--scheme", "masked", "--hospitals", "6", "--rounds", "4"}
	p := watch(t, open(t), flags[2:]...)
	resume := func() {
		p.stop()
		p.do("reads the way back", says("repeat the command `testnet up`"))
		p.launch(flags...)
		p.do("opens the new address", chromedp.Navigate(p.printed(`http://\S+`)), says("The testnet was resumed."))
	}

	const where = `document.querySelector(".round").dataset.round + document.querySelector("th.next")?.title`
	var held string
	p.do("holds the nodes", setPace("step"),
		stepUntil(has(".round:not([data-round='0']) th.next[title^='Phase mask']")), evaluate(where, &held))
	resume()
	p.do("finds the same hold", holds(has("[data-order='pace/step'][aria-pressed=true]"), ""), holds(fmt.Sprintf("%s === %q", where, held), ""),
		says("runs, with the scheme masked"), holds(has("[aria-label='Earlier round'][aria-disabled=false]"), ""))
	p.look("resumed")

	p.do("lets it finish", press("pace/full"), says("The study has finished."))
	resume()
	p.do("finds its rounds, and the table", holds(has(".round[data-round]"), ""), holds(has(".compared tbody tr:nth-child(7)"), ""),
		holds("!"+textIncludes("online again"), ""))
	look(t, p.browser, "testnet-result", "")
	p.do("reads all of it on a small laptop", chromedp.EmulateViewport(1366, 657),
		holds(`[...document.querySelectorAll(".result pre, .result .tip")].every((e) => e.clientHeight > 0 && e.scrollHeight <= e.clientHeight + 1)`, ""))
}

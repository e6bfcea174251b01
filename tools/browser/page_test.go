package browser

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

//go:embed contrast.js
var contrast string

// open is a browser of its own, which forgets all.
func open(t *testing.T, more ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	profile, err := os.MkdirTemp("", "consilium-browser-*")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(profile) }) // a browser that ends may write a file meanwhile
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.Flag("disable-quic", true),
		chromedp.UserDataDir(profile))
	options = append(options, more...)
	ctx, done := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(done)
	ctx, done = chromedp.NewContext(ctx)
	t.Cleanup(done)
	if err := chromedp.Do(ctx); err != nil { // the browser lives as long as this context
		t.Fatalf("start Chromium: %v", err)
	}
	return ctx
}

// hangs is when something hangs, also on a busy machine.
const hangs = 15 * time.Minute

func do(t *testing.T, browser context.Context, what string, actions ...step) {
	t.Helper()
	ctx, done := context.WithTimeout(browser, hangs)
	defer done()
	if err := chromedp.Do(ctx, actions...); err != nil {
		text, _ := chromedp.Run(browser, chromedp.Evaluate[string]("document.body.innerText"))
		t.Fatalf("%s: %v; the page says:\n%s", what, err, text)
	}
}

// step is an action without a result.
type step = chromedp.Action[chromedp.Void]

// keep makes a step of an action, and stores its result.
func keep[T any](action chromedp.Action[T], result *T) step {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) (err error) {
		*result, err = action(ctx, tab)
		return err
	})
}

// evaluate stores the value of an expression.
func evaluate[T any](expression string, result *T) step {
	return keep(chromedp.Evaluate[T](expression), result)
}

// script runs JavaScript for its effect.
func script(text string) step { return chromedp.Evaluate[chromedp.Void](text) }

// command sends one command of the DevTools protocol.
func command[P any](c cdp.Command[P, cdp.Empty], parameters P) step {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, c, parameters)
		return err
	})
}

// prefer sets a media feature, such as the colour scheme.
func prefer(feature, value string) step {
	return command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: feature, Value: value}}})
}

// says waits until the page has a text, also one that is still to be opened.
func says(text string) step {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		for {
			if has, err := chromedp.Evaluate[bool](fmt.Sprintf("document.body.innerText.includes(%q)", text))(ctx, tab); err == nil && has {
				return nil
			}
			if _, err := chromedp.Sleep(50*time.Millisecond)(ctx, tab); err != nil {
				return fmt.Errorf("it does not say %q: %w", text, err)
			}
		}
	})
}

// click is for a page that renews itself: it presses what is there at that moment.
func click(selector string) step {
	return script(fmt.Sprintf("document.querySelector(%q).click()", selector))
}

// tabTo presses the tab key until the element with this text has the focus, and fails if none comes to have it.
func tabTo(text string) step {
	return chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		for range 60 {
			if _, err := chromedp.KeyEvent(kb.Tab)(ctx, tab); err != nil {
				return err
			}
			has, err := chromedp.Evaluate[string]("document.activeElement.innerText || document.activeElement.id")(ctx, tab)
			if err != nil {
				return err
			}
			if strings.Contains(has, text) {
				return nil
			}
		}
		return fmt.Errorf("the tab key never comes to %q", text)
	})
}

// signIn is for the page of a link.
func signIn() step {
	return chromedp.Steps(says("Choose a passphrase"), tabTo("passphrase"), chromedp.KeyEvent("four plain words here"), chromedp.KeyEvent(kb.Enter), chromedp.WaitVisible("nav"))
}

// enter has somebody open the link to a hospital's page, and is where that is.
func (f *federation) enter(browser context.Context, home, name string) (page string) {
	f.t.Helper()
	link := f.must("page", "--for", name, "--home", f.home(home))
	do(f.t, browser, name+" opens the link", chromedp.Navigate(link), signIn())
	return link[:strings.Index(link, "/enter/")]
}

// approve is for the page on which a study waits. It ticks the boxes of some consents first.
func approve(consents ...string) step {
	steps := []step{chromedp.Click(chromedp.CSS(".button")), chromedp.WaitVisible("form.decide")}
	for _, code := range consents {
		steps = append(steps, chromedp.Click(chromedp.CSS("input[name=accept][value="+code+"]")))
	}
	return chromedp.Steps(append(steps, chromedp.Click(chromedp.CSS("button[value=yes]")), chromedp.WaitNotPresent("form.decide"))...)
}

// TestPage: two people who never open a terminal approve a study: one by keyboard alone, one without script.
func TestPage(t *testing.T) {
	t.Parallel()
	f := up(t)
	anna, ben := open(t), open(t)
	east := f.enter(anna, "east", "Anna Weber")
	look(t, anna, "waits", east+"/")
	do(t, anna, "by keyboard", says("One study waits for your decision."), tabTo("Read and decide"), chromedp.KeyEvent(kb.Enter), says("does East take part?"))
	look(t, anna, "study", "")

	// A colleague has opened the form of a rejection, which the approval turns into a withdrawal.
	var study string
	do(t, anna, "notes the address", keep(chromedp.Location(), &study))
	f.enter(ben, "east", "Eva Lang")
	do(t, ben, "wants to reject", chromedp.Navigate(study+"/reject"), says("Why does East reject it?"))
	do(t, anna, "approves", tabTo("note"), tabTo("Reject"), tabTo("Approve"), chromedp.KeyEvent(" "), says("West has not decided yet."))
	do(t, ben, "would withdraw", says("Withdraw East from this study?"), says("Why does East withdraw?"), says("What happens if you withdraw"))

	do(t, ben, "without script", command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}))
	f.enter(ben, "west", "Ben Gut")
	do(t, anna, "goes back", chromedp.Navigate(east+"/"), chromedp.WaitVisible("nav"))
	do(t, ben, "approves", approve())
	do(t, anna, "sees the end come by itself", says("Finished"))
	f.until("results/pilot", "study", "watch", "pilot", "--home", f.home("east"))

	do(t, anna, "reads the results", chromedp.Navigate(east+"/studies"), chromedp.Click(chromedp.CSS("td a")), says("Read the results"),
		chromedp.Click(chromedp.CSS("a.button")), says("What heart disease is related to"))
	look(t, anna, "results", "")
	for _, view := range []string{"", "studies", "hospitals", "record"} {
		look(t, anna, view, east+"/"+view)
	}
}

// look measures the contrast of a page, wide and narrow, light and dark, and keeps pictures in the folder
// CONSILIUM_PICTURES. An address of "" is the page that is open.
func look(t *testing.T, browser context.Context, name, address string) {
	t.Helper()
	if address != "" {
		do(t, browser, name, chromedp.Navigate(address), chromedp.WaitVisible(chromedp.CSS("main")))
	}
	for _, width := range []int64{1600, 1280, 390} {
		lookAt(t, browser, cmp.Or(name, "now"), width, 900)
	}
}

// lookAt is look for the open page on one screen.
func lookAt(t *testing.T, browser context.Context, name string, width, height int64) {
	t.Helper()
	for _, scheme := range []string{"light", "dark"} {
		var low []string
		var wide int64
		do(t, browser, name, prefer("prefers-color-scheme", scheme),
			chromedp.EmulateViewport(width, height), evaluate(contrast, &low), evaluate("document.documentElement.scrollWidth", &wide))
		if len(low) > 0 {
			t.Errorf("%s, %s, %d px: contrast below 4.5: %s", name, scheme, width, strings.Join(low, "; "))
		}
		if wide > width {
			t.Errorf("%s is %d px wide on a screen of %d", name, wide, width)
		}

		if folder := os.Getenv("CONSILIUM_PICTURES"); folder != "" {
			var png []byte
			do(t, browser, name, keep(chromedp.FullScreenshot(100), &png))
			if err := os.WriteFile(filepath.Join(folder, fmt.Sprintf("%s-%d-%s.png", name, width, scheme)), png, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestASeventhTabLoads opens more tabs than a browser has connections to one node, and returns to the first.
func TestASeventhTabLoads(t *testing.T) {
	t.Parallel()
	f := up(t)
	anna := open(t)
	east := f.enter(anna, "east", "Anna Weber")

	// Without a window every tab counts as shown, so the test says which are not.
	show := func(isShown bool) step {
		return script(fmt.Sprintf(`Object.defineProperty(document, "hidden", { value: %v, configurable: true });
			document.dispatchEvent(new Event("visibilitychange"))`, !isShown))
	}
	for address, text := range map[string]string{east + "/": "One study waits", f.printed(`http://\S+`): "libp2p connections"} {
		for range 8 {
			tab, closeTab := chromedp.NewContext(anna)
			t.Cleanup(closeTab)
			if err := chromedp.Do(tab); err != nil {
				t.Fatal(err)
			}
			do(t, tab, "opens another tab", chromedp.Navigate(address), says(text), show(false))
		}
	}

	do(t, anna, "leaves the first tab", show(false))
	f.must("study", "show", "pilot", "--home", f.home("east"))
	f.must("study", "approve", "pilot", "--home", f.home("east"))
	do(t, anna, "returns to it", show(true), says("Nothing waits for you."))
}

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
	if err := chromedp.Run(ctx); err != nil { // the browser lives as long as this context
		t.Fatalf("start Chromium: %v", err)
	}
	return ctx
}

// hangs is when something hangs, also on a busy machine.
const hangs = 5 * time.Minute

func do(t *testing.T, browser context.Context, what string, actions ...chromedp.Action) {
	t.Helper()
	ctx, done := context.WithTimeout(browser, hangs)
	defer done()
	if err := chromedp.Run(ctx, actions...); err != nil {
		var text string
		_ = chromedp.Run(browser, chromedp.Evaluate("document.body.innerText", &text))
		t.Fatalf("%s: %v; the page says:\n%s", what, err, text)
	}
}

// says waits until the page has a text, also one that is still to be opened.
func says(text string) chromedp.Action {
	return chromedp.ActionFunc(func(ctx context.Context) error {
		for {
			var has bool
			if err := chromedp.Evaluate(fmt.Sprintf("document.body.innerText.includes(%q)", text), &has).Do(ctx); err == nil && has {
				return nil
			}
			if err := chromedp.Sleep(50 * time.Millisecond).Do(ctx); err != nil {
				return fmt.Errorf("it does not say %q: %w", text, err)
			}
		}
	})
}

// click is for a page that renews itself: it presses what is there at that moment.
func click(selector string) chromedp.Action {
	return chromedp.Evaluate(fmt.Sprintf("document.querySelector(%q).click()", selector), nil)
}

// tabTo presses the tab key until the element with this text has the focus, and fails if none comes to have it.
func tabTo(text string) chromedp.Action {
	return chromedp.ActionFunc(func(ctx context.Context) error {
		for range 60 {
			if err := chromedp.KeyEvent(kb.Tab).Do(ctx); err != nil {
				return err
			}
			var has string
			if err := chromedp.Evaluate("document.activeElement.innerText || document.activeElement.id", &has).Do(ctx); err != nil {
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
func signIn() chromedp.Action {
	return chromedp.Tasks{says("Choose a passphrase"), tabTo("passphrase"), chromedp.KeyEvent("four plain words here"), chromedp.KeyEvent(kb.Enter), chromedp.WaitVisible("nav")}
}

// enter has somebody open the link to a hospital's page, and is where that is.
func (f *federation) enter(browser context.Context, home, name string) (page string) {
	f.t.Helper()
	link := f.must("page", "--for", name, "--home", f.home(home))
	do(f.t, browser, name+" opens the link", chromedp.Navigate(link), signIn())
	return link[:strings.Index(link, "/enter/")]
}

// approve is for the page on which a study waits. It ticks the boxes of some consents first.
func approve(consents ...string) chromedp.Action {
	tasks := chromedp.Tasks{chromedp.Click(".button", chromedp.ByQuery), chromedp.WaitVisible("form.decide")}
	for _, code := range consents {
		tasks = append(tasks, chromedp.Click("input[name=accept][value="+code+"]", chromedp.ByQuery))
	}
	return append(tasks, chromedp.Click("button[value=yes]", chromedp.ByQuery), chromedp.WaitNotPresent("form.decide"))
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
	do(t, anna, "approves", tabTo("note"), tabTo("Reject"), tabTo("Approve"), chromedp.KeyEvent(" "), says("West has not decided yet."))

	do(t, ben, "without script", emulation.SetScriptExecutionDisabled(true))
	f.enter(ben, "west", "Ben Gut")
	do(t, anna, "goes back", chromedp.Navigate(east+"/"), chromedp.WaitVisible("nav"))
	do(t, ben, "approves", approve())
	do(t, anna, "sees the end come by itself", says("Finished"))
	f.until("results/pilot", "study", "watch", "pilot", "--home", f.home("east"))

	do(t, anna, "reads the results", chromedp.Navigate(east+"/studies"), chromedp.Click("td a", chromedp.ByQuery), says("Read the results"),
		chromedp.Click("a.button", chromedp.ByQuery), says("What heart disease is related to"))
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
		do(t, browser, name, chromedp.Navigate(address), chromedp.WaitVisible("main", chromedp.ByQuery))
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
		do(t, browser, name, emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}),
			chromedp.EmulateViewport(width, height), chromedp.Evaluate(contrast, &low), chromedp.Evaluate("document.documentElement.scrollWidth", &wide))
		if len(low) > 0 {
			t.Errorf("%s, %s, %d px: contrast below 4.5: %s", name, scheme, width, strings.Join(low, "; "))
		}
		if wide > width {
			t.Errorf("%s is %d px wide on a screen of %d", name, wide, width)
		}

		if folder := os.Getenv("CONSILIUM_PICTURES"); folder != "" {
			var png []byte
			do(t, browser, name, chromedp.FullScreenshot(&png, 100))
			if err := os.WriteFile(filepath.Join(folder, fmt.Sprintf("%s-%d-%s.png", name, width, scheme)), png, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

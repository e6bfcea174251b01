package browser

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

var pictures = flag.String("pictures", "", "the folder to which TestPictures writes the manual's pictures")

// readmeStudy is what the README's commands have in common.
var readmeStudy = strings.Fields("../../examples/dropouts/patients.csv --outcome readmitted --model mlp --scheme paillier")

func pastRound(round int) string {
	return fmt.Sprintf(`+/^Round (\d+)/.exec(document.querySelector(".round h2").innerText)?.[1] >= %d`, round)
}

func savePicture(t *testing.T, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(*pictures, name), data, 0o644); err != nil || len(data) > 500_000 {
		t.Errorf("%s has %d bytes: %v", name, len(data), err)
	}
}

// TestPictures makes the pictures of the README and the manual by their commands, and looks at the testnet's page with 16 hospitals:
//
//	go -C tools test ./browser -run TestPictures -pictures ../../docs/figures
func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("name their folder with -pictures")
	}
	browser := open(t)
	do(t, browser, "prefers light", prefer("prefers-color-scheme", "light"))

	t.Run("effects", func(t *testing.T) {
		var png []byte
		do(t, browser, "takes the picture", chromedp.EmulateViewport(1120, 900, chromedp.EmulateScale(1.5)),
			chromedp.Navigate("file://"+filepath.Join(rehearse(t, "demo", readmeStudy...), "index.html")),
			script(`document.querySelectorAll(".effects figure:nth-child(n+5)").forEach((weaker) => weaker.remove());
				document.querySelector(".effects .plots").style.padding = ".5rem"`),
			keep(chromedp.Screenshot(chromedp.CSS(".effects .plots")), &png))
		savePicture(t, "effects.png", png)
	})

	t.Run("absences", func(t *testing.T) {
		sweep := strings.Fields("--hospitals 8 --split readmitted:0.3 --away 0,0.1,0.3 --runs 10")
		svg, err := os.ReadFile(filepath.Join(rehearse(t, "sim", append(sweep, readmeStudy...)...), "overview.svg"))
		if err != nil {
			t.Fatal(err)
		}
		savePicture(t, "absences.svg", svg)
	})

	t.Run("testnet", func(t *testing.T) { pictureTestnet(t, browser) })

	t.Run("16", func(t *testing.T) {
		p := watch(t, browser, "--hospitals", "16")
		p.do("trains with dropouts", holds(pastRound(3), ""), strike("lake", "kill", "deal"), holds(pastRound(6), ""),
			strike("coast", "lossy", ""), setPace("step"), stepUntil(has("th.next[title^='Phase open']")))
		p.look("16")
	})
}

func pictureTestnet(t *testing.T, browser context.Context) {
	// Only a terminal gets the slow pace by itself.
	p := livePage{start(t, readmeStudy...), browser}
	p.do("opens the page", chromedp.EmulateViewport(1366, 768), chromedp.Navigate(p.printed(`http://\S+`)), setPace("normal"),
		says("This sum gives"))
	p.look("preparation")

	p.do("trains with a dropout", holds(pastRound(3), ""), strike("hospital-2", "kill", "deal"), holds(pastRound(7), ""),
		press("hospitals/hospital-2/heal"), says("back in the sum"), holds(pastRound(13), ""), setPace("step"),
		stepUntil(has("th.next[title^='Phase open']")), strike("hospital-4", "kill", "open"), says("Kill: once"), press("step"),
		says("finished with the update of Hospital-4"), says("3 libp2p connections"), says("its update still counts"),
		holds("document.getAnimations().length === 0", ""))

	var png []byte
	p.do("takes the picture", prefer("prefers-color-scheme", "light"),
		chromedp.EmulateViewport(1366, 768, chromedp.EmulateScale(1.5)), keep(chromedp.CaptureScreenshot(), &png))
	savePicture(t, "testnet.png", png)
	p.look("4")

	p.do("ends with the table", press("hospitals/hospital-4/heal"), press("pace/full"), says("all together, private"))
	look(t, browser, "testnet-private", "")
}

package testnet

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/testnet/htmlreport"
)

// reportWithOneDropout is what `demo --scheme paillier --drop west@3:open+2` reports, in outline.
func reportWithOneDropout() *DemoReport {
	all := []string{"north", "south", "east", "west"}
	others := []string{"north", "south", "east"}
	return &DemoReport{
		Scheme: "paillier", Key: "The Paillier key is the built-in test key of 1024 bits", Hospitals: all,
		Rounds: []RoundResult{
			{Round: 3, Included: all, Dropped: []Dropped{{"west", "open"}}},
			{Round: 4, Included: others, Dropped: []Dropped{{"west", "describe"}}},
			{Round: 5, Included: all},
			{Round: 6, Included: others, Dropped: []Dropped{{"west", "describe"}}},
		},
		Rows:     []Rows{{Name: "north", Train: 200, Test: 103}, {Name: "west", Train: 86, Test: 44}},
		Accuracy: &htmlreport.Comparison{Joint: new(0.85), Pooled: new(0.86), Local: map[string]*float64{"north": new(0.8), "west": new(0.74)}},
		training: []curve.Report{{Scheme: "paillier", End: curve.Finished}},
	}
}

func TestADropoutThatLastsIsReportedOnce(t *testing.T) {
	const want = `Round 3: west dropped out in phase open. Its update is still included in the sum.
Round 4: west was still away. Its update is not in the sum.
Round 6: west dropped out in phase describe. Its update is not in the sum.
`
	if text := reportWithOneDropout().Text(false); !strings.Contains(text, want) {
		t.Errorf("the text is:%s", text)
	}
}

func TestDemoPageNamesTheTestKeyAndComparesTheModels(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, reportWithOneDropout().WritePage(dir))
	page, err := os.ReadFile(filepath.Join(dir, curve.PageFile))
	require.NoError(t, err)

	for _, want := range []string{
		"The test key is public, so it protects nothing", "On the 147 test patients of all hospitals",
		"west alone</th><td>86</td><td>0.740</td>", "all together</th><td>243</td><td>0.850</td>",
	} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(string(page), "protected") {
		t.Error("the page calls the numbers protected")
	}
}

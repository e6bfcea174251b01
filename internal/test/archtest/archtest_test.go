package archtest

import (
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"consilium/internal/test/mentions"
	"consilium/internal/test/module"
	"consilium/internal/test/require"
)

// rounds are the two that take a hospital through a study.
var rounds = []string{"consilium/node/rounds", "consilium/node/mpc"}

var terminal = []string{"consilium/cmd/hospital-node/internal/cli"}

var commandLine = []string{"github.com/spf13/", "consilium/testnet"}

// rules says what the shipped code below a folder may not import directly, although the order of the layers would allow it. Every rule
// whose folder matches applies.
var rules = []struct {
	under  string
	except string // a folder below under that the rule leaves alone
	exempt string // a single file that it leaves alone
	alone  bool   // the rule is for that folder, and not for those below it
	ban    []string
	why    string
}{
	{under: "paillier", ban: []string{"net", "github.com/libp2p/"}, why: "local steps only"},
	{under: "sharing", ban: []string{"net", "github.com/libp2p/"}, why: "local steps only"},
	{under: "model", ban: []string{"net", "github.com/libp2p/"}, why: "local steps only"},
	{under: "model/cholesky", ban: []string{"consilium/model"}, why: "arithmetic only"},
	{under: "model/privacy", ban: []string{"consilium/model"}, why: "arithmetic only"},
	{under: "model/formula", ban: []string{"consilium/model"}, why: "an expression knows no table: its names stand for columns"},
	{under: "model/table", ban: []string{"consilium/model/analysis", "consilium/model/report"}, why: "a table does not know what is asked"},
	{under: "model/analysis", ban: []string{"consilium/model/report"}, why: "an answer does not know how it is shown"},
	{under: "protocol", ban: []string{"consilium/model"}, except: "protocol/spdz",
		why: "a round sums integers; it does not know what they mean"},
	{under: "protocol", except: "protocol/pacing", ban: []string{"time"}, why: "the round has no clock; pacing only names durations"},
	{under: "protocol", ban: []string{"github.com/libp2p/", "net", "os", "log", "log/slog", "crypto/rand"},
		why: "the round is a pure machine: no network, disk, clock, log or random source of its own"},
	{under: "protocol", except: "protocol/protocoltest", ban: []string{"math/rand", "math/rand/v2"},
		why: "the round is a pure machine: randomness is handed in"},
	{under: "protocol", except: "protocol/protocoltest", exempt: "protocol/scheme/shamir_deal.go", ban: []string{"sync", "sync/atomic"},
		why: "the round is a pure machine with one caller; only the parts that it hands out may have several readers"},
	{under: "protocol/pacing", ban: []string{"net", "os", "sync", "math/rand", "crypto/rand"},
		why: "nodes and simulators share these rules, so they are as pure as a round"},
	{under: "node/bulk", ban: rounds, why: "parts know no study"},
	{under: "node/record", ban: []string{"consilium/node/study", "consilium/node/service", "consilium/protocol", "consilium/model",
		"net"}, why: "the record knows events, and neither studies nor a network"},
	{under: "node/rounds", ban: []string{"consilium/node/mpc"}, why: "the two kinds of study know nothing of each other"},
	{under: "node/mpc", ban: []string{"consilium/node/rounds"}, why: "the two kinds of study know nothing of each other"},
	{under: "node/study/proposal", ban: []string{"consilium/node/rounds", "consilium/node/mpc", "consilium/node/service"},
		why: "what is said about studies does not run them"},
	{under: "node/service", ban: []string{"consilium/node/page"}, why: "a study does not know where people decide"},
	{under: "node/rounds", ban: []string{"consilium/node/service"}, why: "a study does not know how it was agreed"},
	{under: "protocol/interactive", ban: []string{"consilium/protocol/scheme", "consilium/protocol/keygen", "consilium/protocol/spdz"},
		why: "programs are built on it"},
	{under: "testnet", except: "testnet/poster", ban: []string{"consilium/testnet/poster"},
		why: "the experiments are built on the testnet"},
	{under: "protocol", alone: true, ban: []string{"consilium/paillier", "consilium/sharing"},
		why: "a round does not know how updates are hidden"},
	{under: "node", ban: []string{"consilium/protocol/protocoltest"}, why: "a node does not know that it is tested"},
	{under: "cmd/hospital-node/internal/daemon", ban: commandLine, why: "flags and the testnet's control stay in the commands"},
	{under: "cmd/hospital-node/internal/home", ban: commandLine, why: "flags and the testnet's control stay in the commands"},
	{under: "cmd/hospital-node/internal/daemon", ban: terminal, why: "printing stays in the command"},
	{under: "cmd/hospital-node/internal/home", ban: terminal, why: "printing stays in the command"},
}

// libp2pRooms are the only folders that may import libp2p; the decoders and
// the store below node live apart from it, so that fuzzing them builds fast.
var libp2pRooms = map[string]bool{"node": true, "node/bulk": true, "node/driver": true, "node/mpc": true,
	"node/service": true, "node/joining": true, "node/streams": true,
	"node/tables/binding": true,
	"node/simhost":        true, "node/nodetest": true, "testnet": true, "testnet/rig": true}

func TestImportDirections(t *testing.T) {
	root := module.Root(t)
	for file, imports := range shippedImports(t, root) {
		room := path.Dir(file)
		for _, imported := range imports {
			for _, r := range rules {
				if within(strings.TrimPrefix(imported, "consilium/"), r.under) {
					continue // a room may call itself
				}
				if r.alone && room != r.under || file == r.exempt {
					continue
				}
				if within(room, r.under) && !(r.except != "" && within(room, r.except)) && banned(imported, r.ban) {
					t.Errorf("%s imports %s: %s", file, imported, r.why)
				}
			}
			if strings.HasPrefix(imported, "github.com/libp2p/") && !libp2pRooms[room] {
				t.Errorf("%s imports %s: only what connects hospitals knows libp2p", file, imported)
			}
		}
	}
}

// A new file or folder in the root needs a reason in docs/design/architecture.md, and then an entry here.
func TestTopLevel(t *testing.T) {
	known := []string{
		"clients", "cmd", "docs", "examples", "internal", "model", "node", "paillier", "protocol", "sharing", "testnet", "tools",
		"CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "README.md", "SECURITY.md", "go.mod", "go.sum",
		"out", "data", "hospital-node", "THIRD-PARTY-LICENSES", // build products and downloads, which git ignores
	}

	entries, err := os.ReadDir(module.Root(t))
	require.NoError(t, err)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") && !slices.Contains(known, e.Name()) {
			t.Errorf("%s does not belong in the root: move it, or give the reason in docs/design/architecture.md", e.Name())
		}
	}
}

// The gate would never run in full a test that shrinks under -short without saying so. Package seeds also fixes rapid's seed.
func TestTestsThatShrinkSaySo(t *testing.T) {
	folders, err := mentions.ReadFolders(os.DirFS(module.Root(t)))
	require.NoError(t, err)

	replacements := map[string]string{"testing.Short": "long.Short", "rapid.Check": "seeds.Check", "rapid.MakeCheck": "seeds.Check"}
	for dir, folder := range folders {
		for name, replacement := range replacements {
			for _, test := range folder.TestsUsing([]string{name}) {
				t.Errorf("%s in %s uses %s: call %s instead", test, dir, name, replacement)
			}
		}
	}
}

func TestBannedMatchesWholePathElements(t *testing.T) {
	cases := []struct {
		imported string
		ban      string
		want     bool
	}{
		{"net", "net", true}, {"net/http", "net", true}, {"netx", "net", false},
		{"os/exec", "os", true}, {"consilium/node/store", "consilium/node", true},
		{"consilium/sharing", "consilium/", true}, {"crypto/rand", "crypto/rand", true}, {"crypto/sha256", "crypto/rand", false},
	}
	for _, c := range cases {
		if got := banned(c.imported, []string{c.ban}); got != c.want {
			t.Errorf("banned(%q, %q) = %v, want %v", c.imported, c.ban, got, c.want)
		}
	}
}

func banned(imported string, ban []string) bool {
	for _, b := range ban {
		if imported == b || strings.HasPrefix(imported, strings.TrimSuffix(b, "/")+"/") {
			return true
		}
	}
	return false
}

func within(room, folder string) bool {
	return room == folder || strings.HasPrefix(room, folder+"/")
}

// shippedImports maps each non-test Go file, relative to root, to its imports.
func shippedImports(t *testing.T, root string) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, name)
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if d.IsDir() {
			if strings.HasPrefix(d.Name(), ".") && rel != "." || d.Name() == "testdata" || rel == "tools" {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(rel, ".go") || strings.HasSuffix(rel, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		found[rel] = []string{}
		for _, spec := range f.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return fmt.Errorf("%s: %w", rel, err)
			}
			found[rel] = append(found[rel], imported)
		}
		return nil
	})
	require.NoError(t, err)
	return found
}

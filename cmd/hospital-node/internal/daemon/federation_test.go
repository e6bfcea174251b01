package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/marcopolo/simnet"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

func TestMain(m *testing.M) {
	identity.CodeScryptCost = 1
	nodetest.Main(m)
}

// These are the texts of studies, without their names.
const (
	training = "task = 'synthetic'\nrounds = 1\n"
	endless  = "task = 'synthetic'\nrounds = 1000\n"
	question = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'table1(age ~ back)'\n"
	network  = "dictionary = 'dictionary.toml'\n[analysis]\nQ = 'nnet(back ~ age, hidden = 2, rounds = 1000, patience = 1000)'\n"

	dictionary = "[variable]\nage = { label = 'age', range = [18, 110], step = 1 }\nback = { label = 'back', levels = ['no', 'yes'] }\n" +
		"[population]\nadults = 'age >= 18'\n"
)

// federation runs whole nodes in virtual time. Tests act on them only as their operators could.
type federation struct {
	t       *testing.T
	network *nodetest.Federation
	lines   *simnet.Simnet
	members []*member
	opening chan struct{} // hosts must not begin to listen on the simulated network concurrently
	lobbies int           // how many have been opened; opening guards it
	onPoll  func()        // is called while the test waits
	watched time.Time     // the latest end of a wait that the search has chosen, which no timeout counts

	ledger  *ledger // nil outside the search
	excuses excuses

	settings   node.Settings                         // of every home, apart from its name
	dictionary string                                // of the studies, unless it is the usual one
	sandbox    *sandbox                              // nil if the hospitals run no programs
	onStudy    func(*member, string, *rounds.Config) // may be nil; see Config.Rounds
}

// member is one hospital of a federation.
type member struct {
	*federation
	name   string
	dir    string
	client *service.Client

	cancel context.CancelFunc // nil while the node is off
	done   chan struct{}
	starts atomic.Int32 // of its node, also with a new roster

	notifyOn []string // unless it is nil, its node sends notifications to inbox
	inbox    inbox
}

// simulate runs a test on n running hospitals with tables.
func simulate(t *testing.T, n int, test func(*testing.T, *federation)) {
	durable.SkipFlush = true // also in long runs, since no machine stops
	fixNoise(t, 1)
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, nodetest.Honest(t, n), node.Settings{}, nil)
		f.startAll()
		test(t, f)
	})
}

// fixNoise seeds the identities that the test generates next, and so the noise of their private studies.
func fixNoise(t *testing.T, seed uint64) { cryptotest.SetGlobalRandom(t, seed) }

// newFederation prepares the homes of a network, and starts no node.
func newFederation(t *testing.T, network *nodetest.Federation, settings node.Settings, programs *sandbox) *federation {
	f := &federation{t: t, network: network, opening: make(chan struct{}, 1), onPoll: func() {}, settings: settings, sandbox: programs}
	f.lines = network.Simulate()
	text, err := network.Roster.Encode()
	require.NoError(t, err)

	for _, dir := range network.Homes {
		require.NoError(t, os.WriteFile(filepath.Join(dir, node.RosterFile), text, 0o600))
		f.addMember(dir)
	}
	return f
}

// addMember gives a home with a key its settings and a table.
func (f *federation) addMember(dir string) *member {
	m := &member{federation: f, name: fmt.Sprint("h", len(f.members)+1), dir: dir, client: service.NewClient(dir)}
	settings := f.settings
	settings.Name = m.name
	if f.sandbox != nil {
		settings.Program = f.sandbox.setting(m.name)
	}
	if f.network.Roster.Members[0].Addresses != nil {
		settings.Addresses = addressOf(m.name)
	}
	require.NoError(f.t, settings.Write(dir))
	require.NoError(m.t, m.addTable(len(f.members), 60))

	f.members = append(f.members, m)
	f.t.Cleanup(m.stop)
	return m
}

func (f *federation) startAll() {
	for _, m := range f.members {
		m.start()
	}
}

func (m *member) addTable(offset, patients int) error {
	rows := "age,back\n"
	for i := range patients {
		rows += fmt.Sprintf("%d,%s\n", 30+(7*i+offset)%55, []string{"no", "yes"}[i%2])
	}

	file := filepath.Join(m.t.TempDir(), "table.csv")
	require.NoError(m.t, os.WriteFile(file, []byte(rows), 0o600))
	_, err := tables.Add(m.t.Context(), m.dir, file)
	return err
}

// hostOf returns the number that the hospital h1, h2, … has on the simulated network.
func hostOf(name string) int {
	number, _ := strconv.Atoi(name[1:])
	return number - 1
}

func addressOf(name string) []string { return []string{nodetest.VirtualAddress(hostOf(name))} }

// start starts the node unless it runs. The test fails if the node ever exits with an error, other than for its removal.
func (m *member) start() {
	if m.cancel != nil {
		return
	}

	opened := func() {}
	config := Config{
		Home:      m.dir,
		Settings:  node.Settings{Listen: addressOf(m.name), Page: "off"},
		Logger:    slog.New(slog.NewTextHandler(m.t.Output(), nil)).With("node", m.name),
		Progressf: func(format string, args ...any) { fmt.Fprintf(m.t.Output(), m.name+": "+format+"\n", args...) },
		Ready:     func(*node.Hospital) { m.starts.Add(1); opened() },
		Rounds: func(ctx context.Context, study string, cfg *rounds.Config) context.Context {
			if m.onStudy != nil {
				m.onStudy(m, study, cfg)
			}
			return ctx
		},
		lobbyHost: m.newLobbyHost,
		Options: func(o *node.Options) {
			m.opening <- struct{}{}
			opened = sync.OnceFunc(func() { <-m.opening })
			o.NewHost = m.network.Host
			o.Dial = func(p protocol.Party) []string { return addressOf(o.Roster.Name(p)) }
		},
	}

	if m.notifyOn != nil {
		config.Settings.Name = m.name
		config.Settings.Notify = "replaced"
		config.Settings.NotifyOn = m.notifyOn
		config.send = m.inbox.receive
	}

	ctx, cancel := context.WithCancel(context.Background())
	m.cancel = cancel
	m.done = make(chan struct{})
	go func() {
		defer close(m.done)
		if _, err := Run(ctx, config); err != nil && !errors.As(err, new(*node.RemovedError)) {
			m.t.Errorf("%s exits: %v", m.name, err)
		}
		opened()
	}()
	synctest.Wait()
}

func (m *member) stop() {
	if m.cancel != nil {
		m.cancel()
		<-m.done
		m.cancel = nil
	}
}

func (m *member) restart() {
	m.stop()
	m.start()
}

// until repeats a step until it succeeds. It polls less often than package await, since each attempt is a request to a node.
func (f *federation) until(step func() error) {
	f.t.Helper()
	for begun := time.Now(); ; time.Sleep(200*time.Millisecond + time.Since(begun)/4) {
		f.onPoll()
		err := step()
		if err == nil {
			return
		}
		if min(time.Since(begun), time.Since(f.watched)) > 5*time.Minute || f.t.Failed() {
			f.t.Fatal(err)
		}
	}
}

// each is until for a step that each of some members takes.
func (f *federation) each(members []*member, step func(*member, string) error, argument string) {
	f.t.Helper()
	for _, m := range members {
		f.until(func() error {
			if err := step(m, argument); err != nil {
				return fmt.Errorf("%s, %s: %w", m.name, argument, err)
			}
			return nil
		})
	}
}

// agree has the first of the members propose a study, and all of them approve it.
func (f *federation) agree(members []*member, name, text string) {
	f.t.Helper()
	f.until(func() error { return members[0].propose(name, text) })
	f.each(members[1:], (*member).approve, name)
}

// run is agree, and waits until all of the members have the same result.
func (f *federation) run(members []*member, name, text string) {
	f.t.Helper()
	f.agree(members, name, text)
	f.each(members, (*member).hasResult, name)
	f.checkSameResult(members, name)
}

func (m *member) propose(name, text string) error {
	files := map[string][]byte{proposal.StudyFile: fmt.Appendf(nil, "name = %q\n%s", name, text)}
	if strings.Contains(text, "dictionary.toml") {
		files["dictionary.toml"] = []byte(cmp.Or(m.dictionary, dictionary))
	}
	_, err := m.submit(service.Wanted{Files: files})
	return err
}

func (m *member) approve(name string) error { return m.answer(name, true) }
func (m *member) reject(name string) error  { return m.answer(name, false) }

func (m *member) answer(name string, approve bool) error {
	shown, err := m.client.Show(m.t.Context(), name, "")
	if err != nil {
		return err
	}

	reply := service.Reply{Approve: approve}
	for _, consent := range shown.Consents {
		reply.Accept = append(reply.Accept, consent.Code)
	}
	if m.ledger != nil && approve {
		own := m.ledger.find(shown.Hash).parts[m.name]
		m.ledger.update(func() { own.read += shown.Text })
	}
	_, err = m.client.Answer(m.t.Context(), name, reply)
	if m.ledger != nil {
		m.ledger.noteAnswer(m.name, shown.Hash, approve, err)
	}
	return err
}

func (m *member) delete(name string) error {
	return m.client.Do(m.t.Context(), "/studies/"+name+"/delete", studyfiles.DeleteRequest{Confirmed: true}, &studyfiles.Deletion{})
}

// remove proposes a roster without another member, and returns its code.
func (m *member) remove(other *member) (code string, err error) {
	if _, err := home.Remove(m.dir, other.name); err != nil {
		return "", err
	}

	state, err := home.Membership(m.dir)
	require.NoError(m.t, err)
	next, err := state.Own()
	require.NoError(m.t, err)
	return invitation.Code(next.Hash())
}

// confirm types a code, unless its roster is in force already.
func (m *member) confirm(code string) error {
	if m.hasRoster(code) == nil {
		return nil
	}

	state, err := home.Membership(m.dir)
	require.NoError(m.t, err)
	next, _, err := state.Find(code)
	if next == nil {
		return cmp.Or(err, errors.New("the roster has not arrived"))
	}
	_, err = home.Confirm(m.t.Context(), m.dir, next)
	return err
}

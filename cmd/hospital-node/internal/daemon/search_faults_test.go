package daemon

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/backup"
	"consilium/node/policy"
	"consilium/node/study"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// fault is a condition of a hospital that lasts for a while.
type fault struct {
	hospital *hospital
	what     string
	until    time.Time
	end      func()
}

// The faults that a restore ends, since it comes with a new machine.
const (
	fullDisk     = "has a full disk"
	strictPolicy = "has a stricter policy"
	switchedOff  = "is off"
)

// suffer notes that a fault begins, and will end after a time. An earlier one of the same kind must have ended.
func (s *schedule) suffer(h *hospital, what string, lasts time.Duration, end func()) {
	s.t.Helper()
	s.log(h, fmt.Sprint(what, " for ", lasts), nil)
	s.faults = append(s.faults, fault{h, what, time.Now().Add(lasts), end})
	slices.SortStableFunc(s.faults, func(a, b fault) int { return a.until.Compare(b.until) })
}

// relieve ends a fault of a hospital, if it has it.
func (s *schedule) relieve(h *hospital, what string) {
	if at := slices.IndexFunc(s.faults, func(f fault) bool { return f.hospital == h && f.what == what }); at >= 0 {
		end := s.faults[at].end
		s.faults = slices.Delete(s.faults, at, at+1)
		s.log(h, "no longer "+what, nil)
		end()
	}
}

// pass lets time go by, and ends the faults that are due.
func (s *schedule) pass(d time.Duration) {
	until := time.Now().Add(d)
	for len(s.faults) > 0 && !s.faults[0].until.After(until) {
		time.Sleep(time.Until(s.faults[0].until))
		s.relieve(s.faults[0].hospital, s.faults[0].what)
	}
	time.Sleep(time.Until(until))
}

// drawDuration returns between one second and sixteen, which is longer than the others need to notice a silent hospital.
func (s *schedule) drawDuration() time.Duration { return time.Second << s.random.IntN(5) }

// bringBack starts a node that has just been stopped, unless it is to stay off for a while.
func (s *schedule) bringBack(h *hospital) {
	if !slices.ContainsFunc(s.faults, func(f fault) bool { return f.hospital == h && f.what == switchedOff }) {
		h.start()
	}
}

func (s *schedule) restartNode(h *hospital) {
	s.log(h, "restarts", nil)
	s.relieve(h, switchedOff)
	h.restart()
}

func (s *schedule) switchOff(h *hospital) {
	s.relieve(h, switchedOff)
	h.stop()
	s.suffer(h, switchedOff, s.drawDuration(), h.start)
}

// missPreparation switches a hospital off between the start of a private --outcome and its first gradient.
func (s *schedule) missPreparation(h *hospital) {
	s.stepTime.Store(int64(time.Second))
	s.proposeKind(h, adaptiveKind)
	s.until(func() error { // some operators hesitate
		s.approveStudies(h)
		if slices.ContainsFunc(s.recentStudies(), func(f *facts) bool { return h.isIn(f.id, proposal.Asked, "") == nil }) {
			return s.closeStudies()
		}
		return nil
	})
	s.pass(time.Duration(500+s.random.IntN(2000)) * time.Millisecond)
	h.stop()
	s.suffer(h, switchedOff, time.Minute, h.start)
}

// cutLine loses all packets from and to a hospital.
func (s *schedule) cutLine(h *hospital) {
	const what = "is cut off"
	s.relieve(h, what)
	line := &s.cutOff[hostOf(h.name)]
	line.Add(1)
	s.suffer(h, what, s.drawDuration(), func() { line.Add(-1) })
}

// cutPower strikes in the middle of one of the node's next writes, or after some seconds without any.
func (s *schedule) cutPower(h *hospital) { s.cutPowerWithin(h, 2*time.Second) }

func (s *schedule) cutPowerWithin(h *hospital, limit time.Duration) {
	line := &s.cutOff[hostOf(h.name)]
	h.disk.failAt(1+s.random.IntN(12), func() {
		line.Add(1)
		s.witness.ignore(h.name, true)
	})
	for begun := time.Now(); !h.disk.hasFailed() && time.Since(begun) < limit; {
		time.Sleep(50 * time.Millisecond)
	}
	h.disk.failNow()
	h.crashes = append(h.crashes, period{time.Now(), time.Now()})
	h.stop()

	unsynced := h.disk.recover(s.random)
	s.log(h, fmt.Sprint("loses power, with unsynced data in ", unsynced), nil)
	h.wasDamaged = true
	h.hasExcuse = h.hasExcuse || slices.ContainsFunc(unsynced, func(name string) bool { return strings.HasPrefix(name, "notices-") })

	s.witness.ignore(h.name, false)
	line.Add(-1)
	s.bringBack(h)
}

// fillDisk leaves a disk without blocks or without inodes, sometimes for longer than a node takes to try a study several times.
func (s *schedule) fillDisk(h *hospital) {
	s.relieve(h, fullDisk)
	isFull := func(string) bool { return true }
	if s.random.IntN(3) == 0 {
		s.log(h, "runs out of inodes", nil)
		isFull = func(name string) bool { // only a file that has just been created is empty
			info, err := os.Stat(name)
			return err == nil && info.Size() == 0
		}
	}

	// A node that stops with a full disk, as it also does for a new roster, loses its unwritten lines as in a crash.
	h.hasExcuse = true
	lasts := pick(s.random, []time.Duration{s.drawDuration(), 100 * time.Second})
	begun, starts := time.Now(), h.starts.Load()
	makeRoom := durable.SimulateFull(h.dir, isFull)
	s.suffer(h, fullDisk, lasts, func() {
		makeRoom()
		if h.starts.Load() > starts || h.cancel == nil {
			h.crashes = append(h.crashes, period{begun, time.Now()})
		}
	})
}

// damageNotices adds zeros to the notices of a stopped node, or destroys their end from somewhere in the last two.
func (s *schedule) damageNotices(h *hospital) {
	h.stop()
	defer s.bringBack(h)
	r, err := home.Roster(h.dir)
	require.NoError(s.t, err)
	file := noticelog.File(h.dir, r.Settled())
	text, err := durable.ReadFile(file)
	require.NoError(s.t, err)

	if lines := slices.Collect(bytes.Lines(text)); len(lines) < 2 || s.random.IntN(3) == 0 {
		s.log(h, "finds zeros after its notices", nil)
		text = append(text, make([]byte, 1+s.random.IntN(4096))...)
	} else {
		tail := slices.Concat(lines[len(lines)-1-s.random.IntN(2):]...)
		intact := len(text) - len(tail) + 1 + s.random.IntN(min(40, len(tail)))
		s.log(h, fmt.Sprintf("loses the end of its notices: %.300q", tail), nil)
		clear(text[intact:])
		text = pick(s.random, [][]byte{text, text[:intact]})
		h.hasExcuse = true
	}

	require.NoError(s.t, os.WriteFile(file, text, 0o600))
	h.disk.syncAll()
	h.wasDamaged = true
	s.repeatUnheardRefusals()
}

func (s *schedule) tightenPolicy(h *hospital) {
	s.relieve(h, strictPolicy)
	file := filepath.Join(h.dir, policy.File)
	text := pick(s.random, []string{"require.noise = true\n", "require.noise = true\nbudget.epsilon = 0.0\n", "refuse.few = true\n",
		"refuse.variables = ['back']\n"})
	require.NoError(s.t, os.WriteFile(file, []byte(text), 0o600))
	h.disk.syncAll()

	h.hasExcuse = true
	lasts := 2 * s.drawDuration()
	h.strictUntil = time.Now().Add(lasts)
	s.suffer(h, strictPolicy, lasts, func() { require.NoError(s.t, os.RemoveAll(file)) })
}

// breakProgram lets a hospital's programs fail in a way that may pass, sometimes for longer than a node takes to try a study several times.
func (s *schedule) breakProgram(h *hospital) {
	s.breakProgramFor(h, pick(s.random, []failure{cannotStart, crashes}), pick(s.random, []time.Duration{2 * s.drawDuration(), 100 * time.Second}))
	if !slices.ContainsFunc(s.recentStudies(), func(f *facts) bool { return f.Spec.Kind() == study.Program }) {
		s.proposeProgram(h)
	}
}

func (s *schedule) breakProgramFor(h *hospital, how failure, lasts time.Duration) {
	const what = "has a failing program"
	s.relieve(h, what)
	s.log(h, string(how), nil)
	s.sandbox.fail(h.name, how)
	h.hasExcuse = true
	s.suffer(h, what, lasts, func() { s.sandbox.mend(h.name) })
}

// proposeProgram gives a failing program a study to meet.
func (s *schedule) proposeProgram(h *hospital) {
	keys := draft{"scheme": pick(s.random, []string{"'shamir'", "'masked'", "'paillier'"})}
	s.proposeKind(h, pick(s.random, []draft{loopKind, fitKind, scriptKind}).with(keys))
}

// proposeKind proposes a study without further keys. Most of the others approve it at once.
func (s *schedule) proposeKind(h *hospital, kind draft) {
	text := kind.text(occasion{name: fmt.Sprint("study", len(s.ledger.studies)), rounds: trainingRounds, seed: 1})
	_, err := s.desk.propose(h.member, text)
	s.log(h, "proposes "+strings.ReplaceAll(text, "\n", "; "), err)
	s.pass(200 * time.Millisecond)
	s.approveStudies(h)
}

// savedHome is a backup with its key.
type savedHome struct {
	archive bytes.Buffer
	key     *age.HybridIdentity
	time    time.Time
	table   export
	imports int // see cohorts.done
}

// backUp saves a home, whose node may be running.
func (s *schedule) backUp(h *hospital) {
	key, err := age.GenerateHybridIdentity()
	require.NoError(s.t, err)
	h.backup = &savedHome{key: key, time: time.Now(), table: h.tables[len(h.tables)-1]}
	if h.cohorts != nil {
		h.backup.imports = h.cohorts.done
	}
	_, err = backup.Write(&h.backup.archive, h.dir, backup.About{Hospital: h.name, Time: time.Now()}, key.Recipient())
	require.NoError(s.t, err)
	s.log(h, "makes a backup", nil)
}

// restore replaces a hospital's machine.
func (s *schedule) restore(h *hospital) {
	if h.backup == nil { // it has only just joined
		return
	}

	h.stop()
	s.relieve(h, fullDisk)
	s.relieve(h, strictPolicy)
	s.notePayments(h)
	require.NoError(s.t, os.RemoveAll(h.dir))
	_, _, err := backup.Restore(bytes.NewReader(h.backup.archive.Bytes()), h.dir, h.backup.key)
	require.NoError(s.t, err)
	require.NoError(s.t, os.RemoveAll(filepath.Join(h.dir, policy.File))) // it may be from a strict time
	h.disk.syncAll()
	s.log(h, "is restored to "+h.backup.time.Format("04:05.000"), nil)

	clear(h.finalModels)
	h.gaps = append(h.gaps, period{h.backup.time, time.Now()})
	h.useTable(h.backup.table)
	h.hasOtherTable = h.hasOtherTable || !h.imported.Before(h.backup.time)
	h.hasExcuse = true
	h.listed = s.readApprovals(h)
	s.witness.noteRestore(h.name, h.backup.time)
	s.repeatUnheardRefusals()
	s.auditReceipts(h)
	s.forgetImports(h)
	s.bringBack(h)
}

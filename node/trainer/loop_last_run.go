package trainer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/trainer/lastrun"
)

// Conclude runs a script whose loop consilium.fit has replaced once more, and lets fit return with the result of a finished training.
// What the script writes and prints is kept in Config.Keep: see package lastrun. A failure of the script leaves the result as it is,
// and is recorded as a remark, unless it has not even started. For any other program or state, Conclude does nothing.
func (t *Trainer) Conclude(final []byte) error {
	course, err := t.Course(final)
	if err != nil || t.Loop == nil || t.Validate || t.Helps() || t.cfg.Keep == "" || course.End == curve.Running {
		return err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()

	s, _ := t.decodeState(final) // Course has decoded it
	if err = t.runToEnd(ctx, course, t.historyOf(s, course)); err != nil && t.ctx.Err() == nil && !errors.Is(err, health.ErrNotStarted) {
		t.remark(curve.TopicLastRun, fmt.Sprintf("The script's last run failed: %v. The study's model is not affected.", err))
	}
	return err
}

func (t *Trainer) runToEnd(ctx context.Context, course *Course, h *history) error {
	// In a new folder the script writes all its files again, also those that it would skip if they existed.
	cfg := t.cfg
	cfg.isTrial = true
	cfg.isLastRun = true
	t.usePreprocessing(course.preprocessing)
	p, model, err := t.startAndCompare(ctx, cfg, t.firstFrame())
	if err != nil {
		return fmt.Errorf("%w before consilium.fit%s", err, t.logHint())
	}
	defer p.kill()
	t.compareSplit(model)

	return p.killOnCancel(ctx, func() error {
		round := roundHeader{Type: "round", Round: course.Chosen + 1, Result: true, History: h}
		round.Seed, round.Entropy = t.secrets.roundSeeds(round.Round)
		if err := t.send(p, round, course.Best); err != nil {
			return err
		}

		if heard, err := readHeader(p.out); err != nil || heard.Type != frameOfFiles {
			return errors.New("its files did not arrive, so check that node and sandbox run the same version")
		}
		return lastrun.Extract(p.out, t.cfg.Keep)
	})
}

// frameOfFiles is the type of the frame with which a launcher, and not the program, ends a last run. An archive follows.
const frameOfFiles = "files"

// recordLastRun prepares a command that is about to start. The returned function sends the frame of its files when it has ended.
func recordLastRun(cmd *exec.Cmd, folder string) (send func(w io.Writer, hasFailed bool)) {
	recording := lastrun.Record(folder)
	output := []io.Writer{recording}
	if cmd.Stderr != nil {
		output = append(output, cmd.Stderr)
	}
	cmd.Stderr = io.MultiWriter(output...)

	return func(w io.Writer, hasFailed bool) {
		if writeFrame(w, map[string]string{"type": frameOfFiles}) == nil {
			_ = recording.Archive(w, hasFailed) // the node finds the archive incomplete, or marked as failed
		}
	}
}

// splitFile, in Config.Keep, has the split of the script's first launch.
const splitFile = "split"

// split is a digest of what a launch was given, a space, and the script's digest of the training examples that it has made of that.
type split string

func (cfg Config) splitOf(model *initialModel, seed uint64, preprocessing []byte) split {
	if model.Split == "" {
		return ""
	}
	given := fmt.Appendf(nil, "%d %d %s %s", cfg.Number, seed, digest(cfg.Rows), preprocessing)
	return split(digest(given) + " " + digest([]byte(model.Split)))
}

func (s split) isComparable(other split) bool {
	given, _, _ := strings.Cut(string(s), " ")
	return strings.HasPrefix(string(other), given)
}

// compareSplit warns if a script has made other training examples than when it was packed or first launched.
func (t *Trainer) compareSplit(model *initialModel) {
	if model.Split == "" || t.cfg.Keep == "" {
		return
	}

	now := t.cfg.splitOf(model, t.firstFrame().Seed, t.launchedWith)
	file := filepath.Join(t.cfg.Keep, splitFile)
	first, err := durable.ReadFile(file)
	if err == nil && !now.isComparable(split(first)) {
		err = durable.WriteFile(file, []byte(now), 0o600)
	}
	if err != nil {
		t.cfg.Logger.Warn("note how the script has split its data", "error", err)
	}

	for _, earlier := range []split{split(first), t.inspectedSplit} {
		if now.isComparable(earlier) && now != earlier {
			t.remark(remarkOnLaunches, "Two launches of the script split or prepared the data differently. "+
				"So its own test may include training patients. Import consilium first, seed the split, and sort any set or list of files.")
			return
		}
	}
}

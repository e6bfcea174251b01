package main

import "errors"

// errUnchecked ends a demo that was interrupted after its training.
var errUnchecked = errors.New("interrupted: the training's results are kept, but the checks of the script are incomplete. " +
	"Repeat the demo before you rely on them")

// Trying implements [rehearsal.Script].
func (o *programOutput) Trying(trial int) {
	if trial == 1 {
		o.app.Progressf("Trying the script on altered data, which may add warnings. Ctrl-C skips that, and keeps the results.")
	}
	if o.app.Live() {
		o.app.Statusf("trial %d", trial)
	}
}

package main

// Trying implements [rehearsal.Script].
func (o *programOutput) Trying(trial int) {
	if trial == 1 {
		o.app.Progressf("Trying the script on altered data, which may add warnings. Ctrl-C skips that, and keeps the results.")
	}
	if o.app.Live() {
		o.app.Statusf("trial %d", trial)
	}
}

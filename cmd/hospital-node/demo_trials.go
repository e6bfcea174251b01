package main

// Trying implements [rehearsal.Script].
func (o *programOutput) Trying(trial int) {
	if trial == 1 {
		o.app.Progressf("Trying the script on altered data, to see whether it gives the pooled model.")
	}
	if o.app.Live() {
		o.app.Statusf("trial %d", trial)
	}
}

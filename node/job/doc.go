// Package job binds one study to one hospital: it selects the patients, checks whether the study can run here, runs it, and writes
// its results. Showing, approving, rehearsing and running a study all make the same [Job], so that they agree. Differences between
// kinds of study are in kinds.go. Differences between their files are in package study.
package job

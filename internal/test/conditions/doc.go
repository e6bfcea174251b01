// Command conditions lists the conditions that the tests do not make both true and false. Go's own coverage counts statements, and so
// misses the second operand of a guard. Run it in the module's root:
//
//	go run ./internal/test/conditions [-force FILE:LINE:COLUMN=BOOL] FILE... -- ARGUMENT...
//
// It wraps each condition of the files through the -overlay flag, so no file is modified, and runs go test once with the arguments. A
// condition is an operand of if, of a switch without a tag, of && or of ||, without its negations. Comparisons of err with nil are left
// out. The exit code is 1 if a test fails, and does not depend on the list.
//
// A test binary that is started again, as hospital-node or as a training program, counts like the test itself, whatever its environment.
// A program that a test builds does not count, because it may be another release. Nor does a process that cannot write to this user's
// temporary files. The list can thus be too long, but not too short.
//
// A condition with both values may still have no test that looks at its effect. With -force, the condition is evaluated, and then
// replaced by the given value. The exit code is then 0 only if that has changed a value and a test has failed:
//
//	go run ./internal/test/conditions -force guard.go:12:5=false guard.go -- -run TestGuard .
//
// The command sees neither a call that could be dropped nor a comparison that is too weak. Those need a break in internal/test/breaks.
//
// Each condition that keeps data in, asks for consent, charges ε, or decides whether a study waits or ends needs a test that fails when it
// is forced. Never delete a check for lack of a test.
package main

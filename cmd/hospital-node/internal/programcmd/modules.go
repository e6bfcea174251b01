package programcmd

import (
	"io"
	"slices"
	"sync"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node/trainer"
)

// AddLackedModules adds the program's own modules to Files if the trial of a bundle has failed for lack of one. It reports whether the
// program should be packed again.
func (f *CheckFlags) AddLackedModules(a *cli.App, b *trainer.Bundle, failure error) bool {
	if failure == nil || f.output == nil {
		return false
	}
	lacked := slices.DeleteFunc(f.LackedModules(b, f.output.String()), func(name string) bool { return slices.Contains(f.Files, name) })
	if len(lacked) == 0 {
		return false
	}

	a.Progressf("The program lacked a module of its folder, so it is packed again with %s.", words.And(lacked))
	f.Files = append(f.Files, lacked...)
	return true
}

// recordOutput returns a writer for a trial's output, whose end AddLackedModules reads.
func (f *CheckFlags) recordOutput(screen io.Writer) io.Writer {
	f.output = &outputTail{screen: screen}
	return f.output
}

// outputTail passes a program's output on, and keeps its end.
type outputTail struct {
	mu     sync.Mutex
	screen io.Writer
	end    []byte
}

func (o *outputTail) Write(p []byte) (int, error) {
	const keptBytes = 8 << 10

	o.mu.Lock()
	defer o.mu.Unlock()
	o.end = append(o.end, p...)
	o.end = o.end[max(0, len(o.end)-keptBytes):]
	return o.screen.Write(p)
}

func (o *outputTail) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(o.end)
}

package main

import (
	"fmt"
	"testing"

	"consilium/internal/test/long"
)

const countsExamples = `
import json, sys
def serve(examples):
    for frame in map(json.loads, sys.stdin.buffer):
        answer = {"type": "update", "round": frame.get("round"), "examples": examples, "bytes": 4 * bool(frame.get("train"))}
        if frame["type"] == "start":
            print(frame["hospital"], "has", examples, file=sys.stderr)
            answer = {"type": "model", "tensors": [{"name": "w", "dtype": "F32", "shape": [1]}], "bytes": 4}
        sys.stdin.buffer.read(frame.get("bytes", 0))
        print(json.dumps(answer), end="\n" + "\0" * answer["bytes"], flush=True)
`

func TestARehearsalGivesEachHospitalItsFolder(t *testing.T) {
	long.SkipIfShort(t)
	skipWithoutNumPy(t)
	t.Parallel()

	w := newWorkspace(t, "dropouts")
	w.write("counting.py", countsExamples)
	w.write("train.py", "import counting\ncounting.serve(int(open('../data/count').read()))")
	for i, name := range []string{"aachen/data/count", "bern/data/count", "chur/count"} {
		w.write(name, fmt.Sprint(20+i))
	}

	const line = " aachen bern chur --rounds 1 --program '" + systemPython + " train.py'"
	for _, command := range []string{"demo", "sim --away 0 --runs 1"} {
		w.expect(w.run(exitOK, command+line+" --reads ../data --verbose"), "aachen has 20", "bern has 21", "chur has 22")
		w.expect(w.run(exitInput, command+line), "add --reads PATH")
	}
	w.expect(w.run(exitInput, "demo"+line+" --reads data"), "only its packed files", "train.py and counting.py")
	w.expect(w.run(exitInput, "demo"+line+" --reads /data"), "absolute path")
	w.expect(w.run(exitInput, "demo"+line+" --reads ../data --privacy 1"), "needs a program that calls consilium.fit")
}

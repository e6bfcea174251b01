package main

import (
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
)

// traits are all that a [design] knows of the command that has made it.
type traits struct {
	label  string
	column commandSet // in the table of flags

	defaultKind      studyKind // of a command line that describes no study
	noQuestion       string    // the refusal of one that needs a question
	ownFlags         string    // the heading of the flags that are not in the table
	readsEnvironment func(flag string) bool
	amend            func(*design) // completes the flags before they are checked; may be nil

	isProposed   bool     // the study goes to nodes that keep running
	hasHomeTable bool     // its patients are those of a real hospital, and no argument names them
	isSwept      bool     // it runs many times, in simulated time
	networkFlags []string // describe the hospitals, so they may stand beside a study's file
}

const addQuestion = "no question was given: add one, such as --ask 'table1(age + sex ~ arm)' or --ask 'glm(died ~ age + sex, " +
	"binomial)', or train a model with --outcome COLUMN"

// A node's environment has variables such as HOSPITAL_NODE_NAME and HOSPITAL_NODE_DATA for other commands, which must not change a study.
// So each command reads only some flags from there.
var (
	rehearsalsRead = allBut("name purpose outcome inputs without file reads exact " + cli.AnswerFlag)

	demoCommand = &traits{
		label: "demo", column: inDemo, defaultKind: taskKind, noQuestion: addQuestion, readsEnvironment: rehearsalsRead,
		amend: amendDemo,
	}
	sweepCommand = &traits{
		label: "a sweep", column: inSweep, defaultKind: taskKind, noQuestion: addQuestion, readsEnvironment: rehearsalsRead,
		ownFlags: "Tests of the protocol", isSwept: true,
	}
	upCommand = &traits{
		label: "testnet up", column: inUp, defaultKind: exampleKind, readsEnvironment: oneOf("hospitals split model scheme hybrid study"),
		isProposed: true,
		// The scheme also decides on the Paillier key.
		networkFlags: strings.Fields("hospitals split seed tolerate-dropouts scheme hybrid model"),
	}
	proposeCommand = &traits{
		label: "study propose", column: inPropose, defaultKind: askKind, readsEnvironment: oneOf("ask"),
		noQuestion: "name the study file, or describe a study with --outcome, --ask or --program",
		isProposed: true, hasHomeTable: true,
	}
)

func oneOf(names string) func(string) bool {
	return func(name string) bool { return slices.Contains(strings.Fields(names), name) }
}

func allBut(names string) func(string) bool {
	return func(name string) bool { return !oneOf(names)(name) }
}

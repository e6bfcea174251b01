package cli

import (
	"errors"
	"fmt"
	"strings"

	"consilium/node/job"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// NoArgs refuses arguments and says which.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return BadInput(fmt.Errorf("%s takes no argument %q", cmd.CommandPath(), args[0]))
	}
	return nil
}

// EnvAnnotation is the annotation of a flag that a variable has set. Its value is the variable's name.
const EnvAnnotation = "environment"

// TypedOnlyAnnotation marks a flag that no variable sets.
const TypedOnlyAnnotation = "typed-only"

// FromEnvironment sets flags that were not given from HOSPITAL_NODE_*: --home from HOSPITAL_NODE_HOME. Commas separate several
// values of one flag.
func FromEnvironment(flags *pflag.FlagSet, lookup func(string) (string, bool)) error {
	var errs []error
	flags.VisitAll(func(f *pflag.Flag) {
		name := "HOSPITAL_NODE_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		value, set := lookup(name)
		if f.Changed || !set || f.Name == "help" || f.Name == "version" { // images often define a variable with their version
			return
		}

		if f.Annotations[TypedOnlyAnnotation] != nil {
			return
		}

		values := []string{value}
		if _, several := f.Value.(pflag.SliceValue); several {
			values = strings.Split(value, ",")
		}
		for _, v := range values {
			if err := flags.Set(f.Name, v); err != nil {
				errs = append(errs, BadInput(fmt.Errorf("environment %s: %w", name, err)))
			}
		}
		_ = flags.SetAnnotation(f.Name, EnvAnnotation, []string{name}) // it exists
	})
	return errors.Join(errs...)
}

// OneFile accepts exactly one argument, which names a file.
func OneFile(cmd *cobra.Command, args []string) error {
	if len(args) != 1 {
		return BadInput(fmt.Errorf("%s takes one file, got %d", cmd.CommandPath(), len(args)))
	}
	return nil
}

// requiredAnnotation is the annotation of a flag without which a command does nothing.
const requiredAnnotation = "needed"

// HomeFlag defines --home, which has to be given.
func HomeFlag(cmd *cobra.Command, home *string) {
	OptionalHomeFlag(cmd, home)
	_ = cmd.Flags().SetAnnotation("home", requiredAnnotation, nil) // it exists
}

// OptionalHomeFlag defines --home for commands that also work without one.
func OptionalHomeFlag(cmd *cobra.Command, home *string) {
	cmd.Flags().StringVar(home, "home", "", "the node's home directory (or set HOSPITAL_NODE_HOME)")
}

// EncodingUsage describes --encoding.
const EncodingUsage = "encoding of a table that is not UTF-8, such as windows-1252"

// EncodingFlag defines --encoding, which every command with a table has.
func EncodingFlag(cmd *cobra.Command, encoding *string) {
	cmd.Flags().StringVar(encoding, "encoding", "", EncodingUsage)
}

// ExactFlag defines --exact for a command that agrees to a study. It is a person's consent, so no variable sets it.
func ExactFlag(cmd *cobra.Command, exact *bool) {
	cmd.Flags().BoolVar(exact, "exact", false, "consent to a training without noise, from whose sums any member may reconstruct a patient")
	_ = cmd.Flags().SetAnnotation("exact", TypedOnlyAnnotation, []string{}) // it exists
}

// StatementFlags defines the flags of a study whose epsilon protects examples. They are a person's word too.
func StatementFlags(cmd *cobra.Command, s *job.Statement) {
	cmd.Flags().IntVar(&s.Examples, "examples-per-patient", 0,
		"for a private script with its own examples: the most that one of this hospital's patients has")
	cmd.Flags().BoolVar(&s.BeyondBudget, "beyond-budget", false,
		"consent that patients with several examples are protected less, which the privacy budget does not cover")
	for _, name := range []string{"examples-per-patient", "beyond-budget"} {
		_ = cmd.Flags().SetAnnotation(name, TypedOnlyAnnotation, []string{}) // it exists
	}
}

// DiffersFromFlag defines --differs-from, which is a person's consent too.
func DiffersFromFlag(cmd *cobra.Command, studies *[]string) {
	cmd.Flags().StringArrayVar(studies, "differs-from", nil,
		"consent although comparing with the named earlier study may reveal the few patients by whom they differ; repeatable")
	_ = cmd.Flags().SetAnnotation("differs-from", TypedOnlyAnnotation, []string{}) // it exists
}

// CheckHome refuses a command without the home that it needs.
func CheckHome(cmd *cobra.Command) error {
	if flag := cmd.Flags().Lookup("home"); flag != nil && flag.Value.String() == "" {
		if _, is := flag.Annotations[requiredAnnotation]; is {
			return BadInput(errors.New("--home DIR is needed: the hospital's folder (or HOSPITAL_NODE_HOME)"))
		}
	}
	return nil
}

// OneArg refuses anything but one argument.
func OneArg(what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 1 {
			return BadInput(errors.New("name " + what))
		}
		return nil
	}
}

// StdinName stands for standard input in place of a file's name.
const StdinName = "-"

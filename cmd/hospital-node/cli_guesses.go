package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/protocol"
)

// This file has what people type before they have read the help. A guess with one possible meaning is accepted, and any other is
// answered with the command that was probably meant.

var (
	wordsForHospitals = []string{"nodes", "peers", "parties", "clients", "sites"}
	wordsForValues    = []string{"parameters", "weights"}
	wordsForShamir    = []string{"shares", "secret-shares", "secret-sharing"}
	wordsForQuorum    = []string{"threshold", "quorum"}
	wordsForOutcome   = []string{"outcome", "target", "label"}
)

// acceptGuesses lets a command, and all below it, take other words for --hospitals, --values and the scheme shamir, and a list
// for --drop.
func acceptGuesses(cmd *cobra.Command) {
	flags := cmd.Flags()
	if flags.Lookup("hospitals") != nil {
		hasValues := flags.Lookup("values") != nil
		flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
			switch {
			case slices.Contains(wordsForHospitals, name):
				return "hospitals"
			case hasValues && slices.Contains(wordsForValues, name):
				return "values"
			}
			return pflag.NormalizedName(name)
		})
	}
	if scheme := flags.Lookup("scheme"); scheme != nil {
		scheme.Value = schemeValue{scheme.Value}
	}
	if drop := flags.Lookup("drop"); drop != nil {
		drop.Value = dropValue{drop.Value.(listValue)}
	}

	for _, below := range cmd.Commands() {
		acceptGuesses(below)
	}
}

// schemeValue replaces the other words for shamir in a scheme, or in a list of schemes.
type schemeValue struct{ pflag.Value }

func (v schemeValue) Set(text string) error {
	names := strings.Split(text, ",")
	for i, name := range names {
		if slices.Contains(wordsForShamir, strings.TrimSpace(name)) {
			names[i] = protocol.SchemeShamir
		}
	}
	return v.Value.Set(strings.Join(names, ","))
}

// adviceForFlag says how to do what an unknown flag asks for, or returns "".
func adviceForFlag(cmd *cobra.Command, name string, args []string) string {
	has := func(flag string) bool { return cmd.Flag(flag) != nil && !cmd.Flag(flag).Hidden }
	switch {
	case (has("away") || cmd.Name() == "demo") && (strings.HasPrefix(name, "dropout") || strings.HasPrefix(name, "drop-")):
		return "for a dropout rate, use --away, such as --away 0.3"
	case slices.Contains(wordsForQuorum, name) && has("tolerate-dropouts"):
		return "say how many hospitals may be offline with --tolerate-dropouts: for five of seven, that is --tolerate-dropouts 2"
	case slices.Contains(wordsForQuorum, name) && cmd.Flag("tolerate-dropouts") != nil:
		return "the members have agreed on that with `hospital-node found --tolerate-dropouts`"
	case !slices.Contains(wordsForOutcome, name):
		return ""
	case has("outcome"):
		return fmt.Sprintf("name the column to predict with --outcome %s", words.Shell(typedValue(args, name, "COLUMN")))
	case has("study"):
		return fmt.Sprintf("the outcome stands in a formula of the study file, such as nnet(%s ~ .)", typedValue(args, name, "OUTCOME"))
	}
	return ""
}

// adviceForValue replaces the error about a list in --hospitals, and returns "" for any other.
func adviceForValue(err error) string {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || invalid.GetFlag().Name != "hospitals" || !strings.Contains(invalid.GetValue(), ",") {
		return ""
	}
	sizes := splitList(invalid.GetValue())
	return fmt.Sprintf("--hospitals takes one number: to compare sizes, run the command once for each, with --hospitals %s",
		strings.Join(sizes, " and then --hospitals "))
}

// typedValue returns the value that follows an unknown flag, or else the placeholder.
func typedValue(args []string, name, placeholder string) string {
	for i, arg := range args {
		if value, found := strings.CutPrefix(arg, "--"+name+"="); found {
			return value
		}
		if arg == "--"+name && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			return args[i+1]
		}
	}
	return placeholder
}

// listValue is the value of a repeatable flag.
type listValue interface {
	pflag.Value
	pflag.SliceValue
}

// dropValue takes a list as if the flag had been repeated.
type dropValue struct{ listValue }

func (v dropValue) Set(text string) error {
	for _, drop := range splitDrops(text) {
		if err := v.listValue.Set(drop); err != nil {
			return err
		}
	}
	return nil
}

// splitDrops separates a list of dropouts. In north,south@2 both hospitals have the same round.
func splitDrops(text string) []string {
	if !strings.Contains(text, "@") {
		return []string{text} // perhaps a list of rates, which gets its own advice
	}

	drops := strings.Split(text, ",")
	when := ""
	for i, drop := range slices.Backward(drops) {
		drops[i] = strings.TrimSpace(drop)
		if at := strings.Index(drops[i], "@"); at >= 0 {
			when = drops[i][at:]
		} else {
			drops[i] += when
		}
	}
	return drops
}

// mistypedCommand returns the word that was meant as one of a group's commands, or "". It skips flags and their values.
func mistypedCommand(group *cobra.Command, args []string) string {
	if !group.HasSubCommands() {
		return ""
	}

	above := len(strings.Fields(group.CommandPath())) - 1 // words that lead to the group
	for i := 0; i < len(args); i++ {
		switch name, isFlag := strings.CutPrefix(args[i], "--"); {
		case isFlag:
			// The next word is the flag's value, unless that follows "=" or the flag needs none. An unknown flag is taken to have
			// one.
			if known := group.Flags().Lookup(name); !strings.Contains(name, "=") && (known == nil || known.NoOptDefVal == "") {
				i++
			}
		case strings.HasPrefix(args[i], "-"):
		case above > 0:
			above--
		case !slices.Contains(cli.CommandNames(group), args[i]):
			return args[i]
		default:
			return ""
		}
	}
	return ""
}

// flagHint explains an error in the flags. After a mistyped command all its flags are unknown, so that is the fault to name.
// Otherwise it adds the nearest flag to the complaint about an unknown one.
func flagHint(cmd *cobra.Command, args []string, err error) error {
	if word := mistypedCommand(cmd, args); word != "" {
		return cli.UnknownCommand(cmd, word)
	}

	if advice := adviceForValue(err); advice != "" {
		return errors.New(advice)
	}

	_, wrong, found := strings.Cut(err.Error(), "unknown flag: --")
	if !found {
		return err
	}
	if advice := adviceForFlag(cmd, wrong, args); advice != "" {
		return fmt.Errorf("unknown flag --%s of %s; %s", wrong, cmd.CommandPath(), advice)
	}
	var known []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
	if nearest := strict.Nearest(wrong, known); isMeant(wrong, nearest) {
		return fmt.Errorf("unknown flag --%s of %s; did you mean --%s?", wrong, cmd.CommandPath(), nearest)
	}
	return fmt.Errorf("unknown flag --%s of %s", wrong, cmd.CommandPath())
}

// isMeant reports whether an unknown flag is a slip for the nearest known one, or a longer form of it. Nearness alone means little, since
// one of so many flags is within a few edits of any short word.
func isMeant(typed, known string) bool {
	if known == "" || typed[0] != known[0] {
		return false
	}

	foreign := slices.DeleteFunc([]rune(typed), func(letter rune) bool { return strings.ContainsRune(known, letter) })
	return strings.HasPrefix(typed, known) || len(foreign) <= max(1, len(typed)/4)
}

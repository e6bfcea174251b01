package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/internal/durable"
	"consilium/internal/words"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/testnet"
)

func newProgram(a *app) *cobra.Command {
	return a.group("program", "Programs of one's own that train in studies", newProgramCheck(a), newProgramServe())
}

type programCheckFlags struct {
	table      string
	dictionary string
	out        string
	files      []string
	settings   []string
	command    []string
}

// programCheckReport is the result of program check.
type programCheckReport struct {
	Values  int      `json:"values"` // of the model
	Tensors int      `json:"tensors"`
	Metrics []string `json:"metrics"`
	Seconds float64  `json:"seconds"`        // of a round of training
	Change  float64  `json:"largest_change"` // of a value in a round: the study's range has to be larger
	Norm    float64  `json:"norm"`           // the length of the whole change
	Bytes   int      `json:"bytes"`          // that a hospital posts in a round, about
	File    string   `json:"file"`
}

func newProgramCheck(a *app) *cobra.Command {
	f := &programCheckFlags{}
	cmd := &cobra.Command{
		Use:   "check [flags] -- COMMAND...",
		Short: "Try a program that trains, and pack it for a study",
		Long: "Puts the program's files into an empty folder and takes it through two rounds there, as a hospital\n" +
			"would. Then it writes the program and its model into one file, which stands beside the study and\n" +
			"which all hospitals approve. Its first word is the interpreter, which each hospital names itself:\n" +
			"program in config.toml.",
		Example: "  hospital-node program check --table patients.csv -- python3 train.py",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return &usageError{errors.New("name the command that starts the program, as in `hospital-node program check -- " +
					"python3 train.py`")}
			}
			return nil
		},
		RunE: a.reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.command = args
			return checkProgram(cmd.Context(), a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.table, "table", "", "a table that the program gets: a CSV file, a table.toml, or a folder of images")
	flags.StringVar(&f.dictionary, "dictionary", "", "what its variables are (default: what it suggests)")
	flags.StringArrayVar(&f.files, "file", nil,
		"a file or folder of the program, text or binary; repeatable (default: the files that the command names)")
	flags.StringArrayVar(&f.settings, "setting", nil, "a setting that the program gets, such as lr=0.01; repeatable")
	flags.StringVar(&f.out, "out", "program.toml", "where the program goes")
	return cmd
}

func checkProgram(ctx context.Context, a *app, f *programCheckFlags) (*programCheckReport, error) {
	if len(f.files) == 0 {
		for _, word := range f.command[1:] {
			if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() {
				f.files = append(f.files, word)
			}
		}
	}
	settings, err := parseSettings(f.settings)
	if err != nil {
		return nil, &usageError{err}
	}
	b := &trainer.Bundle{Run: f.command[1:], CheckedWith: f.command[0]}
	if strings.ContainsRune(b.CheckedWith, filepath.Separator) { // programs start in another folder
		if b.CheckedWith, err = filepath.Abs(b.CheckedWith); err != nil {
			return nil, err
		}
	}
	if err := b.AddFiles(".", f.files); err != nil {
		return nil, &usageError{err}
	}
	folder, err := os.MkdirTemp("", "consilium-program-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	cfg := trainer.Config{
		Hospital: "check",
		Number:   1,
		Logger:   a.logger(),
		Place:    trainer.Place{Command: []string{b.CheckedWith}, Folder: folder, Blobs: ".", Log: a.stderr},
	}
	if f.table != "" {
		cohort, err := testnet.FileTables(ctx, f.dictionary, []string{f.table}, 1)
		if err != nil {
			return nil, err
		}
		cohort.HandTo(&cfg, 0, 0)
	}
	r := &programCheckReport{}
	start := trainer.Start{
		Study:    "check",
		Parties:  1,
		Rounds:   2,
		Settings: settings,
	}
	if err := trainer.Inspect(ctx, cfg, b, start); err != nil {
		return nil, err
	}
	if err := r.train(ctx, cfg, b, settings); err != nil {
		return nil, err
	}
	r.File = f.out
	if err := b.CopyBlobs(filepath.Dir(f.out), "."); err != nil {
		return nil, err
	}
	if err := durable.WriteFile(f.out, b.Encode(), 0o644); err != nil {
		return nil, err
	}
	a.printf("%s values in %d tensors; metrics: %s\nA round trains for %.1f s, and a hospital posts about %s.\n"+
		"The largest change of a value is %.2g (range), the length of the whole change %.2g (norm).\n",
		study.Thousands(r.Values), r.Tensors, cmp.Or(strings.Join(r.Metrics, ", "), "none"), r.Seconds, words.Bytes(int64(r.Bytes)),
		r.Change, r.Norm)
	for _, binary := range b.Blobs {
		a.printf("%s (%s) stays beside %s. Hospitals fetch it when they have approved the study.\n", binary.Name, words.Bytes(binary.Size),
			filepath.Base(f.out))
	}
	a.printf("%s has the program and its model. A study beside it names it:\n\n  [program]\n  file = %q\n", f.out, filepath.Base(f.out))
	return r, nil
}

// train lets the program train for two rounds, and measures it.
func (r *programCheckReport) train(ctx context.Context, cfg trainer.Config, b *trainer.Bundle, settings map[string]any) error {
	plan, err := trainer.NewPlan(trainer.Plan{
		Settings: trainer.Settings{Settings: settings},
		Bundle:   b,
		Study:    "check",
		Parties:  1,
		Rounds:   2,
	})
	if err != nil {
		return err
	}
	var answer []byte
	cfg.Trained = func(_ int, _ int64, values []byte) { answer = values }
	t := trainer.New(ctx, plan, cfg)
	defer t.Close()
	r.Values, r.Tensors, r.Metrics, r.Bytes = b.Size(), len(b.Tensors), b.Metrics, 4*plan.Longest()
	state, err := t.Start()
	for step := 0; err == nil && step <= plan.Rounds; step++ {
		before, _ := plan.Result(state)
		began := time.Now()
		update, failed := t.Update(state)
		if failed != nil {
			return failed
		}
		if step != 1 { // that one uses what the program made in step 0
			r.Seconds = time.Since(began).Seconds()
		}
		if step > 0 {
			r.measure(before.Model, answer)
		}
		state, err = t.Apply(state, update)
	}
	return err
}

func (r *programCheckReport) measure(before, after []byte) {
	square := 0.0
	for i := 0; i < len(before); i += 4 {
		was := math.Float32frombits(binary.LittleEndian.Uint32(before[i:]))
		is := math.Float32frombits(binary.LittleEndian.Uint32(after[i:]))
		change := math.Abs(float64(is) - float64(was))
		r.Change, square = max(r.Change, change), square+change*change
	}
	r.Norm = max(r.Norm, math.Sqrt(square))
}

func newProgramServe() *cobra.Command {
	folder := ""
	cmd := &cobra.Command{
		Use:   "serve [flags] -- INTERPRETER...",
		Short: "Run the program that a node hands over, apart from its home",
		Long: "For a service manager that starts it for each connection to a socket, which is its standard input\n" +
			"and output (docs/programs.md has the unit). It puts the program's files below --folder, runs them,\n" +
			"and kills them when the node hangs up.",
		Example: "  hospital-node program serve --folder /tmp/program -- python3",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := trainer.Serve(args, folder); err != nil {
				return fmt.Errorf("run a program: %w", err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&folder, "folder", os.TempDir(), "where programs may write")
	return cmd
}

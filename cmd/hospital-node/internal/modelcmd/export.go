package modelcmd

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/onnx"
	"consilium/node/results"
)

type modelExportFlags struct {
	modelChoice
	format string
	out    string
}

// modelExportReport is the result of model export.
type modelExportReport struct {
	Format string        `json:"format"`
	File   string        `json:"file,omitempty"`
	Model  *fitted.Model `json:"model"`
}

func newModelExport(a *cli.App) *cobra.Command {
	f := &modelExportFlags{}
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export a fitted model as JSON or ONNX",
		Args:  cli.NoArgs,
		Long: "The JSON file has the formula, the variables with their units and ranges, and the coefficients;\n" +
			"`predict --model` reads it on any machine. The ONNX model has one input for each variable, a double\n" +
			"or a string for each patient. Its output, prediction, is NaN where a value is out of range.",
		Example: "  hospital-node model export --home north --study readmission-30d\n" +
			"  hospital-node model export --home north --study readmission-30d --title Readmission --format onnx --out readmission.onnx",
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) { return exportModel(cmd.Context(), a, f) }),
	}
	f.define(cmd)
	cmd.Flags().StringVar(&f.format, "format", "json", "json or onnx")
	cmd.Flags().StringVar(&f.out, "out", "", "file to write (default for json: standard output)")
	return cmd
}

func exportModel(ctx context.Context, a *cli.App, f *modelExportFlags) (*modelExportReport, error) {
	if f.format != "json" && f.format != "onnx" {
		return nil, cli.BadInput(fmt.Errorf("--format must be json or onnx, got %s", words.Shell(f.format)))
	}
	if f.format == "onnx" && f.out == "" {
		return nil, cli.BadInput(fmt.Errorf("name the file to write with --out, such as model.onnx"))
	}

	f.resolve(ctx, a)
	if folder, isProgram := f.trainedFolder(); isProgram {
		return nil, cli.BadInput(fmt.Errorf("a program trained this model, so only the program can export it: its weights are in %s, which "+
			"consilium.load reads in Python (docs/training.md)", filepath.Join(folder, results.TensorsFile)))
	}
	m, err := f.read()
	if err != nil {
		return nil, cli.BadInput(err)
	}
	data, err := m.Text()
	if err == nil && f.format == "onnx" {
		data, err = onnx.Marshal(m)
	}
	if err != nil {
		return nil, err
	}

	r := &modelExportReport{Format: f.format, File: f.out, Model: m}
	if f.out == "" {
		a.PrintVerbatim(string(data))
		return r, nil
	}
	if err := cli.WriteOutput(f.out, data, 0o644); err != nil {
		return nil, cli.BadInput(err)
	}
	kind := m.Formula
	if call, isCall := nnetcall.Read(m.Question); isCall && m.Network != nil && len(m.Network.Hidden) > 0 { // it has no short formula
		kind = words.Capital(call.Model()) + "."
	}
	a.Printf("%s\n%s: %s\n", kind, f.out, m.Predicts)
	return r, nil
}

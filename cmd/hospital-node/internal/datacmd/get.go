package datacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model"
)

// New returns the command `data`.
func New(a *cli.App) *cobra.Command {
	return a.Group("data", "Import and check a hospital's table, or "+
		"download public data", newDataDescribe(a), newDataCheck(a), newDataAdd(a), newDataHeldOut(a), newDataRemove(a),
		newDataGet(a))
}

type dataGetFlags struct {
	name    string
	out     string
	mirror  string
	timeout time.Duration
}

type dataGetReport struct {
	Name   string    `json:"name"`
	Folder string    `json:"folder"`
	Files  []fetched `json:"files"`
}

func newDataGet(a *cli.App) *cobra.Command {
	f := &dataGetFlags{}
	cmd := &cobra.Command{
		Use:   "get " + strings.Join(publicSetNames(), "|"),
		Short: "Download and verify a public data set",
		Long: "Downloads a data set from its publisher and verifies the SHA-256 of each file. Files that are\n" +
			"already correct are skipped. A mirror must serve them as NAME/FILE.",
		Example: "  hospital-node data get heart\n  hospital-node demo --task heart --data data/heart",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return cli.BadInput(fmt.Errorf("name one data set: %s", strings.Join(publicSetNames(), ", ")))
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.name = args[0]
			return runDataGet(cmd.Context(), a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.out, "out", "", "folder for the files (default: data/NAME)")
	flags.StringVar(&f.mirror, "mirror", "", "base URL of a mirror")
	flags.DurationVar(&f.timeout, "timeout", 30*time.Second, "timeout for each file")
	return cmd
}

func runDataGet(ctx context.Context, a *cli.App, f *dataGetFlags) (*dataGetReport, error) {
	r, err := getData(ctx, a, f)
	if ctx.Err() != nil {
		err = errors.New("interrupted; the same command resumes with the next file")
	}
	if err == nil {
		a.Printf("%s: %d files in %s, as the task expects them.\n", r.Name, len(r.Files), r.Folder)
		if task, ok := model.Embedded(r.Name); ok {
			a.Printf("Source: %s.\n", task.Source)
		}
		a.Printf("Try: hospital-node demo --task %s --data %s\n", r.Name, words.Shell(r.Folder))
	}
	return r, err
}

func getData(ctx context.Context, a *cli.App, f *dataGetFlags) (*dataGetReport, error) {
	files, err := filesToGet(f)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	r := &dataGetReport{Name: f.name, Folder: cmp.Or(f.out, filepath.Join("data", f.name)), Files: []fetched{}}
	for _, file := range files {
		result, err := getFile(ctx, file, r.Folder, f.timeout)
		if err != nil {
			return r, err
		}
		if result.Cached {
			a.Progressf("%s is there already, and right", result.File)
		} else {
			a.Progressf("%-28s %9s", file.Name, words.Bytes(result.Bytes))
		}
		r.Files = append(r.Files, result)
	}
	return r, nil
}

func getFile(ctx context.Context, file publicFile, folder string, timeout time.Duration) (fetched, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	result, err := fetchSet(ctx, file, folder)
	if errors.Is(err, fs.ErrExist) {
		err = cli.BadInput(err)
	}
	return result, err
}

// filesToGet validates the flags, and returns the files of the named data set, with their URLs at the mirror if there is one.
func filesToGet(f *dataGetFlags) ([]publicFile, error) {
	files, ok := publicSet(f.name)
	switch {
	case f.name == "synthetic":
		return nil, errors.New("the patients of task synthetic are invented by `hospital-node demo`; there is nothing to get")
	case !ok:
		message := fmt.Sprintf("unknown data set %q; there are %s", f.name, strings.Join(publicSetNames(), ", "))
		if nearest := strict.Nearest(f.name, publicSetNames()); nearest != "" {
			message += fmt.Sprintf("; did you mean %s?", nearest)
		}
		return nil, errors.New(message)
	case f.timeout <= 0:
		return nil, fmt.Errorf("--timeout must be a positive duration such as 30s, got %v", f.timeout)
	case f.mirror == "":
		return files, nil
	}
	files = slices.Clone(files)
	for i := range files {
		var err error
		if files[i], err = files[i].Mirrored(f.mirror, f.name); err != nil {
			return nil, fmt.Errorf("--mirror: %w", err)
		}
	}
	return files, nil
}

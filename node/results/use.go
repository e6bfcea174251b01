package results

import (
	"fmt"
	"os"
	"path/filepath"

	"consilium/model/curve"
	"consilium/node/trainer/lastrun"
)

// This file decides how the model that a program has trained can be used, so that commands give only advice that works.

// Locate names the report in a folder of results, or the folder if it has none.
func Locate(folder string) string {
	for _, name := range []string{pageFile, curve.PageFile} {
		if _, err := os.Stat(filepath.Join(folder, name)); err == nil {
			return "Report: " + filepath.Join(folder, name)
		}
	}
	return "The results are in " + folder + "."
}

// UsedInPython returns the advice for a folder of results whose model `predict` cannot use, and "" for any other folder. Such a model
// comes from consilium.fit on a Dataset, where only the program's author knows how a row of a table becomes an input.
func UsedInPython(folder string) string {
	m, err := ReadTrained(folder)
	if err != nil || !m.Plan.Fit() || m.Plan.Outcome != "" {
		return ""
	}
	return fmt.Sprintf("The model was trained on a Dataset, so use it in Python, with clients/python of consilium's source in PYTHONPATH:\n"+
		"  consilium.load(model, %q)", folder)
}

// ScriptFiles says where a home has what a script wrote and printed after the training with these results, or returns "".
func ScriptFiles(home, folder string) string {
	m, err := ReadTrained(folder)
	if err != nil || m.Folder == "" {
		return ""
	}
	return lastrun.Describe(filepath.Join(home, "studies", filepath.Base(m.Folder)))
}

package record

import (
	"archive/zip"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/node/results/resultdir"
	"consilium/node/store"
)

//go:embed verify.sh
var verifyScript string

// ChangedError says that a record was changed.
type ChangedError struct{ Verdict }

func (e *ChangedError) Error() string { return e.Why }

// ErrUnknownStudy says that the record has no events of a study.
var ErrUnknownStudy = errors.New("the record has no such study")

// Export writes a zip file about a study, and returns the receipt. The file has receipt.txt for the data-protection officer, and
// the study's results for readers, if the home has any. It also has the record's lines about the study, with their proof. hospital is the name
// of the home's hospital. Of other studies only digests of lines leave the home.
//
// study is a full hash, or a name, which covers all studies of that name. The results of the first are in results/, and those of each
// further one in results-HASH/.
func Export(home, hospital, study string, out io.Writer) (receipt string, err error) {
	verdict, err := Verify(home)
	if err != nil {
		return "", err
	}
	if verdict.FirstBad > 0 {
		return "", fmt.Errorf("the record has been altered, so it proves nothing: %w", &ChangedError{verdict})
	}

	events, err := readPublic(home)
	if err != nil {
		return "", err
	}

	hash := ""
	if at := slices.IndexFunc(events, func(e Event) bool { return e.Hash == study && e.Study != "" }); at >= 0 && study != "" {
		hash = study
		study = events[at].Study
	}
	covers := func(e Event) bool { return e.Study == study && (hash == "" || e.Hash == "" || e.Hash == hash) }

	unsalted, err := withholdUnsaltedEnds(home, study, events)
	if err != nil {
		return "", err
	}

	known, wasRestored := withLatestRestore(home, events)
	all := slices.DeleteFunc(groupByStudy(known, hospital, study), func(c *studyEvents) bool { return hash != "" && c.hash != hash })
	if len(all) == 0 && wasRestored {
		return "", fmt.Errorf("%w: %s. The home was restored from a backup, which may have lost the study's lines: compare the other "+
			"hospitals' records", ErrUnknownStudy, study)
	}
	if len(all) == 0 {
		return "", fmt.Errorf("%w: %s", ErrUnknownStudy, study)
	}

	// The proof runs from the study's first line to its last, or on to the latest line that another hospital has confirmed, whose
	// hash that hospital can attest.
	first, last := all[0].first, 0
	for _, c := range all {
		receipt += c.text(verdict.Confirmed) + "\n"
		last = max(last, c.last)
	}
	confirmed := 0
	for _, line := range verdict.Confirmed {
		confirmed = max(confirmed, line)
	}
	first, last = avoidUnsaltedEnds(unsalted, first, all[len(all)-1].first, max(last, confirmed))
	if len(unsalted) > 0 {
		receipt += unsaltedNote
	}
	receipt += verificationInstructions(study, last, confirmed == last)
	proof, err := proof(home, covers, events, first, last)
	if err != nil {
		return "", err
	}

	z := zip.NewWriter(out)
	for _, file := range []struct{ name, text string }{{"receipt.txt", receipt}, {"record.txt", proof}, {"verify.sh", verifyScript}} {
		w, err := z.Create(file.name)
		if err != nil {
			return "", err
		}
		if _, err := io.WriteString(w, file.text); err != nil {
			return "", err
		}
	}
	return receipt, errors.Join(addResults(z, foldersOf(home, all, hash == "" || hash == lastRunByHand(events, study))), z.Close())
}

// withLatestRestore adds the event of a home's latest restore if the record lacks it, as it does until the node has started.
func withLatestRestore(home string, events []Event) (_ []Event, wasRestored bool) {
	at, wasRestored := store.LatestRestore(home)
	isRecorded := slices.ContainsFunc(events, func(e Event) bool { return e.Kind == Restored && e.Time.Equal(at) })
	if wasRestored && !isRecorded {
		events = append(slices.Clip(events), Event{Kind: Restored, Time: at})
	}
	return events, wasRestored
}

// verificationInstructions returns the receipt's instructions for verifying it.
func verificationInstructions(study string, last int, confirmed bool) string {
	text := "Since version 0.6.0 the checksums of a table and of a result include a secret salt.\n"
	text += fmt.Sprintf("To check this: record.txt has what the record says about %s, and `sh verify.sh` computes the hash of line "+
		"%d from it.\n", study, last)
	if confirmed {
		return text + fmt.Sprintf("The hospitals that confirmed that line keep the same hash in record-heads.jsonl, beside "+
			"\"lines\":%d: ask one of them.\n", last)
	}
	return text + "`hospital-node record verify` compares it with the record itself.\n"
}

// proof returns the text of record.txt, from which verify.sh recomputes the hash of line last. It begins with the number and the hash
// of the line before first. Then come the study's lines in full, and of each other line only the digest of its body.
func proof(home string, covers func(Event) bool, events []Event, first, last int) (string, error) {
	var b strings.Builder
	number := 0
	previous := ""
	_, err := readFile(home, func(line []byte) error {
		number++
		body, hash := splitLine(line)
		switch {
		case number == first:
			fmt.Fprintf(&b, "%d %s\n", number-1, previous)
			fallthrough
		case number > first && number <= last && covers(events[number-1]):
			fmt.Fprintf(&b, "%s\n", line)
		case number > first && number <= last:
			fmt.Fprintln(&b, digestOf(body))
		}
		previous = hash
		return nil
	})
	return b.String(), err
}

// lastRunByHand returns the hash of the study of a name that has finished last without having been proposed, or "". Each such study
// overwrites the results of the one before.
func lastRunByHand(events []Event, name string) (hash string) {
	proposed := map[string]bool{}
	for _, e := range events {
		proposed[e.Hash] = proposed[e.Hash] || e.Kind == Asked
		if e.Kind == Ended && e.Study == name && e.Reason == "" && !proposed[e.Hash] {
			hash = e.Hash
		}
	}
	return hash
}

// foldersOf returns the folders of some studies of one name, results/NAME first. byHand includes that folder if it names no study.
func foldersOf(home string, studies []*studyEvents, byHand bool) (folders []resultdir.Folder) {
	index := resultdir.Scan(home)
	first := index.Named(studies[0].name)
	if byHand && first.Path != "" && first.Study == "" {
		folders = append(folders, first)
	}

	for _, c := range studies {
		switch f := index.Of(c.name, c.hash); f.Path {
		case "":
		case first.Path:
			folders = slices.Insert(folders, 0, f)
		default:
			folders = append(folders, f)
		}
	}
	return folders
}

// addResults adds the files in some folders that are for readers.
func addResults(z *zip.Writer, folders []resultdir.Folder) error {
	for i, folder := range folders {
		files, err := resultdir.ListFiles(folder.Path, resultdir.Readers)
		if err != nil {
			return err
		}

		prefix := "results/"
		if i > 0 {
			prefix = fmt.Sprintf("results-%.12s/", folder.Study)
		}
		for _, f := range files {
			if err := addResult(z, prefix, folder.Path, f); err != nil {
				return fmt.Errorf("export %s: %w", filepath.Join(folder.Path, f.Name), err)
			}
		}
	}
	return nil
}

func addResult(z *zip.Writer, prefix, folder string, f resultdir.File) error {
	file, err := os.Open(filepath.Join(folder, f.Name))
	if err != nil {
		return err
	}
	defer file.Close()
	w, err := z.Create(prefix + f.Name)
	if err != nil {
		return err
	}
	if f.Redact == nil { // a model can be large
		_, err = io.Copy(w, file)
		return err
	}

	content, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	if content, err = f.Redact(content); err != nil {
		return err
	}
	_, err = w.Write(content)
	return err
}

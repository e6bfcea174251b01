package curve

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// remarksFile, in a hospital's private folder, maps each topic to that hospital's warning about it, or to "" if all was well.
const remarksFile = "remarks.json"

// Remark is a warning about how the program runs at one hospital. It may describe that hospital's patients, and never leaves it.
type Remark struct {
	Hospital string `json:"hospital"`
	Text     string `json:"text"`
}

func readRemarks(dir string) (map[string]string, error) {
	var all map[string]string
	err := durable.ReadJSON(filepath.Join(dir, remarksFile), &all)
	return all, err
}

// TopicRows is the topic of what a check of the program on this hospital's table has found.
const TopicRows = "rows"

// TopicLastRun is the topic of a script's run after its training.
const TopicLastRun = "last run"

// NoteRemark records the warning about a topic in a hospital's private folder, or with "" that there is none.
func NoteRemark(dir, topic, text string) error {
	all := map[string]string{}
	earlier, _ := readRemarks(dir) // a damaged file is replaced
	maps.Copy(all, earlier)
	all[topic] = text

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	encoded, _ := json.Marshal(all) // it has only text
	return durable.WriteFile(filepath.Join(dir, remarksFile), encoded, 0o600)
}

// AddRemarks adds the warnings that NoteRemark has recorded at a hospital, and the gaps that NoteGap has. It follows the report's
// hospitals and absences.
func (r *Report) AddRemarks(dir, hospital string) error {
	all, err := readRemarks(dir)
	for _, topic := range slices.Sorted(maps.Keys(all)) {
		if all[topic] != "" {
			r.Remarks = append(r.Remarks, Remark{Hospital: hospital, Text: all[topic]})
		}
	}
	return errors.Join(err, r.addGaps(dir))
}

// RemarkCautions describes the report's Remarks in sentences.
func (r Report) RemarkCautions() (sentences []string) {
	for _, remark := range r.Remarks {
		sentences = append(sentences, fmt.Sprintf("At %s: %s", words.Name(remark.Hospital), remark.Text))
	}
	return sentences
}

// DescribeUncounted says why the count of a program that finds its own data leaves out a hospital that is online.
func DescribeUncounted(hospital string) string {
	return fmt.Sprintf("%s is left out of the count of examples even while online, because an earlier study lacked it. "+
		"Comparing the two would reveal its own totals. The same holds for a scaler and for a validation. "+
		"All folders count as one table, since no node can tell whether two have the same patients. "+
		"To include it, propose the study with --reveals %s.", words.Name(hospital), hospital)
}

// NoteUncounted is NoteRemark for DescribeUncounted.
func NoteUncounted(dir, hospital string) error {
	return NoteRemark(dir, "uncounted "+hospital, DescribeUncounted(hospital))
}

package trainer

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
)

// writeModel saves the model of a state, as a study's results have it.
func writeModel(t *testing.T, plan *Plan, state []byte) (path string, file []byte) {
	t.Helper()
	course, err := plan.Course(state)
	require.NoError(t, err)
	var out bytes.Buffer
	require.NoError(t, plan.WithPreprocessing(course).WriteModel(&out, course.Last))

	path = filepath.Join(t.TempDir(), "model.safetensors")
	require.NoError(t, os.WriteFile(path, out.Bytes(), 0o600))
	return path, out.Bytes()
}

func TestAModelKeepsTheScaleOfItsImages(t *testing.T) {
	begin := func(extensions string, inputs []string, validated string) (*Plan, []byte) {
		d, err := table.ParseDictionary([]byte("[variable]\nimage = { file = [" + extensions + "] }"))
		require.NoError(t, err)
		plan := planOf(t, Plan{Validate: validated != ""})
		plan.Inputs = inputs
		plan.NameClasses(d)
		state, err := start(t, plan, "a1", func(cfg *Config) { cfg.Start = validated }).Start()
		require.NoError(t, err)
		return plan, state
	}
	isScaled := func(plan *Plan, state []byte) bool {
		s, err := plan.decodeState(state)
		require.NoError(t, err)
		return len(decodePreprocessing(s.section(sectionPreprocessing)).UnitScale) > 0
	}

	image := []string{"image"}
	for _, c := range []struct {
		extensions string
		inputs     []string // nil in a program that release 0.4.0 packed
		want       bool
	}{{`"png", "dcm"`, image, true}, {`"dcm"`, image, false}, {`"png", "dcm"`, nil, false}} {
		plan, state := begin(c.extensions, c.inputs, "")
		path, file := writeModel(t, plan, state)
		predicting := planOf(t, Plan{})
		_, err := predicting.ReadTrained(file)
		require.NoError(t, err)

		got := []bool{isScaled(plan, state), predicting.preprocessing != nil, isScaled(begin(`"dcm"`, image, path)),
			isScaled(begin(`"png", "dcm"`, image, path))}
		if fmt.Sprint(got) != fmt.Sprint([]bool{c.want, c.want, c.want, c.want}) {
			t.Errorf("%s, %v: training, prediction and two validations scale: %v", c.extensions, c.inputs, got)
		}
		if parsed, _ := parseTensorFile(file); parsed.metadata[keyFormat] != "pt" {
			t.Errorf("transformers would refuse the metadata %v", parsed.metadata)
		}
	}
}

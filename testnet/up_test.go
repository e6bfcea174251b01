package testnet

import (
	"os"
	"slices"
	"testing"

	"consilium/internal/require"
)

// TestHelpersOfAPlayground: members that the study names as helpers run beside the hospitals that have tables.
func TestHelpersOfAPlayground(t *testing.T) {
	const ward = "../examples/ward/"
	dictionary, err := os.ReadFile(ward + "dictionary.toml")
	require.NoError(t, err)
	file := write(t, `name = "back"
dictionary = "dictionary.toml"
reveal = "coefficients"
helpers = ["university"]
[analysis]
"Who comes back" = "glm(readmitted ~ age, binomial)"
`, map[string]string{"dictionary.toml": string(dictionary)})
	all, err := Playground{Study: file, Tables: []string{ward + "bern.csv"}}.members()
	require.NoError(t, err)
	if want := []Table{{"bern", ward + "bern.csv"}, {Name: "university"}}; !slices.Equal(all, want) {
		t.Errorf("members are %v, want %v", all, want)
	}
}

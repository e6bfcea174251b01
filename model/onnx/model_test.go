package onnx

import (
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/fitted"
)

func TestActivationWithoutAnOperatorIsRefused(t *testing.T) {
	for activation, refused := range map[string]bool{"tanh": false, "polynomial": true} {
		m, err := fitted.Read([]byte(`{"question": "nnet(died ~ age)", "scale": "probability", "outcome": {"variable": "died", "level": "yes"},
			"network": {"columns": [{"name": "age", "factors": [{"variable": "age"}], "mean": 50, "sd": 10}], "hidden": [1],
				"activation": "` + activation + `", "weights": [1, 2, 3, 4]},
			"dictionary": {"variables": [{"name": "age", "range": [18, 110]}]}}`))
		require.NoError(t, err)
		if _, err := Marshal(m); (err != nil && strings.Contains(err.Error(), `"polynomial" cannot be exported to ONNX`)) != refused {
			t.Errorf("%s: %v", activation, err)
		}
	}
}

package trainer

import (
	"bytes"
	"encoding/json"
)

// This file keeps the floats among a program's settings apart from the integers. encoding/json writes 1.0 as 1, which Python
// reads as an int, and scikit-learn takes max_features=1 for one feature and 1.0 for all of them.
//
// The frames of package trainer and the manifest of a trained model both need it.

// MarkFloats returns a copy of a decoded TOML table whose floats are encoded with a decimal point or an exponent.
func MarkFloats(table map[string]any) map[string]any {
	if table == nil {
		return nil
	}
	marked := make(map[string]any, len(table))
	for key, value := range table {
		marked[key] = mark(value)
	}
	return marked
}

func mark(value any) any {
	switch v := value.(type) {
	case float64:
		if text, err := json.Marshal(v); err == nil && !bytes.ContainsAny(text, ".e") {
			return json.Number(string(text) + ".0")
		}
	case map[string]any:
		return MarkFloats(v)
	case []map[string]any:
		return markEach(v)
	case []any:
		return markEach(v)
	}
	return value
}

func markEach[V any](values []V) []any {
	marked := make([]any, len(values))
	for i, value := range values {
		marked[i] = mark(value)
	}
	return marked
}

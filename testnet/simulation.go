package testnet

import (
	"fmt"
	"strings"

	"consilium/internal/base/strict"
	"consilium/protocol/protocoltest"
	"consilium/testnet/input"
)

// ReadSchedule reads a manifest with [simulation]. It returns nil for a manifest without it, which is for Run.
func ReadSchedule(file string) (*protocoltest.Schedule, error) {
	data, err := strict.ReadFile(file)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	if !strings.Contains(string(data), "\n[simulation]") {
		return nil, nil
	}
	s := &protocoltest.Schedule{}
	if err := strict.TOML(data, s); err != nil {
		return nil, &input.Error{Cause: fmt.Errorf("%s: %w", file, err)}
	}
	if _, err := s.Options(); err != nil {
		return nil, &input.Error{Cause: fmt.Errorf("%s: %w", file, err)}
	}
	return s, nil
}

package table

import (
	"testing"

	"consilium/internal/test/long"
)

func TestMain(m *testing.M) {
	long.RelaxGC()
	m.Run()
}

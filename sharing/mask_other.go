//go:build !amd64 || purego

package sharing

// vectorLanes returns 0, since this build has no assembly: the Go loops of mask.go process all lanes. See mask_amd64.go.
func (Ring) vectorLanes(int) int { return 0 }

// Without vector lanes these are never called.
func addLanes(_, _ *byte, _ int, _ uint64) {}
func narrowLanes(*byte, *int64, int)       {}
func widenLanes(*int64, *byte, int)        {}

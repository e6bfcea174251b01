//go:build !amd64 || purego

package hashes

func sumInLanes(*[Lanes][32]byte, []byte, [][]byte) bool { return false }

//go:build !linux

package nodetest

func memoryDir() string { return "" }

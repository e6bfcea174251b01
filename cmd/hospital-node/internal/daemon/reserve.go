package daemon

import (
	"context"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/clock"
	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/identity"
)

const (
	reserveInterval = 10 * time.Second
	// Below these the reserve is not filled, since it would take back the room that it has just given up.
	minFreeBytes  = 512 << 10
	minFreeInodes = 16
)

// keepReserve maintains the room that stopping and deleting a study need on a full disk, until ctx ends.
func keepReserve(ctx context.Context, dir string) {
	for {
		free, inodes, counted, err := node.Disk(dir)
		hasRoom := err != nil || free >= minFreeBytes && (!counted || inodes >= minFreeInodes)
		if hasRoom && home.Has(dir, identity.KeyFile) { // write nothing into an empty mount point
			_ = durable.FillReserve(dir) // the status warns of a disk that cannot be written
		}

		if !clock.Sleep(ctx, reserveInterval) {
			return
		}
	}
}

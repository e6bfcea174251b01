//go:build linux

package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	maxFrame = 1 << 16
	queue    = 256 // frames under way in one direction; further ones are lost, as in a router
)

// line carries frames in one direction, with a delay and a limited rate.
type line struct {
	delay   time.Duration
	rate    int // bytes a second; 0: any
	longest int // bytes of a frame; longer ones vanish
}

type frame struct {
	data []byte
	due  time.Time
}

func main() {
	l := line{}
	flag.DurationVar(&l.delay, "delay", 0, "of each frame, one way")
	flag.IntVar(&l.rate, "rate", 0, "bytes a second, each way (default: any)")
	flag.IntVar(&l.longest, "longest", maxFrame, "bytes of a frame; longer ones vanish")
	flag.Parse()
	if err := run(l, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "wire:", err)
		os.Exit(1)
	}
}

func run(l line, names []string) error {
	if len(names) != 2 {
		return fmt.Errorf("name two devices, not %d, as in `wire left right`", len(names))
	}
	a, err := device(names[0])
	if err != nil {
		return err
	}
	b, err := device(names[1])
	if err != nil {
		return err
	}
	fmt.Println("ready")
	ended := make(chan error, 2)
	go func() { ended <- l.carry(b, a) }()
	go func() { ended <- l.carry(a, b) }()
	return <-ended
}

// device makes an Ethernet device. The returned file reads and writes its frames.
func device(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, fmt.Errorf("device %q: %w", name, err)
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	// A TAP device carries Ethernet frames, and IFF_NO_PI omits the kernel's header before each.
	request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return nil, fmt.Errorf("make device %s: %w", name, err)
	}
	return os.NewFile(uintptr(fd), name), nil
}

// carry moves frames from one device to the other until an error.
func (l line) carry(to io.Writer, from io.Reader) error {
	under := make(chan frame, queue)
	go func() {
		for f := range under {
			time.Sleep(time.Until(f.due))
			if l.rate > 0 {
				time.Sleep(time.Duration(len(f.data)) * time.Second / time.Duration(l.rate))
			}
			_, _ = to.Write(f.data) // a device that is down loses frames
		}
	}()
	defer close(under)
	buffer := make([]byte, maxFrame)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return err
		}
		if n > l.longest {
			continue
		}
		select {
		case under <- frame{append([]byte(nil), buffer[:n]...), time.Now().Add(l.delay)}:
		default:
		}
	}
}

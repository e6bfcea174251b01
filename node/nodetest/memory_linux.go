package nodetest

import "golang.org/x/sys/unix"

// memoryDir returns a folder on a file system in memory that has ample room and allows programs, or "".
func memoryDir() string {
	const dir, room = "/dev/shm", 4 << 30
	var fs unix.Statfs_t
	if unix.Statfs(dir, &fs) != nil || unix.Access(dir, unix.W_OK) != nil {
		return ""
	}
	if fs.Flags&unix.ST_NOEXEC != 0 || fs.Bavail*uint64(fs.Bsize) < room {
		return ""
	}
	return dir
}

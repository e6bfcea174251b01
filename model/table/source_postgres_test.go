//go:build unix && postgres

package table

import (
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// postgres starts a server that listens on a socket in its own folder, and returns the folder. A server refuses to run as root, so
// root starts it as the user postgres.
func postgres(t *testing.T) string {
	t.Helper()
	binaries := os.Getenv("PATH")
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin"); len(found) > 0 {
		binaries += ":" + found[len(found)-1]
	}
	t.Setenv("PATH", binaries)
	for _, program := range []string{"initdb", "pg_ctl", "psql"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Fatalf("no PostgreSQL: %v", err)
		}
	}
	dir, err := os.MkdirTemp("", "pg") // t.TempDir is for this user only, and its path too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	var as *syscall.SysProcAttr
	if os.Getuid() == 0 {
		owner, err := user.Lookup("postgres")
		if err != nil {
			t.Fatal("PostgreSQL does not run as root, and there is no user postgres")
		}
		uid, _ := strconv.Atoi(owner.Uid)
		gid, _ := strconv.Atoi(owner.Gid)
		if err := os.Chown(dir, uid, gid); err != nil {
			t.Fatal(err)
		}
		as = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	}
	run := func(name string, args ...string) {
		cmd := exec.Command(name, args...)
		cmd.Dir = dir
		cmd.SysProcAttr = as
		if err := cmd.Run(); err != nil { // no output is taken: the server would keep it open
			t.Fatalf("%s: %v", name, err)
		}
	}
	data := filepath.Join(dir, "data")
	run("initdb", "-D", data, "-U", "ward", "-A", "trust", "-E", "UTF8", "--no-sync")
	run("pg_ctl", "-D", data, "-w", "-l", filepath.Join(dir, "log"), "-o", fmt.Sprintf("-k %s -c listen_addresses='' -F", dir), "start")
	t.Cleanup(func() { run("pg_ctl", "-D", data, "-w", "-m", "immediate", "stop") })
	return dir
}

// TestPostgres reads a database through psql, with its own dates, truth values and missing values.
func TestPostgres(t *testing.T) {
	dir := postgres(t)
	psql := func(args ...string) []string {
		return append([]string{"psql", "-X", "-h", dir, "-U", "ward", "-d", "postgres", "-v", "ON_ERROR_STOP=1"}, args...)
	}
	fill := psql("-q", "-c", `create table stay (born date, admitted timestamptz, sex text, hba1c numeric, died boolean);
		insert into stay values ('1950-03-01', '2024-02-28 23:10+01', 'männlich', 7.25, true), ('1960-01-01', '2024-05-01 08:00+02',
			'weiblich', null, false)`)
	if out, err := exec.Command(fill[0], fill[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d, m := parse(t, `
[variable]
age = { range = [18, 110], step = 1 }
sex = { levels = ["female", "male"] }
hba1c = { range = [3, 20], step = 0.1 }
died = { levels = ["no", "yes"], codes = ["f", "t"] }
`, `
column.age = "years(admitted - born)"
recode.sex = { "männlich" = "male", weiblich = "female" }
`)
	m.Command = psql("--csv", "-c", "select * from stay order by born")
	table, report, err := Open(t.Context(), m, d)
	if err != nil || report.Err() != nil {
		t.Fatal(err, report.Err())
	}
	for name, want := range map[string]string{"age": "[73 64]", "sex": "[1 0]", "hba1c": "[7.3 NaN]", "died": "[1 0]"} {
		if got := fmt.Sprint(table.Columns[name]); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	m.Command = psql("--csv", "-c", "select * from nothing")
	if _, _, err := Open(t.Context(), m, d); err == nil {
		t.Error("a query that fails is read")
	}
}

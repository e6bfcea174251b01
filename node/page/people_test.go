package page

import (
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
)

// A link is good for a week, and once; a sign-in lasts a month, also when the node restarts meanwhile.
func TestLinksAndSessionsLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := t.TempDir()
		p, err := openPeople(home)
		require.NoError(t, err)
		link, err := p.invite("Anna Weber", false)
		require.NoError(t, err)
		late, err := p.invite("Ben Gut", false)
		require.NoError(t, err)
		time.Sleep(24 * time.Hour)
		_, cookie, err := p.accept(link, passphrase)
		require.NoError(t, err)
		_, _, err = p.accept(link, passphrase)
		same(t, err, errUsedLink)
		time.Sleep(7 * 24 * time.Hour)
		_, _, err = p.accept(late, passphrase)
		same(t, err, errUsedLink)
		p, err = openPeople(home)
		require.NoError(t, err)
		name, _, ok := p.who(cookie)
		same(t, name, "Anna Weber")
		same(t, ok, true)
		time.Sleep(sessionLifetime)
		_, _, ok = p.who(cookie)
		same(t, ok, false)
		cookie, err = p.signIn("Anna Weber", passphrase)
		require.NoError(t, err)
		require.NoError(t, p.signOut(cookie))
		_, _, ok = p.who(cookie)
		same(t, ok, false)
	})
}

// A link that went astray is worth nothing once there is another one, and who has left the hospital gets in no more.
func TestLinksAndPeopleAreTakenBack(t *testing.T) {
	p, err := openPeople(t.TempDir())
	require.NoError(t, err)
	astray, err := p.invite("Anna Weber", false)
	require.NoError(t, err)
	link, err := p.invite("Anna Weber", false)
	require.NoError(t, err)
	_, _, err = p.accept(astray, passphrase)
	same(t, err, errUsedLink)
	_, cookie, err := p.accept(link, passphrase)
	require.NoError(t, err)
	_, err = p.invite("Anna Weber", true)
	require.NoError(t, err)
	_, readOnly, _ := p.who(cookie)
	same(t, readOnly, true)
	require.NoError(t, p.remove("Anna Weber"))
	_, _, ok := p.who(cookie)
	same(t, ok, false)
	if p.remove("Anna Weber") == nil {
		t.Error("removed twice")
	}
}

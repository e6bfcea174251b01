package identity

// This file has the costs of key stretching by scrypt, as base-2 logarithms of its parameter N. They are exported variables so
// that the tests of several packages can lower them: no flag, setting or environment variable does.

var (
	// CodeScryptCost is the cost of deriving the short code that members read to each other from a roster's hash (node/invitation). It slows down the
	// search for another roster with the same code. The cost determines the code, so all hospitals and releases have the same.
	CodeScryptCost = 17
	// BackupScryptCost is the cost of a backup's passphrase, which is age's default.
	BackupScryptCost = 18
	// SignInScryptCost is the cost of a passphrase for the page, which package scrypt recommends for interactive logins. Stored keys depend on it.
	SignInScryptCost = 15
)

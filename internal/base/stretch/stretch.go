// Package stretch has the costs of scrypt, as base-2 logarithms of its parameter N. Only tests lower them: no flag, setting or
// environment variable does.
package stretch

var (
	// Code is the cost of a roster's code. It determines the code, so all hospitals and releases have the same.
	Code = 17
	// Backup is the cost of a backup's passphrase, which is age's default.
	Backup = 18
)

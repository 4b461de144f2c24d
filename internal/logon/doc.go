// Package logon owns the settings by which clients and operators log on: FIX sessions, OUCH
// accounts, operators, and the table [gateway] of a configuration. It checks them, encodes them for
// the replicated state, and makes the hashes of their passwords. It opens no port and admits
// nobody: package gateway does that.
//
//	settings.go         the keys of [gateway], of a FIX session and of an OUCH account
//	fix_session.go      the checks of a FIX session
//	ouch_account.go     the checks of an OUCH account, and the hash of its plain password
//	protection.go       the keys of market maker protection, which both of them have
//	operator.go         an operator, and its checks
//	stored_settings.go  the form of these settings in the replicated state
//	password.go         argon2id hashes
//	tls.go              the certificate of the ports for orders, and how a reload replaces it
//	tls_files.go        reading and verifying certificates and authorities
package logon

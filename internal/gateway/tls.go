package gateway

import "crypto/tls"

// certified reports whether the connection has a verified client certificate for the name. It
// always returns true for an empty name.
func certified(secure *tls.Conn, name string) bool {
	if name == "" || secure == nil {
		return name == ""
	}
	for _, chain := range secure.ConnectionState().VerifiedChains {
		if chain[0].Subject.CommonName == name || chain[0].VerifyHostname(name) == nil {
			return true
		}
	}
	return false
}

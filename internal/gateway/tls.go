package gateway

import "crypto/tls"

// certified tells whether the connection's client certificate is for the name; an empty name is
// everyone's.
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

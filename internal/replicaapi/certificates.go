package replicaapi

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"exchange/internal/config"
)

// CertificateStatus describes the certificates of a running replica.
type CertificateStatus struct {
	Expiries config.Expiries `json:"expiries,omitempty"`
	// NotRenewed says why the certificates of the last reload are not in use. It is empty if they
	// are.
	NotRenewed string `json:"not_renewed,omitempty"`
}

// CertificateAdvice says what to do about each of CertificateWarnings.
const CertificateAdvice = "put valid certificates on all hosts, and reload all replicas with SIGHUP"

// CertificateWarnings names the certificates that expire soon, and a renewal that is not in effect.
func (s *Status) CertificateWarnings() []string {
	all := s.Certificates.Expiries.Warnings(time.Unix(0, s.Wall))
	if why := s.Certificates.NotRenewed; why != "" {
		all = append(all, "the old certificates stay in use: "+why)
	}
	return all
}

// FailedInTLS reports whether one end of a connection has refused the other's handshake.
func FailedInTLS(err error) bool {
	var call *net.OpError
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, new(tls.RecordHeaderError)) ||
		errors.As(err, &call) && call.Op == "remote error" // the other side sent a TLS alert
}

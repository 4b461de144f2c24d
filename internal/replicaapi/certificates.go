package replicaapi

import (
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

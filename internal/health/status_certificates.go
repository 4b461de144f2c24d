package health

import (
	"fmt"

	"exchange/internal/replicaapi"
)

// printCertificates names the certificates that expire soon, and renewals that are not in effect.
func printCertificates(out *report, s Survey) {
	for id, st := range s.Answers() {
		for _, warning := range st.CertificateWarnings() {
			text := fmt.Sprintf("replica %d: %s; %s", id, warning, replicaapi.CertificateAdvice)
			out.warn(text)
		}
	}
}

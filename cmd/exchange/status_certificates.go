package main

import (
	"fmt"
	"io"

	"exchange/internal/cluster"
	"exchange/internal/replicaapi"
)

// printCertificates names the certificates that expire soon, and renewals that are not in effect.
func printCertificates(out io.Writer, s cluster.Survey) {
	for id, st := range s.Answers() {
		for _, warning := range st.CertificateWarnings() {
			text := fmt.Sprintf("replica %d: %s; %s", id, warning, replicaapi.CertificateAdvice)
			fmt.Fprintln(out, colours(out).yellow(folded(out, text)))
		}
	}
}

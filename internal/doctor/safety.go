package doctor

import (
	"errors"
	"io/fs"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// safetyChecks looks at the certificates' files, and at a lack of TLS beside clients on this host.
func safetyChecks(cfg *config.Config) (all []Check) {
	if cfg.Gateway.Rings != "" && !cfg.AsksOverTLS() {
		all = append(all, Check{"access", Warning,
			"gateway.rings: clients run on this host, and without TLS a program there can pose as a replica",
			"set replication.tls_*, and give all members the port admin"})
	}
	faults, expiries := cfg.CheckCertificates()
	for _, fault := range faults {
		state := Problem
		if errors.Is(fault, fs.ErrPermission) { // the replica's user may be able to read it
			state = Warning
		}
		all = append(all, Check{"certificates", state, fault.Error(), "correct the files before the replica's next start"})
	}
	all = append(all, UnreadableFiles(cfg)...)
	for _, warning := range expiries.Warnings(time.Now()) {
		all = append(all, Check{"certificates", Warning, warning, replicaapi.CertificateAdvice})
	}
	return all
}

// runningSafetyChecks is safetyChecks for what a running replica has loaded.
func runningSafetyChecks(name string, s *replicaapi.Status) (all []Check) {
	for _, warning := range s.CertificateWarnings() {
		all = append(all, Check{name + " certificates", Warning, warning, replicaapi.CertificateAdvice})
	}
	return all
}

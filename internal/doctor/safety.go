package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

const strictAdvice = "set strict = true in the files of all replicas, and do a rolling restart"

// safetyChecks looks at the setting strict, and at the certificates' files.
func safetyChecks(cfg *config.Config) []Check {
	all := []Check{{"strict", OK, "dangerous defaults are refused", ""}}
	if !cfg.Strict {
		all[0] = Check{"strict", Warning, "it is off, so hosts without their disks open an empty market, " +
			"and a restored market trades at once", strictAdvice}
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
func runningSafetyChecks(cfg *config.Config, name string, s *replicaapi.Status) (all []Check) {
	if s.Strict != cfg.Strict {
		found := fmt.Sprintf("it runs with strict = %v, and this file says %v", s.Strict, cfg.Strict)
		all = append(all, Check{name + " strict", Warning, found, strictAdvice})
	}
	for _, warning := range s.CertificateWarnings() {
		all = append(all, Check{name + " certificates", Warning, warning, replicaapi.CertificateAdvice})
	}
	return all
}

package doctor

import (
	"fmt"
	"net/url"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/config"
	"exchange/internal/reference"
	"exchange/internal/remote"
	"exchange/internal/replicaapi"
)

// differencesNamed bounds the differences in one check.
const differencesNamed = 10

// referenceChecks compares the reference data in a file, which no replica may have read yet, with
// the leader's. There is no check without a leader.
func referenceChecks(api *remote.Client, cfg *config.Config, file string) []Check {
	const name = "reference data"
	addresses := remote.Addresses(cfg)
	survey := api.Look(addresses, false)
	s := survey.Status(survey.Leader)
	if s == nil || s.Cluster != cfg.Cluster {
		return nil
	}
	if !cfg.HasReferenceData() && !cfg.HasSchedule() && len(cfg.Operators) == 0 {
		return []Check{{name, OK, "the file has none: exchange admin manages it", ""}}
	}
	request := url.Values{admin.FileKey: {string(reference.OfConfig(cfg).Export())}, "dry_run": {"true"},
		admin.OnlyEditsKey: {fmt.Sprint(cfg.ID)}}
	answer, err := api.Perform(addresses, admin.Apply, request)
	if err != nil {
		return []Check{{name, Warning, "the file could not be applied: " + brief(err), "correct it; exchange admin " +
			"export prints what is in effect"}}
	}
	var differences []string
	for _, c := range answer.(*admin.Changes).Changes {
		differences = append(differences, c.Difference)
	}
	if len(differences) == 0 {
		return []Check{{name, OK, "the file agrees with the cluster, apart from what commands have changed", ""}}
	}
	return []Check{{name, Warning, "the file differs from what is in effect: " + named(differences, len(differences)),
		replicaapi.ReferenceAdvice(file)}}
}

// zoneChecks warns of a time zone with which the file cannot bootstrap a market.
func zoneChecks(cfg *config.Config) []Check {
	if err := cfg.Day.CheckZone(); err != nil {
		return []Check{{"time zone", Warning, err.Error(), "correct the file; a new market does not start with this zone"}}
	}
	return nil
}

// named lists the first of so many differences.
func named(first []string, all int) string {
	first = first[:min(len(first), differencesNamed)]
	text := strings.Join(first, "; ")
	if all > len(first) {
		text += fmt.Sprintf("; and %d more", all-len(first))
	}
	return text
}

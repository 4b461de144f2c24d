package doctor

import (
	"net/url"

	"exchange/internal/admin"
	"exchange/internal/cluster"
	"exchange/internal/config"
)

// assetChecks names the instruments whose trades move other currencies than they publish, or that
// share a product id or a balance. It looks at the leader's, or without a leader at the file's.
func assetChecks(cfg *config.Config) []Check {
	listed, addresses := cfg, cluster.Addresses(cfg)
	if survey := cluster.Look(addresses, false); survey.Leader != 0 &&
		survey.Status(survey.Leader).Cluster == cfg.Cluster {
		if answer, err := cluster.Perform(addresses, admin.At("/v1/export"), url.Values{}); err == nil {
			if inForce, _, err := config.ReadReference("the export", []byte(answer.(*admin.Export).File)); err == nil {
				listed = inForce
			}
		}
	}
	all := listed.Disagreements(cfg.Web.Quote)
	if len(all) == 0 {
		return nil
	}
	return []Check{{"currencies", Warning, named(all, len(all)),
		"before participants have funds in them, remove these instruments and add them again with --base and --quote"}}
}

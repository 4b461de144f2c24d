package metrics

import "exchange/internal/config"

// certificateFigures returns a collector for the expiry times of the certificates in use. A renewed
// file counts only once a reload has taken it into use.
func certificateFigures(cfg *config.Config) figures {
	return func() (all []metric) {
		for setting, end := range cfg.ExpiriesInUse() {
			all = append(all, gauge("exchange_certificate_expiry_timestamp_seconds",
				"When the first of the certificates in use for a setting expires, since the Unix epoch.",
				end.Unix(), "setting", setting))
		}
		return all
	}
}

package metrics

import "exchange/internal/replicaapi"

func archiveMetrics(s *replicaapi.ArchiveStatus) []metric {
	if s == nil {
		return nil
	}
	return []metric{
		gauge("exchange_archive_bytes", "Disk space of older reports and feed messages.", s.Bytes),
		gauge("exchange_archive_fetching_messages", "Older messages that this replica lacks, and another may have.", s.Fetching),
		gauge("exchange_archive_gone_messages", "Older messages that all replicas have lost. "+
			"Those that a full archive has removed do not count.", s.Gone),
	}
}

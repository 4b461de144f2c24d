package config

// The folders inside the directory of a replica's journal.
const (
	// ArchiveDir has older reports and feed messages.
	ArchiveDir = "archive"
	// IDsDir has older client order ids.
	IDsDir = "ids"
	// StatementsDir has the files of package ledger, whose names end with StatementsSuffix.
	StatementsDir, StatementsSuffix = "statements", ".rows"
)

// The marks by which a backup differs from the directory of a journal.
const (
	// BackupManifest is the file that lists all others.
	BackupManifest = "manifest"
	// BackupLabel is in each segment, so that a backup without its manifest is not taken for an old
	// one, which never had any.
	BackupLabel = "EXBACKUP"
)

// Package config is the configuration of one replica: its settings, their defaults, the TOML file,
// and the checks.
//
//	cfg, err := config.Load("replica-1.toml") // err lists every mistake, each with its line
//	for _, w := range cfg.Warnings("replica-1.toml") { … }
//
// Loading opens no port and looks up no name. The package also derives what follows from the
// settings alone: TLS (tls.go), the memory that a replica needs (needs.go), and the settings of the
// replication loop and the book (host.go).
package config

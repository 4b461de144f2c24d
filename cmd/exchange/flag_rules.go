package main

import "exchange/internal/cli/usage"

const tlsFlags = "tls tls-authority tls-certificate tls-key tls-name"

// flagRules has the flags that have an effect only with others, or only without them.
var flagRules = []usage.FlagRule{
	{Command: "replay", Flags: "config to events order", Needs: "journal"},
	{Command: "replay", Flags: "cluster replicas provider dir base-port window feed-to lines-to books-every", Excludes: "journal"},
	{Command: "replay", Flags: "replicas provider dir base-port window", Needs: "cluster"},
	{Command: "replay", Flags: "books-every", Needs: "books-to", Excludes: "cluster"},
	{Command: "replay", Flags: "events", Excludes: "order"},
	{Flags: "force", Needs: "output feed-to lines-to books-to capture svg html junit out"},

	{Command: "watch", Flags: "interface", Needs: "lines"},
	{Command: "watch", Flags: "feed", Excludes: "lines"},
	{Command: "watch", Flags: "follow", Excludes: "capture"},
	{Command: "watch", Flags: "levels", Excludes: "plain"},
	{Command: "client", Flags: "fix sender target", Excludes: "ouch"},

	// With a configuration, these commands use its certificates.
	{Command: "status", Flags: tlsFlags, Needs: "http"},
	{Command: "top", Flags: tlsFlags, Needs: "http"},
	{Command: "admin", Flags: tlsFlags, Needs: "http"},
	{Command: "bridge", Flags: tlsFlags, Needs: "http config"},
	{Command: "bridge", Flags: "password-file", Needs: "operator"},

	{Command: "demo", Flags: "fresh", Needs: "dir"},
	{Command: "drill week", Flags: "from", Needs: "drawn"},
	{Command: "simulate", Flags: "parallel", Excludes: "seed"},
}

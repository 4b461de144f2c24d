package main

import (
	"fmt"
	"net/url"
	"strings"

	"exchange/internal/cli"
	"exchange/internal/cli/textfile"
	"exchange/internal/membership"
	"exchange/internal/replicate/cluster"

	"github.com/spf13/cobra"
)

func adminCommand(a application) *cobra.Command {
	prefix := "replicate " + a.name + " admin"
	example := fmt.Sprintf("  %[1]s member list\n  %[1]s member add 4 --host 10.0.0.4 -c replica.toml", prefix)
	c := &cobra.Command{Use: "admin WHAT", Short: "Change the members of a running cluster", Example: example}
	member := &cobra.Command{Use: "member WHAT", Short: "Add, remove and move replicas", Example: example}
	c.AddCommand(member)
	for _, v := range membership.Verbs {
		member.AddCommand(memberCommand(a, &v, prefix+" member"))
		if v.Name == "apply" {
			c.AddCommand(memberCommand(a, &v, prefix))
		}
	}
	return c
}

func memberCommand(a application, v *membership.Verb, prefix string) *cobra.Command {
	var dir, file string
	var asJSON bool
	flags := v.AllFlags(cluster.MemberKeys)
	c := &cobra.Command{
		Use: strings.TrimSpace(v.Name + " " + strings.ToUpper(v.Argument)), Short: v.Short, Long: v.Long, Example: v.Example(prefix),
		Args: cobra.ExactArgs(min(len(v.Argument), 1)),
		RunE: func(c *cobra.Command, args []string) error {
			query, out := url.Values{}, c.OutOrStdout()
			for _, f := range flags {
				if flag := c.Flags().Lookup(f.Name); flag.Changed {
					query.Set(f.Key(), flag.Value.String())
				}
			}
			if v.Argument == membership.FileKey {
				text, err := textfile.Read(args[0])
				if err != nil {
					return err
				}
				args[0] = string(text)
			}
			if v.Argument != "" {
				query.Set(v.Argument, args[0])
			}
			cfg, err := cluster.FindConfig(a.name, dir, file)
			if err != nil {
				return err
			}
			round := func(query url.Values) (*membership.Progress, error) { return cfg.AskMembers(v.Name, query) }
			var p *membership.Progress
			if v.Name == "list" {
				p, err = round(query)
			} else {
				ctx, stop := untilInterrupted()
				defer stop()
				steps := out
				if asJSON {
					steps = c.ErrOrStderr()
				}
				p, err = membership.Drive(ctx, query, round, func(line string) { fmt.Fprintln(steps, line) })
			}
			switch {
			case err != nil:
				return failed(err)
			case asJSON:
				return printJSON(out, cli.WithSchema("replicate.members/v1", p))
			case v.Name == "list":
				p.Print(out)
			default:
				p.Finish(out)
			}
			return nil
		},
	}
	for _, f := range flags {
		if f.Bool {
			c.Flags().Bool(f.Name, false, f.Usage)
		} else {
			c.Flags().String(f.Name, "", f.Usage)
		}
	}
	c.Flags().StringVar(&dir, "dir", "", "directory of a demo (default: the one that is running)")
	c.Flags().StringVarP(&file, "config", "c", "", "a replica's configuration file")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	c.MarkFlagsMutuallyExclusive("dir", "config")
	return c
}

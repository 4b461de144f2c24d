package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/cli"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/membership"
	"exchange/internal/reference"
	"exchange/internal/remote"
)

// changeMembers runs a command that changes members, and shows its steps as they are taken.
func changeMembers(out io.Writer, api *remote.Client, addresses map[int]string, o *admin.Operation,
	request url.Values, asJSON bool) error {
	p, err := driveMembers(out, api, addresses, o, request, asJSON)
	switch {
	case err != nil:
		return failed(err)
	case asJSON:
		return printJSON(out, cli.WithSchema(o.Schema, p))
	}
	p.Finish(out)
	return nil
}

// furtherHostAdvice follows the leader's advice to start a member by flags, in a cluster with TLS.
const furtherHostAdvice = `
  If config init wrote this cluster's files, start the member as a service instead. This prints the steps:
  exchange config init --hosts HOST --id ID --out DIR`

func driveMembers(out io.Writer, api *remote.Client, addresses map[int]string, o *admin.Operation,
	request url.Values, asJSON bool) (*membership.Progress, error) {
	ctx, stop := untilInterrupted()
	defer stop()
	return api.ChangeMembers(ctx, addresses, o, request, func(line string) {
		if strings.Contains(line, " --join https://") {
			line += furtherHostAdvice
		}
		if asJSON {
			onStandardError(line)
		} else {
			io.WriteString(out, line+"\n")
		}
	})
}

// applyMembers is the part of admin apply for the members of a file. The result is nil if they are
// those in force. more tells whether the file has reference data, too.
func applyMembers(out io.Writer, api *remote.Client, addresses map[int]string,
	request url.Values, asJSON bool) (p *membership.Progress, more bool, err error) {
	text := []byte(request.Get(admin.FileKey))
	file, err := config.ReadMembers(text)
	if err != nil || len(file.Members) == 0 {
		return nil, true, nil // the leader reports what is wrong with the file
	}
	data, err := reference.Parse(admin.FileName, text)
	more = err != nil || !data.Empty()
	now, err := api.ListMembers(addresses)
	switch {
	case err != nil:
		return nil, more, err
	case more && len(membership.Differences(file.Members, now.List().Members)) == 0:
		return nil, true, nil
	case more && file.Cluster != "" && file.Cluster != now.Cluster:
		onStandardError("warning: the file is for the cluster " + file.Cluster + ", so its members are not applied to " + now.Cluster)
		return nil, true, nil
	case more: // a refusal of the reference data must come before any change
		dry := maps.Clone(request)
		dry.Set("dry_run", "true")
		answer, err := api.Perform(addresses, admin.Apply, dry)
		if err != nil {
			return nil, more, err
		}
		c := answer.(*admin.Changes)
		differences := strings.Join(membership.Differences(file.Members, now.List().Members), "; ")
		switch {
		case now.Version > 0 && len(c.Changes) > 0: // one --yes must not cover both
			return nil, more, fmt.Errorf("nothing was changed, because the file changes the reference data, and its members "+
				"may be old: %s. Correct them by admin member list, or apply a copy without members. "+
				"If the file's members are right, run admin member apply first", differences)
		case c.NeedsYes != "" && !request.Has(admin.YesKey) && !request.Has("dry_run"):
			c.NeedsYes += ", and the members would change too (" + differences + ")"
			return nil, more, c.Unconfirmed()
		}
	}
	p, err = driveMembers(out, api, addresses, admin.At("/v1/member/apply"), request, asJSON)
	if err == nil && !asJSON {
		p.Finish(out)
	}
	return p, more, err
}

// withFileName puts the name of a command's file into an error about it. The leader has counted the
// lines with those of the included files, so it also names these files and their own lines.
func withFileName(err error, name string) error {
	text := config.Locate(name, strings.Replace(err.Error(), admin.FileName, name, 1))
	if errors.As(err, new(failure.Unconfirmed)) {
		return failure.Unconfirmed(text)
	}
	return errors.New(text)
}

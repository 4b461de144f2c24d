package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"exchange/internal/cli/textfile"
	"exchange/internal/config"
	"exchange/internal/reference"
)

// The operations that read or write reference data as a file.

const (
	// MaxBody bounds the body of a request, and so a file.
	MaxBody = 32 << 20
	// FileName stands in errors for the name of a request's file.
	FileName = config.FileName
)

// Apply makes the state equal to a file.
var Apply = changing(Operation{
	Name: "apply", Short: "Change the reference data and the members to match a file",
	Long: `FILE is a replica's configuration or the output of exchange admin export; - is standard input. The command shows the differences and the orders that would
end, checks the result as a whole, and then makes the changes while the market runs. If it is interrupted, run it again.

A section that the file lacks stays as it is; write ouch_accounts = [] to remove all accounts. Calendars are the exception: an export without
calendars removes all calendars. --yes is needed if orders would end, or if the
file looks cut short: it removes more than 10 entries of a section or most of them, or it removes entries and lacks a section. It is also
needed to remove a participant with balances or API keys, and to list an instrument whose currencies or product id disagree.

If the file has other members than the cluster, they are changed first, as by exchange admin member apply. Removing,
demoting or moving a member needs --yes. After any change of members, a file may be out of date, so one run may change
the members or the reference data, but not both.`,
	Example:    "  exchange admin apply venue.toml --dry-run\n  exchange admin apply replica-1.toml -c replica-1.toml --yes",
	Parameters: []Parameter{{Key: FileKey}},
}, planApply)

func planApply(request url.Values) (plan, error) {
	text, err := textfile.Decode([]byte(request.Get(FileKey)))
	if err != nil {
		return plan{}, err
	}
	file, err := reference.Parse(FileName, text)
	if err != nil {
		return plan{}, err
	}
	return plan{data: file, changes: func(s *reference.State, a *Changes) ([]reference.Change, error) {
		changes := s.Differences(file)
		var lacks []string
		removes := false
		for k := range reference.Schedule + 1 {
			if !file.Has(k) && len(s.Entries(k)) > 0 && k != reference.Schedule {
				lacks = append(lacks, k.Section())
				a.Warnings = append(a.Warnings, fmt.Sprintf("the file has no %s, so the cluster's %d stay; to remove them, write %[1]s = [] at its top",
					k.Section(), len(s.Entries(k))))
			}
		}
		if day := s.Entry(reference.Key{Kind: reference.Schedule}); !file.Has(reference.Schedule) && day != nil &&
			day.Settings["begins_at"]+day.Settings["reset_numbers"] != "" {
			a.Warnings = append(a.Warnings, "the file has no [day], so the schedule stays; an empty [day] gives it the defaults")
		}
		if file.Empty() {
			return nil, errors.New("the file has no reference data; is it the right one? exchange admin export writes one to start from")
		}
		for _, c := range changes {
			removes = removes || c.Action() == "remove"
		}
		a.NeedsYes = s.Sweeping(changes)
		if a.NeedsYes == "" && removes && len(lacks) > 0 {
			a.NeedsYes = "the file removes entries and has no " + strings.Join(lacks, " and no ") + ", as if it were cut short"
		}
		if risk := s.AtRisk(changes); risk != "" {
			a.NeedsYes = strings.TrimPrefix(a.NeedsYes+", and "+risk, ", and ")
		}
		return changes, nil
	}}, nil
}

var importInstruments = changing(Operation{
	Name: "instrument import", Short: "Add and change instruments from a CSV file",
	Long: `The file has a header with symbol and tick, and may have ` + optionalColumns() + ` and the limits. It may
be saved by any spreadsheet: with commas, semicolons or tabs, decimal commas, and UTF-8 or UTF-16. An empty cell keeps the value of a listed
instrument. Nothing is removed, and if one row is wrong, the whole file is refused.`,
	Example:    "  exchange admin instrument import instruments.csv --dry-run\n  exchange admin instrument import instruments.csv",
	Parameters: []Parameter{{Key: FileKey}},
}, planImport)

// optionalColumns lists the settings of an instrument after the tick and before the limits.
func optionalColumns() string {
	var keys []string
	for _, s := range reference.Instrument.Settings() {
		keys = append(keys, s.Key)
	}
	return strings.Join(keys[slices.Index(keys, "tick")+1:slices.Index(keys, "calendar")+1], ", ")
}

func planImport(request url.Values) (plan, error) {
	rows, ignored, err := reference.ReadCSV([]byte(request.Get(FileKey)))
	return plan{data: reference.NewData(), changes: func(s *reference.State, a *Changes) ([]reference.Change, error) {
		if len(ignored) > 0 {
			a.Warnings = append(a.Warnings, fmt.Sprintf("the columns %q are not settings of an instrument, "+
				"and were not read", ignored))
		}
		return s.Imported(rows)
	}}, err
}

// Export is the answer with the reference data as a file.
type Export struct {
	File string `json:"file"`
}

func (e *Export) Print(out io.Writer) { fmt.Fprint(out, e.File) }

var export = &Operation{
	Name: "export", Short: "Print the reference data as a file for apply",
	Long: `Prints the calendars, instruments, participants, sessions, accounts, operators and the schedule in the form of the configuration. The text has the hashes of
the passwords: keep it as secret as a configuration.`,
	Example:  "  exchange admin export\n  (umask 077; exchange admin export -c replica-1.toml > venue.toml)",
	ReadOnly: true, Schema: "exchange.export/v1", NewAnswer: func() Answer { return new(Export) },
	Serve: func(r Replica, _ url.Values) (any, error) {
		s, err := readState(r, reading(r), reference.NewData())
		if err != nil {
			return nil, err
		}
		return &Export{string(s.Export())}, nil
	},
}

// FollowFile is no command: with it a replica has the leader follow its file. Its request is made
// by FileRequest.
var FollowFile = &Operation{Name: "follow-file", Serve: func(r Replica, request url.Values) (_ any, err error) {
	if request.Has("operator") {
		return nil, BadRequest{errors.New("this route is for replicas; an operator uses /v1/apply")}
	}
	f := reference.File{RolledOut: request.Has("rolled_out")}
	f.Replica, _ = strconv.Atoi(request.Get("replica"))
	if _, known := r.Config().Member(f.Replica); !known {
		return nil, BadRequest{fmt.Errorf("replica: %q is not a replica of this cluster", request.Get("replica"))}
	}
	f.Data, err = reference.Parse("now", []byte(request.Get("now")))
	if err == nil && request.Has("before") {
		f.Before, err = reference.Parse("before", []byte(request.Get("before")))
	}
	if err != nil {
		return nil, BadRequest{err}
	}
	return Follow(r, f)
}}

// FileRequest makes the request of FollowFile.
func FileRequest(f reference.File) url.Values {
	request := url.Values{"replica": {strconv.Itoa(f.Replica)}, "now": {string(f.Data.Export())}}
	if f.RolledOut {
		request.Set("rolled_out", "true")
	}
	if f.Before != nil {
		request.Set("before", string(f.Before.Export()))
	}
	return request
}

// Follow makes the changes that a replica's file makes. The answer has the refused ones too. What a
// start only adds is not on record: that is how a cluster is founded.
func Follow(r Replica, f reference.File) (_ *Changes, err error) {
	verb := "start"
	if f.Before != nil {
		verb = "SIGHUP"
	}
	e := new(edit)
	e.line, _ = newLine(r, url.Values{"operator": {fmt.Sprint("file of replica ", f.Replica)}}, verb, "")
	e.editor, err = r.Edit()
	if err != nil {
		return nil, err
	}
	defer e.editor.Close()
	state, err := readState(r, e.editor.Look, f.Data)
	if err != nil {
		return nil, err
	}
	planned, a, onRecord := state.Follow(f, r.Config()), &e.answer, false
	if err := e.preview(planned); err != nil {
		return nil, err
	}
	for _, c := range a.Changes {
		onRecord = onRecord || f.Before != nil || c.Action != "add"
	}
	e.note.Subject = brief(a.Overview())
	if onRecord {
		err = e.begin()
	}
	if err = cmp.Or(err, e.decide(planned)); err == nil && onRecord {
		e.complete(a.Summary(), int64(a.Orders))
	}
	return a, err
}

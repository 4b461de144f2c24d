package main

import (
	"bufio"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/cli/textfile"
	"exchange/internal/failure"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// What an operator types is taken whole, or refused.

// singleFlag is a text that may be given only once.
type singleFlag struct {
	text  string
	given bool
}

func (f *singleFlag) String() string { return f.text }
func (f *singleFlag) Type() string   { return "string" }

func (f *singleFlag) Set(text string) error {
	if f.given && text != f.text {
		return fmt.Errorf("it is also given as %q; keep only one", f.text)
	}
	f.text, f.given = text, true
	return nil
}

const holidaysKey, holidaysFile = "holidays", "holidays-file"

// inputFlags gives a command the flags that are not passed on to the cluster.
func inputFlags(c *cobra.Command, o *admin.Operation) {
	if o.Takes(holidaysKey) {
		c.Flags().StringArray(holidaysFile, nil,
			"`file` with a holiday on each line, like 2027-01-01 New Year; its dates add to those of --holidays")
	}
}

// addHolidayFiles adds the dates of the command's files to the request.
func addHolidayFiles(c *cobra.Command, request url.Values) error {
	files, _ := c.Flags().GetStringArray(holidaysFile) // none if the command has no such flag
	for _, name := range files {
		text, err := textfile.Read(name)
		if err != nil {
			return err
		}
		dates, err := readHolidays(string(text))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		request.Set(holidaysKey, strings.TrimPrefix(request.Get(holidaysKey)+","+strings.Join(dates, ","), ","))
	}
	return nil
}

// askIfUnconfirmed calls send. If the leader refuses the request for lack of a yes, it asks the
// person at the terminal, adds the yes to the request, and calls send again.
func askIfUnconfirmed(c *cobra.Command, request url.Values, send func() error) error {
	err := send()
	refusal, needsYes := errors.AsType[failure.Unconfirmed](err)
	if !needsYes || !onTerminal(c.InOrStdin()) {
		return err
	}
	fmt.Fprintf(c.ErrOrStderr(), "%s. Continue? [y/N] ", refusal.Reason())
	answer, _ := bufio.NewReader(c.InOrStdin()).ReadString('\n') // the end of input is no yes
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return failed(errors.New("not confirmed; to confirm, answer yes or use --yes"))
	}
	request.Set(admin.YesKey, "true")
	return send()
}

// listFlag is a text flag with commas between its parts, whose repetitions add up.
type listFlag struct {
	pflag.Value
	given bool
}

func (f *listFlag) Set(text string) error {
	if f.given {
		text = strings.Trim(f.String()+","+text, ",")
	}
	if single, is := f.Value.(*singleFlag); is {
		single.given = false
	}
	f.given = true
	return f.Value.Set(text)
}

// addUpLists makes each text flag of a command and its subcommands a listFlag if its help shows a
// list, like HOST:PORT[,…].
func addUpLists(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "string" && (strings.Contains(f.Usage, "[,") || strings.Contains(f.Usage, "commas between")) {
			f.Value = &listFlag{Value: f.Value}
		}
	})
	for _, sub := range c.Commands() {
		addUpLists(sub)
	}
}

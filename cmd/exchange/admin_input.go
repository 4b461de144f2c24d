package main

import (
	"bufio"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"exchange/internal/admin"
	"exchange/internal/cli/textfile"
	"exchange/internal/remote"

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
	if o.Question != nil {
		c.Flags().Bool("yes", false, "do not ask first on a terminal")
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

// askFirst asks an operation's question on a terminal, and returns an error unless the answer is
// yes.
func askFirst(c *cobra.Command, api *remote.Client, addresses map[int]string, o *admin.Operation,
	request url.Values) error {
	if yes, _ := c.Flags().GetBool("yes"); o.Question == nil || yes || !onTerminal(c.InOrStdin()) {
		return nil
	}
	question, err := o.Question(request, func(o *admin.Operation, request url.Values) (admin.Answer, error) {
		return api.PerformAndWarn(c.ErrOrStderr(), addresses, o, request)
	})
	if err != nil || question == "" {
		return err
	}
	fmt.Fprintf(c.ErrOrStderr(), "%s. This cannot be undone. Continue? [y/N] ", question)
	answer, _ := bufio.NewReader(c.InOrStdin()).ReadString('\n') // the end of input is no yes
	answer = strings.ToLower(strings.TrimSpace(answer))
	if answer != "y" && answer != "yes" {
		return errors.New("nothing was changed; to confirm, answer yes or use --yes")
	}
	return nil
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

// Command dictionary validates messages of the exchange against data dictionaries in QuickFIX's
// format, as a quickfixgo client with validation would. fix/peers/dictionaries.sh runs it.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/datadictionary"
)

// must lists the MsgTypes that the input must contain for each FIX version. A missing type is an
// error, because that type would go unchecked.
var must = map[string]string{
	"FIX.4.2":    "0 1 2 3 4 5 8 9 A W X Y b f j",
	"FIX.4.4":    "0 1 2 3 4 5 8 9 A W X Y b f j r y AE AQ",
	"FIX.5.0SP2": "0 1 2 3 4 5 8 9 A W X Y b f j r y AE AQ BU",
}

func main() {
	spec := flag.String("spec", "", "directory of the dictionaries")
	flag.Parse()
	if err := run(*spec, flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, "dictionary:", err)
		os.Exit(1)
	}
}

// version has the dictionaries and the validator for one FIX version.
type version struct {
	transport, application *datadictionary.DataDictionary
	validator              quickfix.Validator
	seen                   map[string]int
	// several has the allowed values of the fields that may have several values, by tag.
	several map[int]map[string]datadictionary.Enum
}

func load(spec, application, transport string) (*version, error) {
	v := &version{seen: map[string]int{}, several: map[int]map[string]datadictionary.Enum{}}
	var err error
	v.application, err = datadictionary.Parse(filepath.Join(spec, application))
	if err != nil {
		return nil, err
	}
	if transport != "" {
		v.transport, err = datadictionary.Parse(filepath.Join(spec, transport))
		if err != nil {
			return nil, err
		}
	}
	v.openValues()
	settings := quickfix.ValidatorSettings{CheckFieldsOutOfOrder: true, RejectInvalidMessage: true,
		CheckUserDefinedFields: true}
	v.validator = quickfix.NewValidator(settings, v.application, v.transport)
	return v, nil
}

// openValues turns off quickfixgo's check of allowed values in two cases where it is too strict:
//
//   - quickfixgo does not split a field that has several values. badValue checks these fields
//     instead.
//   - FIXT11.xml lacks the newer MsgTypes. The application's dictionary checks MsgType anyway.
func (v *version) openValues() {
	for tag, f := range v.application.FieldTypeByTag {
		if strings.HasPrefix(f.Type, "MULTIPLE") {
			v.several[tag] = f.Enums
			f.Enums = nil
		}
	}
	if v.transport != nil {
		v.transport.FieldTypeByTag[35].Enums = nil
	}
}

// badValue returns the tag of a multi-value field that has a value which is not allowed, or 0 if
// there is no such field.
func (v *version) badValue(frame []byte) int {
	for field := range bytes.SplitSeq(frame, []byte{1}) {
		name, values, _ := strings.Cut(string(field), "=")
		tag, _ := strconv.Atoi(name)
		for _, value := range strings.Fields(values) {
			if _, ok := v.several[tag][value]; len(v.several[tag]) > 0 && !ok {
				return tag
			}
		}
	}
	return 0
}

func run(spec, path string) error {
	versions := map[string]*version{}
	for name, files := range map[string][2]string{"FIX.4.2": {"FIX42.xml"}, "FIX.4.4": {"FIX44.xml"},
		"FIX.5.0SP2": {"FIX50SP2.xml", "FIXT11.xml"}} {
		v, err := load(spec, files[0], files[1])
		if err != nil {
			return err
		}
		versions[name] = v
	}
	sent, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	bad := 0
	for line := range bytes.Lines(sent) {
		name, frame, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\n")), []byte("\t"))
		v := versions[string(name)]
		if v == nil {
			return fmt.Errorf("version %q", name)
		}
		m := quickfix.NewMessage()
		if err := quickfix.ParseMessageWithDataDictionary(m, bytes.NewBuffer(frame), v.transport,
			v.application); err != nil {
			return fmt.Errorf("%s: %w", bytes.ReplaceAll(frame, []byte{1}, []byte("|")), err)
		}
		msgType, _ := m.MsgType()
		v.seen[msgType]++
		if tag := v.badValue(frame); tag != 0 {
			fmt.Printf("%s: a value of tag %d: %s\n", name, tag, bytes.ReplaceAll(frame, []byte{1}, []byte("|")))
			bad++
		}
		if err := v.validator.Validate(m); err != nil {
			tag := 0
			if t := err.RefTagID(); t != nil {
				tag = int(*t)
			}
			fmt.Printf("%s: %v, tag %d: %s\n", name, err, tag, bytes.ReplaceAll(frame, []byte{1}, []byte("|")))
			bad++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		total := 0
		for _, msgType := range strings.Fields(must[name]) {
			n := versions[name].seen[msgType]
			if n == 0 {
				fmt.Printf("%s: no %s among the messages\n", name, msgType)
				bad++
			}
			total += n
		}
		fmt.Printf("%s: %d messages of %d types\n", name, total, len(versions[name].seen))
	}
	if bad > 0 {
		return fmt.Errorf("%d faults", bad)
	}
	return nil
}

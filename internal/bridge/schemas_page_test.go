package bridge

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"exchange/internal/bridge/natstest"
	"exchange/internal/testprogram/generated"
)

// schemasIntroduction takes the rows of the table of subjects, and an example's subject and body.
// It has ~ in place of each backquote.
const schemasIntroduction = `# Subjects and schemas of the bridge

The [bridge to NATS](../../connect/bridge.md) publishes these messages.

## Subjects
~--only~ selects kinds, and ~--subject~ replaces the prefix ~exchange~.

| kind | subject | schema |
|---|---|---|
%s
The word in capitals stands for the value of that field, as a single token of the subject. In it,
the bridge writes ~.~, ~*~, ~>~, ~%%~, blanks and non-ASCII bytes as ~%%XX~. So ~BRK.B~ becomes
~BRK%%2EB~, while ~BTC-USD~ and ~EUR/USD~ stay as they are. If an order event does not belong to a
listed instrument, its subject has ~_~ in place of the symbol.

A message of the kind ~reference~ describes a whole instrument, participant, session or calendar.
The bridge publishes it after each change, and at the start of each day. So the last message on a
subject shows the current state. Passwords, their hashes, API keys, operators and the other settings
of sessions are never published.

## Every message
A message is one JSON object. It has all fields of its schema, with ~null~ for a field that has no
value. Prices and amounts are exact decimals in JSON strings, and quantities are exact decimals in
JSON numbers. Future releases may add fields, schemas and values, so ignore those that you do not
know. Every message begins with these fields:

| field | type | meaning |
|---|---|---|
| ~schema~ | string | The name of the schema. |
| ~cluster~ | string | The name of the cluster. |
| ~key~ | string | The id of the event in its cluster, which is unique across days and restores. Compare keys only for equality. |
| ~time~ | string | The time of the command in the log, in UTC with nine decimals. |
| ~feed_session~ | string | The trading day. |

This is a whole message of the subject ~%s~, with line breaks added:
~~~json
%s
~~~
`

// commonFields are those that schemasIntroduction explains.
var commonFields = []string{"schema", "cluster", "key", "time", "feed_session"}

// documentedTopic is a section of the page.
type documentedTopic struct {
	*topic
	title string
	// lastToken is the field whose value ends the subject.
	lastToken string
	// exported is true if the messages are the rows of an export. The page of the exports' columns
	// explains their fields under the same title.
	exported bool
}

var documentedTopics = []documentedTopic{
	{tradeTopic, "Trades", "symbol", true},
	{orderTopic, "Orders", "symbol", true},
	{ledgerTopic, "Ledger", "participant", true},
	{phaseTopic, "Phases", "symbol", false},
	{auctionTopic, "Auctions", "symbol", false},
	{dayTopic, "Days", "feed_session", false},
	{instrumentTopic, "Instruments", "symbol", false},
	{participantTopic, "Participants", "participant", false},
	{sessionTopic, "Sessions", "session", false},
	{calendarTopic, "Calendars", "calendar", false},
}

// The page takes the names, order and types of the fields from messages that a bridge has
// published, and the explanations from the comments above the definitions.
func TestGeneratedBridgeSchemasPage(t *testing.T) {
	t.Parallel()
	published := schemasOf(t, everything(t))
	source := readText(t, "encoder.go") + readText(t, "ledger.go") + readText(t, "reference.go")
	defined := strings.Count(source, "= &topic{")
	if defined != len(documentedTopics) || defined != len(published) {
		t.Fatalf("%d topics are defined, %d documented and %d published", defined, len(documentedTopics), len(published))
	}
	var subjects, sections string
	for _, d := range documentedTopics {
		s := published[d.schema]
		prefix := "exchange." + d.subject + "."
		if s.last.Subject != prefix+token(fmt.Sprint(s.lastValues[d.lastToken])) {
			t.Errorf("the subject %s does not end with the field %s", s.last.Subject, d.lastToken)
		}
		subjects += fmt.Sprintf("| `%s` | `%s%s` | [`%s`](#%s) |\n", d.kind.names()[0], prefix,
			strings.ToUpper(d.lastToken), d.schema, strings.ToLower(d.title))
		sections += d.section(t, s, source)
	}
	example := published[tradeTopic.schema].last
	var body bytes.Buffer
	must(t, json.Indent(&body, []byte(example.Body), "", "  "))
	introduction := strings.ReplaceAll(schemasIntroduction, "~", "`")
	generated.Check(t, "bridge-schemas.md", fmt.Sprintf(introduction, subjects, example.Subject, &body)+sections)
}

func (d documentedTopic) section(t *testing.T, s *publishedSchema, source string) string {
	definition := regexp.MustCompile(`(\w+) += &topic\{.*"` + d.schema + `"`).FindStringSubmatch(source)
	text := fmt.Sprintf("\n## %s\n", d.title)
	text += wrapped(fmt.Sprintf("The schema is `%s`. %s", d.schema, commentAbove(t, source, definition[0])))
	names := s.names[len(commonFields):]
	if d.exported {
		return text + "\n" + wrapped(fmt.Sprintf("Its other fields are the [columns](export-columns.md#%s) of the "+
			"export, as [JSON Lines](../../venue/records.md#formats) has them: `%s`.", strings.ToLower(d.title), strings.Join(names, "`, `")))
	}
	// The fields follow the topic's variable, in the call that adds the message.
	_, call, _ := strings.Cut(source, definition[1]+", ")
	text += "\n| field | type | meaning |\n|---|---|---|\n"
	for _, name := range names {
		if s.types[name] == "" {
			t.Errorf("%s of %s is always null; give it a value in the function everything", name, d.schema)
		}
		text += fmt.Sprintf("| `%s` | %s | %s |\n", name, s.types[name], commentAbove(t, call, `field{"`+name+`"`))
	}
	return text
}

// commentAbove returns the comment above the first line of the source that has the definition.
func commentAbove(t *testing.T, source, definition string) string {
	match := regexp.MustCompile(`(?m)((?:^\t*// .*\n)*)^\t*(?:var )?` + regexp.QuoteMeta(definition)).FindStringSubmatch(source)
	if match == nil || match[1] == "" {
		t.Fatalf("%s needs a line of its own, and an explanation in a comment above it", definition)
	}
	words := strings.Fields(strings.ReplaceAll(match[1], "// ", ""))
	return strings.Join(words, " ")
}

// wrapped breaks a paragraph into lines of at most 100 columns.
func wrapped(paragraph string) string {
	return regexp.MustCompile(`(.{1,100})(?: |$)`).ReplaceAllString(paragraph, "$1\n")
}

func readText(t *testing.T, file string) string {
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

// publishedSchema describes the messages of one schema in a stream.
type publishedSchema struct {
	names []string
	// types has the JSON type of each field. It is empty for a field that was always null.
	types      map[string]string
	last       natstest.Message
	lastValues map[string]any
}

// jsonTypes are by the Go type of a decoded value.
var jsonTypes = map[string]string{"string": "string", "float64": "number", "bool": "boolean", "[]interface {}": "list"}

// schemasOf describes the messages by schema. It fails the test unless all messages of a schema
// have the same fields, in the same order and with the same types.
func schemasOf(t *testing.T, all []natstest.Message) map[string]*publishedSchema {
	schemas := map[string]*publishedSchema{}
	for _, m := range all {
		names, values := fieldsOf(t, m.Body)
		schema := values["schema"].(string)
		if schemas[schema] == nil {
			schemas[schema] = &publishedSchema{names: names, types: map[string]string{}}
			for _, name := range commonFields {
				schemas[schema].types[name] = "string"
			}
		}
		s := schemas[schema]
		if !slices.Equal(names, s.names) || !slices.Equal(names[:len(commonFields)], commonFields) {
			t.Fatalf("%s has the fields %v, want %v, beginning with %v", schema, names, s.names, commonFields)
		}
		for name, value := range values {
			is := jsonTypes[fmt.Sprintf("%T", value)]
			s.types[name] = cmp.Or(s.types[name], is)
			if value != nil && (is == "" || is != s.types[name]) {
				t.Fatalf("%s of %s is %#v, want the type %q", name, schema, value, s.types[name])
			}
		}
		s.last, s.lastValues = m, values
	}
	return schemas
}

// fieldsOf decodes a JSON object, and keeps the order of its fields.
func fieldsOf(t *testing.T, object string) (names []string, values map[string]any) {
	must(t, json.Unmarshal([]byte(object), &values))
	decoder := json.NewDecoder(strings.NewReader(object))
	_, err := decoder.Token() // This is the opening brace.
	must(t, err)
	for decoder.More() {
		name, err := decoder.Token()
		must(t, err)
		must(t, decoder.Decode(new(json.RawMessage)))
		names = append(names, name.(string))
	}
	return names, values
}

// checkExportColumns compares the fields of the messages that are rows of an export with the
// columns and types on the page to which their schemas refer.
func checkExportColumns(t *testing.T, all []natstest.Message) {
	page := readText(t, "../../docs/reference/generated/export-columns.md")
	published := schemasOf(t, all)
	for _, d := range documentedTopics {
		if !d.exported {
			continue
		}
		s := published[d.schema]
		_, section, _ := strings.Cut(page, "\n## "+d.title+"\n")
		section, _, _ = strings.Cut(section, "\n#")
		names := []string{"schema", "cluster", "key"}
		for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) ").FindAllStringSubmatch(section, -1) {
			name, want := row[1], "string"
			if row[2] == "integer" || row[2] == "quantity" {
				want = "number"
			}
			if got := s.types[name]; got != "" && got != want {
				t.Errorf("%s of %s is a %s, but its column has the type %s", name, d.schema, got, row[2])
			}
			names = append(names, name)
		}
		if !slices.Equal(s.names, names) {
			t.Errorf("%s has the fields %v, but the manual has %v; run make reference", d.schema, s.names, names)
		}
	}
}

package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"

	"exchange/book"
	"exchange/internal/apikey"
	"exchange/internal/reference"
)

const (
	// defaultKeyRate and mostKeyRate are in requests a second.
	defaultKeyRate = 1000
	mostKeyRate    = 1_000_000
	maxKeyLabel    = 64
)

var keyOperations = []*Operation{
	strict(Operation{
		Name: "key add", Short: "Give a participant an API key",
		Long: `The key, its secret and its passphrase are shown once. The cluster does not keep the secret or the
passphrase, so a lost one needs a new key. The key is valid at once, at every replica. All keys of a participant see
the same orders, fills and balances.`,
		Example: "  exchange admin key add FIRM1 --exact-pages\n  exchange admin key add FIRM1 --rights read --max-rate 10 --label dashboard --json",
		Parameters: []Parameter{
			{Key: "participant"},
			{Key: "rights", Flag: "rights", Usage: "read: see orders, fills and balances; trade: also enter and cancel orders (default trade)"},
			{Key: "max_rate", Flag: "max-rate", Usage: fmt.Sprintf(
				"throttle: requests a second at each replica; 0: no limit (default %d)", defaultKeyRate)},
			{Key: "label", Flag: "label", Usage: "what the key is for; exchange admin key list shows it"},
			{Key: "exact_pages", Flag: "exact-pages", Bool: true,
				Usage: "each page of a REST list but the last has exactly limit items; not for ccxt's option paginate"},
			requestID,
		},
		Hash: generateKey, Recorded: true, Repeatable: true,
		Schema: "exchange.key/v1", NewAnswer: func() Answer { return new(NewKey) }, Serve: serveKeyAdd,
	}, "key", reference.PasswordKey),
	strict(Operation{
		Name: "key remove", Short: "Remove an API key",
		Long:       "Its requests are refused from now on, at every replica. The participant's open orders stay: see exchange admin cancel-orders.",
		Example:    "  exchange admin key remove 3f1c9a0be27d45c8a6b0d9e4f7125a83",
		Parameters: []Parameter{{Key: "key"}}, Recorded: true, Repeatable: true,
		Schema: "exchange.key-removal/v1", NewAnswer: func() Answer { return new(RemovedKey) }, Serve: serveKeyRemove,
	}),
	strict(Operation{
		Name: "key list", Short: "List the API keys, without their secrets",
		Example:  "  exchange admin key list\n  exchange admin key list --json",
		ReadOnly: true, Schema: "exchange.keys/v1", NewAnswer: func() Answer { return new(Keys) }, Serve: serveKeyList,
	}),
}

// Key is an API key without its secrets.
type Key struct {
	Participant string `json:"participant"`
	Key         string `json:"key"`
	Rights      string `json:"rights"`
	MaxRate     int    `json:"max_rate"`
	Label       string `json:"label,omitempty"`
	ExactPages  bool   `json:"exact_pages,omitempty"`
}

func describeKey(k *apikey.Key) Key {
	rights := "read"
	if k.Trade {
		rights = "trade"
	}
	return Key{k.Participant, k.ID, rights, k.MaxRate, k.Label, k.ExactPages}
}

func (k *Key) rate() string {
	if k.MaxRate == 0 {
		return "none"
	}
	return fmt.Sprint(k.MaxRate, "/s")
}

// terms describes the key's throttle, and its pages if they are exact.
func (k *Key) terms() string {
	if k.ExactPages {
		return "throttle " + k.rate() + ", exact pages"
	}
	return "throttle " + k.rate()
}

// NewKey is the answer to key add. Only whoever has generated the key can fill in its secrets.
type NewKey struct {
	Key
	Secret     string `json:"secret,omitempty"`
	Passphrase string `json:"passphrase,omitempty"`
}

// Reveal takes what generateKey has returned.
func (a *NewKey) Reveal(generated string) { a.Secret, a.Passphrase, _ = strings.Cut(generated, " ") }

func (a *NewKey) Print(out io.Writer) {
	fmt.Fprintf(out, "%s has a new key with the right to %s, %s. The secret and the passphrase are shown only now.\n",
		a.Participant, a.Rights, a.terms())
	fmt.Fprintf(out, "key         %s\nsecret      %s\npassphrase  %s\n", a.Key.Key, a.Secret, a.Passphrase)
}

// generateKey adds a new key and its hash to a request that has neither. The command line calls it,
// so the secret never reaches a replica, and a repeated request adds the same key.
func generateKey(request url.Values) (generated string, err error) {
	if request.Has("key") || request.Has(reference.PasswordKey) {
		return "", nil
	}
	c := apikey.New(request.Get("participant"))
	request.Set("key", c.Key)
	request.Set(reference.PasswordKey, c.Hash)
	return c.Secret + " " + c.Passphrase, nil
}

var keyID = regexp.MustCompile(`^[0-9a-f]{32}$`)

// errKeyID does not repeat what was typed, which may be a secret.
var errKeyID = errors.New("a key has 32 hexadecimal digits; see exchange admin key list")

// requestedKey reads the parameters of key add.
func requestedKey(request url.Values) (book.APIKey, error) {
	value := func(key, otherwise string) string {
		if request.Has(key) {
			return request.Get(key)
		}
		return otherwise
	}
	rights, label := value("rights", "trade"), request.Get("label")
	rate, err := strconv.Atoi(value("max_rate", strconv.Itoa(defaultKeyRate)))
	exact, wrongExact := trueOrFalse(value("exact_pages", "false"))
	switch {
	case wrongExact != nil:
		err = fmt.Errorf("exact_pages: %w", wrongExact)
	case rights != "read" && rights != "trade":
		err = fmt.Errorf("rights %q: use read, or trade, which includes reading", rights)
	case err != nil || rate < 0 || rate > mostKeyRate:
		err = fmt.Errorf("max_rate %q: use 1 to %d requests a second, or 0 for no limit", request.Get("max_rate"), mostKeyRate)
	case len(label) > maxKeyLabel || strings.ContainsFunc(label, unicode.IsControl):
		err = fmt.Errorf("label: use at most %d bytes, without control characters", maxKeyLabel)
	case !keyID.MatchString(request.Get("key")):
		err = errKeyID
	}
	settings := apikey.Settings{Hash: request.Get(reference.PasswordKey), Trade: rights == "trade", MaxRate: rate,
		Label: label, ExactPages: exact}
	return book.APIKey{ID: request.Get("key"), Participant: request.Get("participant"), Settings: settings.Text()}, err
}

func serveKeyAdd(r Replica, request url.Values) (any, error) {
	generated, _ := generateKey(request)
	stored, err := requestedKey(request)
	if err != nil {
		return nil, BadRequest{err}
	}
	key, err := apikey.Parse(stored)
	if err != nil {
		return nil, BadRequest{err}
	}
	answer := &NewKey{Key: describeKey(key)}
	answer.Reveal(generated)
	result := fmt.Sprintf("done: key %s, rights %s, %s", key.ID, answer.Rights, answer.terms())
	if key.Label != "" {
		result += ", label " + key.Label
	}
	subject, number := key.Participant, uint64(0)
	if hasID(request) {
		subject, number = subject+" "+key.ID, requestNumber("key add", request)
	}
	return answer, enact(r, "key add", request, &enactment{
		subject: subject, result: result,
		record: func(m *book.Market) (book.Record, error) {
			if present, _ := m.APIKey(key.ID); present == stored {
				return nil, nil
			}
			if added := keyAddedBy(m, number); added != "" {
				return nil, fmt.Errorf("this request has already added the key %s, whose secret is shown only once; "+
					"if it is lost, remove that key, and add one with another id", added)
			}
			_, err := knownParticipant(m, key.Participant)
			return book.APIKeyChange{APIKey: stored, Op: book.OpAdd}, err
		},
	})
}

// keyAddedBy returns the key that an earlier request with a request number has added, or "". The
// line's subject ends with the key, because a leader may die before it records a result.
func keyAddedBy(m *book.Market, request uint64) string {
	earlier, _ := m.ActionByRequest(request)
	id := earlier.Subject[strings.LastIndexByte(earlier.Subject, ' ')+1:]
	if _, exists := m.APIKey(id); !earlier.Refused && (earlier.Done || exists || keyWasRemoved(m, id)) {
		return id
	}
	return ""
}

// keyWasRemoved reports whether the audit log has the removal of a key.
func keyWasRemoved(m *book.Market, id string) bool {
	return id != "" && slices.ContainsFunc(m.Actions(nil), func(a book.Action) bool {
		return a.Verb == "key remove" && a.Subject == id && !a.Refused
	})
}

// RemovedKey is the answer to key remove.
type RemovedKey struct {
	Key string `json:"key"`
}

func (a *RemovedKey) Print(out io.Writer) { fmt.Fprintf(out, "key %s is removed\n", a.Key) }

func serveKeyRemove(r Replica, request url.Values) (any, error) {
	id := request.Get("key")
	if !keyID.MatchString(id) {
		return nil, BadRequest{errKeyID}
	}
	a := &enactment{subject: id, result: "done"}
	a.record = func(m *book.Market) (book.Record, error) {
		if _, exists := m.APIKey(id); exists {
			return book.APIKeyChange{APIKey: book.APIKey{ID: id}, Op: book.OpRemove}, nil
		}
		// The answer to an earlier request may have been lost.
		if keyWasRemoved(m, id) {
			return nil, nil
		}
		return nil, errors.New("there is no such key; see exchange admin key list")
	}
	return &RemovedKey{id}, enact(r, "key remove", request, a)
}

// Keys is the answer to key list, by participant.
type Keys struct {
	Keys []Key `json:"keys"`
}

func (a *Keys) Print(out io.Writer) {
	if len(a.Keys) == 0 {
		fmt.Fprintln(out, "there are no API keys")
		return
	}
	w := tabwriter.NewWriter(out, 2, 0, 2, ' ', 0)
	// The column PAGES appears only if a key needs it, so that older scripts find their columns.
	title, pages := "", map[bool]string{}
	if slices.ContainsFunc(a.Keys, func(k Key) bool { return k.ExactPages }) {
		title, pages = "PAGES\t", map[bool]string{true: "exact\t", false: "-\t"}
	}
	fmt.Fprintf(w, "KEY\tPARTICIPANT\tRIGHTS\tMAX_RATE\t%sLABEL\n", title)
	for _, k := range a.Keys {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s%s\n", k.Key, k.Participant, k.Rights, k.rate(), pages[k.ExactPages],
			cmp.Or(k.Label, "-"))
	}
	w.Flush()
}

func serveKeyList(r Replica, _ url.Values) (any, error) {
	var all []book.APIKey
	if err := r.Read(func(m *book.Market, _ bool) { all = m.APIKeys() }); err != nil {
		return nil, err
	}
	a := &Keys{Keys: []Key{}}
	for _, stored := range all {
		key, err := apikey.Parse(stored)
		if err != nil {
			return nil, fmt.Errorf("key %s: %w", stored.ID, err)
		}
		a.Keys = append(a.Keys, describeKey(key))
	}
	slices.SortStableFunc(a.Keys, func(x, y Key) int { return strings.Compare(x.Participant, y.Participant) })
	return a, nil
}

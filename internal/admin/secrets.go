package admin

import (
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"exchange/book"
	"exchange/internal/apikey"
	"exchange/internal/reference"
)

// An operator may paste a secret into any parameter, and the record of actions is kept for years.
// So a request that has a recognisable secret is refused (CheckSecrets), and the line of a refused
// request repeats only those of its values that the state knows (conceal).

var (
	// secretForm matches the secret of an API key. A + that was not escaped has become a blank.
	secretForm = regexp.MustCompile(`[A-Za-z0-9+/ ]{85}[AQgw]==`)
	// passwordForm matches a password that hashPassword has generated, and a word of 26 capitals.
	passwordForm = regexp.MustCompile(`\b[A-Z2-7]{26}\b`)
	// passphraseForm matches what may be the passphrase of an API key, or else a hash in a
	// transfer's id.
	passphraseForm = regexp.MustCompile(`\b[0-9a-f]{40}\b`)
	// hashForm matches the hash of a password.
	hashForm = regexp.MustCompile(`\$argon2\S+`)
	// plainValue matches numbers, times and dates.
	plainValue = regexp.MustCompile(`^[-+]?\d{0,18}([-.:T]\d{1,18})+Z?$|^(true|false)$`)
)

// errSecret does not repeat the value.
var errSecret = errors.New("a parameter has what looks like a password, or the secret or passphrase of an API key; " +
	"nothing was done, and the audit log has no entry for it. Give the name or the key instead")

const (
	// shortestSecret is the length from which a value can be a secret.
	shortestSecret = 6
	// passphrasesChecked bounds the words of a request that are tried as a passphrase of each key.
	passphrasesChecked = 8
	concealed          = "(not shown)"
)

// typedValues returns the values of a request that may be put on record.
func typedValues(request url.Values) (all []string) {
	for _, key := range slices.Sorted(maps.Keys(request)) {
		if key != FileKey && key != RequestIDKey && key != PasswordKey && key != reference.PasswordKey {
			all = append(all, request[key]...)
		}
	}
	return all
}

// CheckSecrets refuses a request that has a secret in a parameter which is not for one. keys are
// the cluster's, and ownPassword is that of the operator who asks, if there is one.
func CheckSecrets(request url.Values, keys *apikey.Table, ownPassword string) error {
	request = maps.Clone(request)
	id := request.Get(TransferIDKey)
	request.Del(TransferIDKey) // a random id may have the form of a password
	var words []string
	for _, value := range typedValues(request) {
		if secretForm.MatchString(value) || strings.ContainsAny(passwordForm.FindString(value), "234567") {
			return BadRequest{errSecret}
		}
		words = append(words, passphraseForm.FindAllString(value, passphrasesChecked)...)
	}
	words = append(passphraseForm.FindAllString(id, 1), words...)
	if slices.ContainsFunc(words[:min(len(words), passphrasesChecked)], keys.HasPassphrase) {
		return BadRequest{errSecret}
	}
	// A password that is its operator's own name hides nothing, and the name is in every request.
	if len(ownPassword) >= shortestSecret && ownPassword != request.Get("operator") &&
		(id == ownPassword || slices.Contains(typedValues(request), ownPassword)) {
		return BadRequest{errSecret}
	}
	return nil
}

// withoutSecrets replaces everything in a text that has the form of a secret.
func withoutSecrets(text string) string {
	text = hashForm.ReplaceAllString(text, concealed)
	text = secretForm.ReplaceAllString(text, concealed)
	return passwordForm.ReplaceAllStringFunc(text, func(word string) string {
		if strings.ContainsAny(word, "234567") {
			return concealed
		}
		return word
	})
}

// conceal replaces each value of a request in a text, unless it is short, a number or a name that
// the market knows.
func conceal(m *book.Market, request url.Values, text string) string {
	request = maps.Clone(request)
	request.Del("operator")
	for _, value := range typedValues(request) {
		if isHarmless(m, value) {
			continue
		}
		// A list or a session's name may be repeated in parts.
		for part := range strings.FieldsFuncSeq(value, func(r rune) bool { return strings.ContainsRune(",>\n", r) }) {
			part = strings.TrimSpace(part)
			if !isHarmless(m, part) {
				quoted := strconv.Quote(part)
				text = strings.NewReplacer(part, concealed, quoted[1:len(quoted)-1], concealed,
					strings.ToUpper(part), concealed).Replace(text)
			}
		}
	}
	return text
}

func isHarmless(m *book.Market, value string) bool {
	if _, err := strconv.ParseInt(value, 10, 64); err == nil || len(value) < shortestSecret || plainValue.MatchString(value) {
		return true
	}
	_, isParticipant := m.ParticipantByName(value)
	_, isInstrument := m.InstrumentBySymbol(value)
	_, isOperator := m.Operator(value)
	_, isKey := m.APIKey(value)
	for number := uint16(1); int(number) <= m.NumSessions(); number++ {
		name := m.Session(number).Name
		if sender, target, _ := strings.Cut(name, ">"); value == name || value == sender || value == target {
			return true
		}
	}
	return isParticipant || isInstrument || isOperator || isKey
}

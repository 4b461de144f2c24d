package exchange_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sourceFiles lists the Go files without tests.
func sourceFiles(t *testing.T) []string {
	return slices.DeleteFunc(goFiles(t), func(file string) bool { return strings.HasSuffix(file, "_test.go") })
}

// plainlyWorded matches the files that use none of the retired words.
var plainlyWorded = regexp.MustCompile(`^(internal/(server/\w+|state|replicaapi|logon)/|book/view_)`)

var (
	// retiredNames says what to write in place of a part of a name.
	retiredNames = map[string]string{`(?i)twin`: "peer", `(?i)doors`: "connectionLimits", `(?i)patience`: "timeout",
		`(?i)standIn$`: "placeholder", `(?i)vacant`: "nextEvent", `^waits$`: "logWaiting"}
	// retiredPhrases does the same for comments.
	retiredPhrases = map[string]string{`tells whether`: "reports whether", `behind (the )?(entry|command)`: "after",
		`what is said of`: "the order's optional fields"}
)

func TestRetiredWordsStayOut(t *testing.T) {
	checked := 0
	for _, file := range sourceFiles(t) {
		if !plainlyWorded.MatchString(file) {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		refuse := func(retired map[string]string, text string) {
			for pattern, instead := range retired {
				if word := regexp.MustCompile(pattern).FindString(text); word != "" {
					t.Errorf("%s has %q: write %q", file, word, instead)
				}
			}
		}
		for _, comment := range parsed.Comments {
			refuse(retiredPhrases, strings.Join(strings.Fields(comment.Text()), " "))
		}
		names := map[string]bool{}
		ast.Inspect(parsed, func(n ast.Node) bool {
			if name, is := n.(*ast.Ident); is && !name.IsExported() {
				names[name.Name] = true
			}
			return true
		})
		for name := range names {
			refuse(retiredNames, name)
		}
		checked++
	}
	if checked < 50 {
		t.Errorf("only %d files were checked", checked)
	}
}

// retiredWords says what to write in place of a word in text that users see. The glossary maps the
// names of flags, settings and keys that still have such a word.
var retiredWords = map[string]string{
	`(un)?decided|(first|new|to) decision`:    "committed, commit",
	`restart\w*( \w+){0,3} in turn`:           "rolling restart",
	`without a vote|no vote|gateway members?`: "non-voter",
	`learners?`: "catching up",
	`behaviour (%d|\d+)|version of the rules`: "cluster version",
	`this release`:                        "the version's number, or nothing",
	`corridors?`:                          "price band",
	`surplus`:                             "imbalance",
	`indications?`:                        "indicative price",
	`providers?`:                          "transport",
	`in(to)? force`:                       "in effect",
	`holds? (at once|only|until)`:         "applies",
	`under way`:                           "in flight, in progress",
	`behind (the )?(entry|command|colon)`: "after",
	`(needs?|without|requires?|no) cover`: "buying power",
	`(record|list) of actions|(goes|put) on record`: "audit log",
	`highest rate`:             "peak throughput",
	`lone order`:               "one order in flight",
	`(bare|sync) server`:       "I/O baseline",
	`second site`:              "DR site",
	`planned change of leader`: "switchover",
	`change of (the )?day`:     "end-of-day rollover",
	`safe to repeat`:           "idempotent",
	`mend(s|ed)?`:              "fix",
	`the order (has ended|lasts|to continue)`: "request: an order buys or sells",
}

// keptTexts are the texts that keep a retired word, each with its reason.
var keptTexts = map[string]string{
	"too many mass cancels under way":                  resentReport,
	"no request with this TradeRequestID is under way": resentReport,
	"too many requests are under way":                  resentReport,
	"the order has ended, and its quantities":          "it is an order to buy or sell",
	"learner admitted":                                 "programs match the names of events in the log",
	"rdmaio: provider closed":                          "it names the Go type rdmaio.Provider",
	"queue belongs to another provider":                "it names the Go type rdmaio.Provider",
	"ibverbs-providers":                                "it is the name of a Debian package",
	"replicas provider dir":                            "it is a list of flags",
}

const resentReport = "replicas of all releases must resend a FIX report with the same bytes"

// nameInText matches what is a name and no prose: code, templates, flags, keys, and FIX's term.
var nameInText = regexp.MustCompile("`[^`]*`" + `|--?[a-z]+-[\w-]+|--\w+|\w*_\w+|(toml|json):"[^"]*"|` +
	`\{\{.*?}}|\bprovider( =|:)|(?i:times? in force)`)

// wordChecker returns a function that reports the retired words in a text.
func wordChecker(t *testing.T) func(where, text string) {
	all := regexp.MustCompile(`(?i)\b(` + strings.Join(slices.Collect(maps.Keys(retiredWords)), "|") + `)\b`)
	return func(where, text string) {
		text = nameInText.ReplaceAllString(strings.Join(strings.Fields(text), " "), "NAME")
		for _, word := range all.FindAllString(text, -1) {
			for pattern, instead := range retiredWords {
				if regexp.MustCompile(`(?i)^(` + pattern + `)$`).MatchString(word) {
					t.Errorf("%s has %q: write %q", where, word, instead)
				}
			}
		}
	}
}

// joinedLiteral returns the value of a string literal, or of a sum of such literals.
func joinedLiteral(n ast.Node) (text string, is bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, n.Kind == token.STRING && err == nil
	case *ast.BinaryExpr:
		if right, is := joinedLiteral(n.Y); is && n.Op == token.ADD {
			left, is := joinedLiteral(n.X)
			return left + right, is
		}
	}
	return "", false
}

// Help, errors, logs and reports use the field's words. A literal of one word is a name.
func TestThePrintedTextHasNoRetiredWords(t *testing.T) {
	check, texts, unused := wordChecker(t), 0, maps.Clone(keptTexts)
	for _, file := range sourceFiles(t) {
		if strings.HasPrefix(file, "internal/rdmaiotest/") { // tests of the Go type Provider
			continue
		}
		positions := token.NewFileSet()
		parsed, err := parser.ParseFile(positions, file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			text, is := joinedLiteral(n)
			if is && strings.ContainsAny(text, " \t") {
				for kept := range keptTexts {
					if strings.Contains(text, kept) {
						text = strings.ReplaceAll(text, kept, "")
						delete(unused, kept)
					}
				}
				check(positions.Position(n.Pos()).String(), text)
				texts++
			}
			return !is
		})
	}
	samples, _ := filepath.Glob("internal/demo/market/samples/*.toml")
	for _, file := range append(samples, "internal/gateway/web/openapi.json", "internal/lab/drill/page.html") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		check(file, string(text))
	}
	if texts < 5000 || len(unused) > 0 {
		t.Errorf("%d texts were checked; exceptions that are not needed: %q", texts, slices.Sorted(maps.Keys(unused)))
	}
}

var (
	sourceName = regexp.MustCompile(`(?:^|[^/\w*])([\w*]+\.go)\b`)
	rowOfAList = regexp.MustCompile(`(?m)^\t[\w*]+\.go\b`)
)

// sourcesNamed returns the Go files that a text names, without tests.
func sourcesNamed(text string) (names []string) {
	for _, name := range sourceName.FindAllStringSubmatch(text, -1) {
		if !strings.HasSuffix(name[1], "_test.go") {
			names = append(names, name[1])
		}
	}
	return names
}

// A list of files is read as complete. It may use * in a name. A public package has its list in a
// README.md, because its comment is for its users. Other packages have the list in their comment.
func TestAListOfFilesNamesEveryFile(t *testing.T) {
	const listFrom = 5 // fewer names are examples
	byPackage := map[string][]string{}
	for _, file := range sourceFiles(t) {
		byPackage[path.Dir(file)] = append(byPackage[path.Dir(file)], path.Base(file))
	}
	lists := 0
	for dir, files := range byPackage {
		comment, public := "", false
		for _, file := range files {
			parsed, err := parser.ParseFile(token.NewFileSet(), path.Join(dir, file), nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			comment += parsed.Doc.Text()
			public = parsed.Name.Name != "main" && !strings.Contains(dir, "internal/")
		}
		if public && rowOfAList.MatchString(comment) {
			t.Errorf("the comment of package %s lists files: move the list to its README.md", dir)
		}
		listed := sourcesNamed(comment)
		if readme, err := os.ReadFile(path.Join(dir, "README.md")); err == nil && public {
			listed = sourcesNamed(string(readme))
		}
		if len(listed) < listFrom {
			continue
		}
		lists++
		for _, pattern := range slices.Concat(listed, sourcesNamed(comment)) {
			if !slices.ContainsFunc(files, func(file string) bool { return matches(pattern, file) }) {
				t.Errorf("the comment or README.md of package %s names %s, which it does not have", dir, pattern)
			}
		}
		missing := slices.DeleteFunc(slices.Clone(files), func(file string) bool {
			return file == "doc.go" ||
				slices.ContainsFunc(listed, func(pattern string) bool { return matches(pattern, file) })
		})
		if len(missing) > 0 {
			t.Errorf("the comment or README.md of package %s lists files, but not %s", dir, strings.Join(missing, " "))
		}
	}
	if lists < 5 {
		t.Errorf("only %d lists were found", lists)
	}
}

func matches(pattern, file string) bool {
	is, _ := path.Match(pattern, file)
	return is
}

// The manual uses the field's words too. The two glossaries name the others to map them.
func TestTheManualHasNoRetiredWords(t *testing.T) {
	blocksAndLinks := regexp.MustCompile("(?ms)^ *```.*?^ *```|\\]\\([^)]*\\)")
	check := wordChecker(t)
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		prose := blocksAndLinks.ReplaceAllString(string(text), "")
		for kept := range keptTexts {
			prose = strings.ReplaceAll(prose, kept, "")
		}
		if page != "docs/reference/glossary.md" && page != "contributing/terms.md" {
			check(page, prose)
		}
	}
}

# Shortens the output of `go test -v` to what `go test` prints: a line for each package, and what
# a failed package has printed outside its passed tests. The flag -v is the only way to learn of
# skipped tests. For each package that has some, a line is appended to the file `skipped`.
#
#   go test -v ./... | awk -v skipped=FILE -f .ci/results.awk

# outermost returns the name of a subtest's test.
function outermost(name) {
  sub(/\/.*/, "", name)
  return name
}

function printFailures(    i) {
  for (i = 1; i <= lines; i++) {
    if (!(testOf[i] in passed)) print text[i]
  }
}

/^=== [A-Z]+( |$)/ { test = outermost($3); next }
/^--- (PASS|SKIP|FAIL): / { test = $3 }
/^--- (PASS|SKIP): / { passed[test] = 1 }
/^ *--- SKIP: / { names = names " " $3 }
/^ *--- (PASS|SKIP): / { next }

# This line ends a package.
/^(ok  |FAIL|\?   )\t/ {
  if ($1 == "FAIL") printFailures()
  print
  fflush()
  if (names != "") print "the skipped tests of " $2 ":" names >> skipped
  lines = 0
  names = test = ""
  split("", passed)
  next
}

# What a test logs is indented. Other lines, such as those of a panic, belong to no test.
{
  text[++lines] = $0
  testOf[lines] = /^(    |--- )/ ? test : ""
}

END { printFailures() }

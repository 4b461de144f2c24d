#!/bin/sh
# Builds with the planted bugs, and edits the patches that hold them. It needs Go and git, but no
# repository. COMMAND runs in the root of the tree.
#
#   patches.sh run COMMAND...   run COMMAND so that each go command in it builds with the bugs
#   patches.sh copy             put patched copies of the files into .planted/, to edit them
#   patches.sh write            write the patches again from .planted/, and remove that folder
set -eu
cd -P "$(dirname "$0")/../.."

fail() {
  echo "planted: $*" >&2
  exit 1
}

# plain_git runs git without a repository and without the user's settings, which change a diff.
plain_git() { GIT_DIR=/dev/null GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 git "$@"; }

patches() { find . -name '.?*' -prune -o -path '*/testdata/planted.patch' -print; }

# copies DIR lists the Go files below DIR.
copies() { (cd "$1" && find . -name '*.go' | cut -c3- | LC_ALL=C sort); }

# patched_files lists the files that the patches name.
patched_files() { for patch in $(patches); do sed -n 's|^+++ b/||p' "$patch"; done; }

require_patched_files() {
  for file in $(patched_files); do
    [ -f "$file" ] || fail "a patch names $file, which is gone: correct the name in the patch"
  done
}

# apply DIR copies the files that the patches name into DIR, and patches the copies. If a patch does
# not apply, the hunks that do not fit go to .rej files, and apply fails.
apply() {
  dir=$1
  status=0
  for file in $(patched_files); do
    mkdir -p "$dir/${file%/*}"
    cat "$file" > "$dir/$file"
  done
  for patch in $(patches); do
    plain_git -C "$dir" apply < "$patch" ||
      plain_git -C "$dir" apply --reject < "$patch" 2> /dev/null || status=1
  done
  return "$status"
}

run() {
  require_patched_files
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  apply "$work" || fail "a patch no longer applies: see 'Plant a bug' in CONTRIBUTING.md"
  entries=$(for file in $(copies "$work"); do echo "\"$PWD/$file\": \"$work/$file\","; done)
  echo "{\"Replace\": {${entries%,}}}" > "$work/overlay.json"
  # GOFLAGS also reaches the builds that a test starts.
  GOFLAGS="$(go env GOFLAGS) -tags=planted '-overlay=$work/overlay.json'" "$@"
}

copy() {
  [ ! -e .planted ] || fail ".planted/ exists: run make planted-patches, or remove the folder"
  require_patched_files
  mkdir .planted
  find . -name '.?*' -prune -o -name '*.go' -exec cksum {} + > .planted/checksums
  apply .planted || fail "put these hunks into the copies by hand, and remove the files:
$(find .planted -name '*.rej')"
}

# is_unambiguous FILE reports whether each hunk on standard input fits only one place in FILE.
is_unambiguous() {
  awk 'NR == FNR { text = text "\n" $0; next }
    /^@@/ { hunk++ }
    /^[- ]/ { old[hunk] = old[hunk] "\n" substr($0, 2) }
    END {
      for (h in old) {
        rest = substr(text, index(text "\n", old[h] "\n") + 1) "\n"
        if (index(rest, old[h] "\n")) exit 1
      }
    }' "$1" -
}

# hunks FILE prints how the copy differs from FILE. One line of context lets a hunk survive most
# edits. A file gets more context if a hunk fits two places, because git could choose the wrong one.
hunks() {
  context=1
  while
    text=$(plain_git diff --no-index "-U$context" "$1" ".planted/$1" | sed '1,/^+++ /d')
    ! printf '%s\n' "$text" | is_unambiguous "$1"
  do
    context=$((context + 1))
  done
  printf '%s\n' "--- a/$1" "+++ b/$1" "$text"
}

write() {
  [ -d .planted ] || fail "there are no copies: run make planted-copies first"
  rejected=$(find .planted -name '*.rej')
  [ -z "$rejected" ] || fail "these hunks are not in the copies yet: $rejected"
  for file in $(patched_files); do
    [ -f ".planted/$file" ] || fail "$file has no copy, so its bugs would be lost"
  done
  for file in $(copies .planted); do
    [ -f "$file" ] || fail ".planted/$file is not the copy of a file"
    grep -qxF "$(cksum "./$file")" .planted/checksums ||
      fail "$file has changed since it was copied, and the patch would undo that:
move .planted/ away, run make planted-copies, and repeat your edits"
  done
  for patch in $(patches); do rm "$patch"; done
  for file in $(copies .planted); do
    if ! cmp -s "$file" ".planted/$file"; then
      mkdir -p "${file%/*}/testdata"
      hunks "$file" >> "${file%/*}/testdata/planted.patch"
    fi
  done
  rm -r .planted
}

case ${1:-} in
run) shift && run "$@" ;;
copy) copy ;;
write) write ;;
*) fail "usage: patches.sh run COMMAND... | copy | write" ;;
esac

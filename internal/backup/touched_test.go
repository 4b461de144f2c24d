package backup

import (
	"bytes"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// withRecords returns a new backup that has daily records.
func withRecords(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "backup")
	_, err := Write(t.Context(), unpack(t, replicaDir), dir, options())
	must(t, err)
	if !slices.ContainsFunc(filesIn(t, dir), func(name string) bool { return path.Base(name) == "note" }) {
		t.Fatalf("the backup has no records: %v", filesIn(t, dir))
	}
	return dir
}

func TestTheManifestListsEveryFile(t *testing.T) {
	dir := withRecords(t)
	m, err := manifestIn(dir)
	must(t, err)
	for _, name := range filesIn(t, dir) {
		if name != manifestName && !slices.ContainsFunc(m.Files, func(f file) bool { return f.Name == name }) {
			t.Errorf("%s is not in the manifest", name)
		}
	}
}

// touch leaves the files that a Mac, Windows, a NAS and a service that syncs folders would leave.
func touch(t *testing.T, dir string) {
	for _, name := range filesIn(t, dir) {
		folder, base := path.Split(name)
		stem, suffix := strings.TrimSuffix(base, path.Ext(base)), path.Ext(base)
		for _, left := range []string{
			folder + ".DS_Store", folder + "._" + base, folder + "Icon\r", folder + ".AppleDouble/" + base,
			"__MACOSX/" + folder + "._" + base,
			folder + "Thumbs.db", folder + "desktop.ini", name + ":Zone.Identifier",
			folder + stem + " - Copy" + suffix, folder + stem + " (1)" + suffix,
			folder + "@eaDir/" + base + "@SynoEAStream", folder + "@eaDir/" + base + "/SYNOINDEX_MEDIA_INFO",
			path.Dir(path.Dir(name)) + "/@eaDir/" + path.Base(path.Dir(name)) + "/" + base + "@SynoResource",
			strings.Replace(name, "records/", "records/#recycle/", 1) + "~",
		} {
			must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, left)), 0o700))
			must(t, os.WriteFile(filepath.Join(dir, left), []byte("\x00\x05\x16\x07"), 0o600))
		}
	}
}

func TestABackupThatOtherSystemsHaveTouchedIsRestored(t *testing.T) {
	for kind, dir := range map[string]string{"new": withRecords(t), "without a manifest": unpack(t, oldBackup)} {
		before, after := filepath.Join(t.TempDir(), "journal"), filepath.Join(t.TempDir(), "journal")
		want, err := Restore(t.Context(), dir, before, options())
		must(t, err)
		touch(t, dir)
		whole(t, dir)
		got, err := Restore(t.Context(), dir, after, options())
		must(t, err)
		if got.Index != want.Index || got.RecordDays != want.RecordDays || !slices.Equal(got.Warnings, want.Warnings) ||
			!slices.Equal(filesIn(t, after), filesIn(t, before)) {
			t.Errorf("%s: %+v with %q, want %+v with %q", kind, got, filesIn(t, after), want, filesIn(t, before))
		}
	}
}

func TestARefusalNamesWhatAnotherSystemHasDone(t *testing.T) {
	dir, to := unpack(t, newBackup), t.TempDir()
	must(t, os.WriteFile(filepath.Join(to, ".DS_Store"), nil, 0o600))
	if _, err := Restore(t.Context(), dir, to, options()); err == nil || !strings.Contains(err.Error(), ".DS_Store") {
		t.Errorf("a target with a hidden file: %v", err)
	}
	rewrite(t, filepath.Join(dir, manifestName), func(b []byte) []byte {
		return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n"))
	})
	names(t, refused(t, dir, Restore), "line ends")
}

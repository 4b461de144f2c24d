package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	link      = regexp.MustCompile(`\]\(([^()\s#]+)[^()\s]*\)`)
)

// addPages adds the README, the licence and the manual below to. It also adds each file of the
// source that a page links to, at the same path, so that no link in a package is dead.
func (f files) addPages(to string) error {
	pages := files{}
	manual := []string{"*.md", "*.yml", "*.yaml", "*.json", "*.svg", "*.png", "*.cfg", "*.py", "*.mjs", "*.sh",
		"main.go"}
	if err := cmp.Or(pages.add("README.md", 0o644, "README.md"), pages.add("LICENSE", 0o644, "LICENSE"),
		pages.addAll("docs", "docs", manual...)); err != nil {
		return err
	}
	for unread := slices.Sorted(maps.Keys(pages)); len(unread) > 0; unread = unread[1:] {
		page := unread[0]
		linked, err := linkedFiles(page, pages[page].data)
		if err != nil {
			return fmt.Errorf("%s has a dead link: %w", page, err)
		}
		for _, name := range linked {
			if _, has := pages[name]; has {
				continue
			}
			if err := pages.add(name, 0o644, name); err != nil {
				return err
			}
			unread = append(unread, name)
		}
	}
	for name, page := range pages {
		f[path.Join(to, name)] = page
	}
	return nil
}

// linkedFiles lists the files of the source that a Markdown page links to. A link to a directory
// stands for the files directly in it.
func linkedFiles(page string, text []byte) (names []string, err error) {
	if path.Ext(page) != ".md" {
		return nil, nil
	}
	for _, m := range link.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1) {
		if strings.Contains(m[1], ":") { // a URL
			continue
		}
		name := path.Join(path.Dir(page), m[1])
		if !filepath.IsLocal(name) {
			return nil, fmt.Errorf("%s is outside the source", m[1])
		}
		info, err := os.Stat(name)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			names = append(names, name)
			continue
		}
		entries, err := os.ReadDir(name)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if entry.Type().IsRegular() {
				names = append(names, path.Join(name, entry.Name()))
			}
		}
	}
	return names, nil
}

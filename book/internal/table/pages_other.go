//go:build !linux

package table

import "unsafe"

func pageBytes() uintptr { return largePage }

func inLargePages(unsafe.Pointer, uintptr) {}

func giveBack(unsafe.Pointer, uintptr) bool { return false }

func unload(unsafe.Pointer, uintptr) {}

func populate(unsafe.Pointer, uintptr) {}

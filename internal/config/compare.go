package config

import (
	"reflect"
	"strings"
)

// durabilityCodes stand for the values of durability when replicas compare their settings. They are
// part of the protocol between replicas, and must never change.
var durabilityCodes = map[string]string{
	"none":     "44444c4f30f8a511",
	"memory":   "810392ff0198eca9",
	"one-disk": "83ed238c21f7f005",
	"disk":     "1ebdbabb413f4e72",
}

// SharedSettings returns what a replica tells the others about its file, by the settings' names: a
// code for its durability, and the hash of its schedule, if it has one.
func (c *Config) SharedSettings() map[string]string {
	shared := map[string]string{"durability": durabilityCodes[c.Durability]}
	if c.HasSchedule() {
		plan := c.Schedule()
		shared["day"] = plan.Hash()
	}
	return shared
}

// Differing names the settings in which two configurations differ: lists as a whole, and those of a
// table each, like limits.orders.
func Differing(a, b *Config) []string {
	return differingFields(reflect.ValueOf(a).Elem(), reflect.ValueOf(b).Elem(), "")
}

func differingFields(a, b reflect.Value, table string) (names []string) {
	for i := range a.NumField() {
		field := a.Type().Field(i)
		key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
		switch {
		case key == "-" || key == "":
		case field.Type.Kind() == reflect.Struct:
			names = append(names, differingFields(a.Field(i), b.Field(i), key+".")...)
		case same(a.Field(i), b.Field(i)):
		default:
			names = append(names, table+key)
		}
	}
	return names
}

// same compares two settings; an empty list is as good as none.
func same(a, b reflect.Value) bool {
	return a.Kind() == reflect.Slice && a.Len()+b.Len() == 0 || reflect.DeepEqual(a.Interface(), b.Interface())
}

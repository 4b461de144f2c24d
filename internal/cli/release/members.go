package release

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Members returns a line for each program that the replicas run, for the commands `status`.
// programs has the result of Describe for each replica's id.
func Members(programs map[int]string) (lines []string) {
	var distinct []string
	ids := map[string][]string{}
	for _, id := range slices.Sorted(maps.Keys(programs)) {
		program := programs[id]
		if ids[program] == nil {
			distinct = append(distinct, program)
		}
		ids[program] = append(ids[program], strconv.Itoa(id))
	}
	for _, program := range distinct {
		noun := "replica"
		if len(ids[program]) > 1 {
			noun = "replicas"
		}
		lines = append(lines, fmt.Sprintf("version %s: %s %s", program, noun, strings.Join(ids[program], ", ")))
	}
	return lines
}

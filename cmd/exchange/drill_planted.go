//go:build planted

package main

import (
	"os"

	"exchange/internal/planted"
)

// plantedBug is the environment variable with the bug that the replicas of a drill have.
const plantedBug = "EXCHANGE_PLANTED_BUG"

func init() { planted.Plant(os.Getenv(plantedBug)) }

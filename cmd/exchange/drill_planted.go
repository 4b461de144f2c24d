//go:build planted

package main

import (
	"os"

	"exchange/consensus/replica"
	"exchange/fix"
	"exchange/internal/gateway/web"
)

// plantedBug is the environment variable with the bug that the replicas of a drill have.
const plantedBug = "EXCHANGE_PLANTED_BUG"

func init() {
	bug := os.Getenv(plantedBug)
	fix.Plant(bug)
	replica.Plant(bug)
	web.Plant(bug)
}

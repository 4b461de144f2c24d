package main

import (
	"errors"
	"fmt"
	"time"

	"exchange/internal/replicate/cluster"
	"exchange/kv"

	"github.com/spf13/cobra"
)

// target is how get, put and delete find the store.
type target struct {
	dir, config string
	timeout     time.Duration
}

func (t *target) command(use, short, example string, args int, run func(*cobra.Command, *kv.Client, []string) error) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Example: "  replicate kv " + example, Args: cobra.ExactArgs(args),
		RunE: func(c *cobra.Command, args []string) error {
			if key := args[0]; len(key) > len(kv.KeyBytes{}) {
				return fmt.Errorf("the key %q has %d bytes; choose one of %d at most", key, len(key), len(kv.KeyBytes{}))
			}
			if t.timeout == 0 {
				return errors.New("--timeout 0: choose a longer time")
			}
			cfg, err := cluster.FindConfig("kv", t.dir, t.config)
			if err != nil {
				return err
			}
			client, err := kv.Open(cluster.ClientAddresses(cfg.Current()), kv.Options{Timeout: t.timeout})
			if err != nil {
				return failed(err)
			}
			defer client.Close()
			return run(c, client, args)
		},
	}
	c.Flags().StringVar(&t.dir, "dir", "", "directory of a demo (default: the one that is running)")
	c.Flags().StringVarP(&t.config, "config", "c", "", "a replica's configuration file")
	c.Flags().DurationVar(&t.timeout, "timeout", kv.DefaultTimeout, "how long to wait for a leader, and for its answer")
	return c
}

func getCommand() *cobra.Command {
	return new(target).command("get KEY", "Print the value of a key", "get color", 1, func(c *cobra.Command, client *kv.Client, args []string) error {
		value, found, err := client.Get(kv.Key(args[0]))
		if err != nil {
			return failed(err)
		}
		if !found {
			return failed(fmt.Errorf("there is no value for %q", args[0]))
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s\n", value)
		return err
	})
}

func putCommand() *cobra.Command {
	return new(target).command("put KEY VALUE", "Set the value of a key", "put color blue", 2, func(_ *cobra.Command, client *kv.Client, args []string) error {
		return failed(client.Put(kv.Key(args[0]), []byte(args[1])))
	})
}

func deleteCommand() *cobra.Command {
	return new(target).command("delete KEY", "Remove a key", "delete color", 1, func(_ *cobra.Command, client *kv.Client, args []string) error {
		found, err := client.Delete(kv.Key(args[0]))
		if err == nil && !found {
			err = fmt.Errorf("there is no value for %q", args[0])
		}
		return failed(err)
	})
}

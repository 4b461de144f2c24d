package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"exchange/internal/cli/shell"
	"exchange/internal/install"
	"exchange/internal/membership"

	"github.com/spf13/cobra"
)

func configInitCommand() *cobra.Command {
	var names, public []string
	var dir string
	var id int
	var renew bool
	c := &cobra.Command{
		Use: "init --hosts HOSTS --out DIR", Short: "Write the configuration and the certificates of each host", Args: cobra.NoArgs,
		SuggestFor: []string{"init"},
		Long: `Writes a folder for each host of a new cluster, and prints the next steps. A folder's files belong in /etc/exchange on its
host. They set TLS on all ports that other hosts reach.

The certificates are valid for two years. A new authority signs them, unless DIR has authority.pem and authority.key already. The
authority's key is in no host's folder. Keep DIR: --id adds the folder of a further host to it, and --renew replaces the certificates
and keys in its folders. No configuration and no authority is ever overwritten.

A host's certificate for clients has the host's name, the cluster's name (exchange), and the public names. DIR/issued.toml remembers
the public names for renewals and further hosts.`,
		Example: `  exchange config init --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --out venue
  exchange config init --hosts 10.0.0.4 --id 4 --out venue
  exchange config init --renew --out venue
  exchange config init --renew --public-name trade.example.com --out venue`,
		RunE: func(c *cobra.Command, _ []string) error {
			switch {
			case dir == "":
				return errors.New("--out is missing; name the directory for the hosts' folders")
			case renew:
				return renewHosts(c.OutOrStdout(), dir, names, public)
			case len(names) == 0:
				return errors.New("--hosts is missing; name the hosts, like --hosts 10.0.0.1,10.0.0.2,10.0.0.3")
			case !c.Flags().Changed("id"):
				return initHosts(c.OutOrStdout(), dir, names, public)
			case len(public) > 0:
				return errors.New("--public-name is for all hosts; add it with --renew, and a further host gets it too")
			case len(names) > 1:
				return errors.New("--id is for one further host; name only that host in --hosts")
			}
			return initFurtherHost(c.OutOrStdout(), dir, names[0], id)
		},
	}
	c.Flags().StringSliceVar(&names, "hosts", nil, "the hosts' names or IP addresses, HOST[,HOST…]")
	c.Flags().StringVar(&dir, "out", "", "directory for the authority and the hosts' folders")
	c.Flags().IntVar(&id, "id", 0, "the member id of one further host, which joins the running cluster")
	c.Flags().BoolVar(&renew, "renew", false, "replace the certificates and keys of all hosts, or of those in --hosts")
	c.Flags().StringSliceVar(&public, "public-name", nil,
		"add a name or IP address to the certificates for clients, such as a load balancer's, NAME[,NAME…]")
	c.MarkFlagsMutuallyExclusive("id", "renew")
	return c
}

func initHosts(out io.Writer, dir string, names, public []string) error {
	hosts, err := install.Create(dir, names, public)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "wrote a folder for each host to %s\n", dir)
	fmt.Fprintln(out, "Keep that directory private: its authority.key can make a replica's certificate.")
	fmt.Fprintf(out, "Give its authority.pem to clients. The server name %q is valid at every host.\n", hosts[0].SharedName())
	fmt.Fprintln(out, "\nInstall the package on each host. Then copy the files, and start the replicas:")
	for _, h := range hosts {
		printHostStart(out, h)
	}
	fmt.Fprintln(out, "Bootstrap the cluster, once:")
	printOnHost(out, hosts[0], "exchange found -c "+hosts[0].ConfigFile())
	fmt.Fprintln(out, "docs/operate/deploying.md lists the ports, and continues to a first order.")
	return nil
}

func initFurtherHost(out io.Writer, dir, name string, id int) error {
	added, err := install.Add(dir, name, id)
	if err != nil {
		return err
	}
	asked := added.Asked
	fmt.Fprintf(out, "wrote %s\n", added.Folder)
	fmt.Fprintf(out, "The host joins through %s. If that member is down, change join in the file.\n", asked.Name)
	if added.Reused {
		fmt.Fprintf(out, "\nAdd the member. If member %d still exists, write move for add:\n", id)
	} else {
		fmt.Fprintln(out, "\nAdd the member. If it replaces a lost host, first run admin member remove for that host:")
	}
	printOnHost(out, asked, fmt.Sprintf("exchange admin member add %d --host %s -c %s", id, shell.Word(name), asked.ConfigFile()))
	fmt.Fprintln(out, "Install the package on the new host. Then copy the files, and start the replica:")
	printHostStart(out, added.Host)
	if len(added.Outdated) > 0 {
		fmt.Fprintf(out, "\nwarning: the certificates of %s lack a name that all hosts should share, so some clients cannot fail over. "+
			"Renew them:\n  exchange config init --renew --out %s\n", strings.Join(added.Outdated, ", "), shell.Path(dir))
	}
	if added.Reused {
		fmt.Fprintf(out, "\nwarning: %s\n", membership.OldKeyWarning(id))
	} else if added.MaybeReused {
		fmt.Fprintf(out, "\nwarning: release 1.3.0 wrote %s, and kept no record of removed members. If any host has had the id %d, %s\n",
			dir, id, membership.OldKeyWarning(id))
	}
	return nil
}

func renewHosts(out io.Writer, dir string, names, public []string) error {
	hosts, err := install.Renew(dir, names, public)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "wrote new certificates and keys to %s\n", dir)
	fmt.Fprintln(out, "\nCopy them, and reload the replicas. Trading continues:")
	for _, h := range hosts {
		printCopyToHost(out, h, "*.pem", "*.key")
		printOnHost(out, h, fmt.Sprintf("systemctl reload exchange@%d", h.ID))
	}
	return nil
}

func printHostStart(out io.Writer, h install.Host) {
	printCopyToHost(out, h, "*")
	printOnHost(out, h, "'chown exchange "+install.ConfigDir+"/*'")
	printOnHost(out, h, fmt.Sprintf("systemctl enable --now exchange@%d exchange-backup@%[1]d.timer", h.ID))
}

func printOnHost(out io.Writer, h install.Host, remoteCommand string) {
	fmt.Fprintf(out, "  ssh %s %s\n", shell.Word("root@"+h.Name), remoteCommand)
}

// printCopyToHost prints the command that copies the matching files of a folder to its host.
func printCopyToHost(out io.Writer, h install.Host, patterns ...string) {
	fmt.Fprint(out, "  scp")
	for _, pattern := range patterns {
		fmt.Fprintf(out, " %s/%s", shell.Path(h.Folder), pattern)
	}
	name := h.Name
	if strings.Contains(name, ":") { // scp needs an IPv6 address in brackets
		name = "[" + name + "]"
	}
	fmt.Fprintf(out, " %s\n", shell.Word("root@"+name+":"+install.ConfigDir+"/"))
}

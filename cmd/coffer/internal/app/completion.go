package app

import (
	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
)

type completionCmd struct {
	Shell string   `arg:"" help:"bash, zsh or fish." enum:"bash,zsh,fish"`
	Words []string `arg:"" optional:"" help:"After --, a partial command line without the program name. Prints completions of its last word; used by the script."`
}

func (completionCmd) Help() string {
	return `The script completes commands, flags and enumerated flag values. To enable it permanently,
add the line for your shell to its startup file:

  bash  ~/.bashrc                    source <(coffer completion bash)
  zsh   ~/.zshrc, after compinit     source <(coffer completion zsh)
  fish  ~/.config/fish/config.fish   coffer completion fish | source

Examples:
  coffer completion bash
  coffer completion bash -- order res`
}

// Run prints the completion script, or the completions of a partial command line.
func (s *completionCmd) Run(c *cli.Context, k *kong.Context) error {
	shell := commandline.Shells[s.Shell]
	if len(s.Words) == 0 {
		c.Printf("%s", shell.Script)
		return nil
	}
	if s.Words[0] == "help" && len(s.Words) > 1 {
		s.Words = s.Words[1:]
	}
	for _, next := range commandline.Next(k.Kong, s.Words) {
		c.Printf("%s\n", shell.Line(next))
	}
	return nil
}

/** `lvsctl completion`: prints a short shell script that calls lvsctl to get completion candidates. */
import { Argument, Command } from 'commander';
import { loadTopologyFile } from '../../load/load-topology.ts';
import { createOutput, type GlobalOptions } from '../../output/output.ts';
import { findCompletions, type TopologyNames } from './candidates.ts';

const SCRIPTS = {
  bash: `_lvsctl() {
  local IFS=$'\\n'
  COMPREPLY=($(lvsctl completion words -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
  [ \${#COMPREPLY[@]} -gt 0 ] || compopt -o default 2>/dev/null
}
complete -F _lvsctl lvsctl`,
  zsh: `#compdef lvsctl
_lvsctl() {
  local -a found
  found=("\${(@f)$(lvsctl completion words -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n "$found[1]" ]]; then compadd -- "\${found[@]}"; else _files; fi
}
(( $+functions[compdef] )) && compdef _lvsctl lvsctl`,
  fish: `function __lvsctl_words
  set -l before (commandline -opc)
  lvsctl completion words -- $before[2..] (commandline -ct) 2>/dev/null
end
complete -c lvsctl -a '(__lvsctl_words)'`,
} as const;

const EXAMPLES = `
Completes commands, options, and names from the topology (-t, $LVSCTL_TOPOLOGY or ./topology.yaml).

Examples:
  echo 'source <(lvsctl completion bash)' >> ~/.bashrc
  lvsctl completion zsh > ~/.zfunc/_lvsctl          # the folder must be in $fpath
  lvsctl completion fish > ~/.config/fish/completions/lvsctl.fish`;

interface CommandEntry {
  readonly name: string;
  readonly load: () => Promise<Command>;
}

export function completionCommand(catalogue: readonly CommandEntry[]): Command {
  return new Command('completion')
    .description('Prints a shell completion script.')
    .addArgument(new Argument('<shell>').choices([...Object.keys(SCRIPTS), 'words']).argOptional())
    .argument(
      '[words...]',
      'the command line typed so far (only the completion scripts pass this, after the argument `words`)',
    )
    .addHelpText('after', EXAMPLES)
    .action(async (shell: string | undefined, words: string[], _options, command: Command) => {
      const output = createOutput({ ...command.optsWithGlobals<GlobalOptions>(), json: false });
      if (shell === 'words') {
        const found = await completeWords(words, catalogue);
        if (found.length > 0) output.text(found.join('\n'));
      } else output.text(SCRIPTS[(shell ?? 'bash') as keyof typeof SCRIPTS]);
    });
}

async function completeWords(typed: readonly string[], catalogue: readonly CommandEntry[]): Promise<string[]> {
  const name = typed.slice(0, -1).find((word) => catalogue.some((entry) => entry.name === word));
  const command = await catalogue.find((entry) => entry.name === name)?.load();
  const topologyFlagIndex = typed.findIndex((word) => word === '-t' || word === '--topology');
  return findCompletions(typed, {
    commands: catalogue.map((entry) => entry.name),
    command: command ?? null,
    names: () => loadTopologyNames(topologyFlagIndex === -1 ? undefined : typed[topologyFlagIndex + 1]),
  });
}

/** The lists are empty if the topology is missing or invalid, as it is while someone edits it. */
async function loadTopologyNames(topology: string | undefined): Promise<TopologyNames> {
  const loaded = await loadTopologyFile({ topology }).catch(() => null);
  if (loaded === null || 'problems' in loaded) return { directors: [], realservers: [], services: [], instances: [] };
  const { directors, realservers, services, instances } = loaded.config;
  const groups = realservers.flatMap((realserver) => realserver.groups);
  const getNames = (all: readonly { readonly name: string }[]): string[] => all.map(({ name }) => name);
  return {
    directors: getNames(directors),
    realservers: [...new Set([...getNames(realservers), ...groups])],
    services: getNames(services),
    instances: getNames(instances),
  };
}

/** `lvsctl export realserver`: prints the script that the owner of an unmanaged realserver must run. */
import { Command, Option } from 'commander';
import type { Config, RealserverConfig } from '../../model/config/config.ts';
import { listUnmanagedRealservers } from '../../model/config/unmanaged-realservers.ts';
import { renderLinuxOwnerScript } from '../host/desired/owner-script-linux.ts';
import { needsTunnel, renderWindowsOwnerScript } from '../host/desired/owner-script-windows.ts';
import { buildOwnerSetup } from '../host/desired/owner-setup.ts';
import { readTopology, type TopologyOptions } from '../load/load-topology.ts';
import { EXIT } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput } from '../output/output.ts';

interface RealserverOptions extends TopologyOptions {
  readonly os: 'linux' | 'windows';
}

const EXAMPLES = `
The comment at the top of the script explains how to apply, persist and undo the settings.

Examples:
  lvsctl export realserver web2 topology.yaml > web2.sh      the owner runs: sh web2.sh enable
  lvsctl export realserver web2 --os windows > web2.ps1`;

export function exportRealserverCommand(): Command {
  return new Command('realserver')
    .description('Prints the script that the owner of an unmanaged realserver (`managed: false`) must run on it.')
    .argument('<realserver>', 'the name of the realserver')
    .argument('[topology]', 'topology file (same as -t)')
    .addOption(
      new Option('--os <system>', 'the operating system of the realserver')
        .choices(['linux', 'windows'])
        .default('linux'),
    )
    .addHelpText('after', EXAMPLES)
    .action(async (name: string, topology: string | undefined, _options, command: Command) => {
      const globals = command.optsWithGlobals<RealserverOptions>();
      const options = { ...globals, topology: topology ?? globals.topology };
      const text = renderScript(await readTopology(options), name, options.os);
      const output = createOutput(options);
      output.text(text.trimEnd());
      output.document({ schema: 1, text });
    });
}

function renderScript(config: Config, name: string, os: RealserverOptions['os']): string {
  const setup = buildOwnerSetup(config, requireUnmanaged(config, name));
  if (os === 'linux') return renderLinuxOwnerScript(setup);
  if (!needsTunnel(setup)) return renderWindowsOwnerScript(setup);
  throw new Failure(
    EXIT.badInput,
    `cannot export ${name} for Windows: it is in a service with mode: tun, and lvsctl knows no Windows settings that receive IPIP, GUE or GRE`,
    ['use mode: dr, or mode: nat with source_nat for a host on another network'],
  );
}

function requireUnmanaged(config: Config, name: string): RealserverConfig {
  const realserver = config.realservers.find((candidate) => candidate.name === name);
  if (realserver?.unmanaged) return realserver;
  const isUsed = config.services.some(({ realservers }) => realservers.some((own) => own.name === name));
  if (realserver !== undefined && !isUsed)
    throw new Failure(EXIT.badInput, `realserver ${name} is in no service, so it gets no VIP and needs no script`, [
      `add it to the \`realservers\` of a service; for a standby, write { name: ${name}, standby: true }`,
    ]);
  if (realserver !== undefined)
    throw new Failure(EXIT.badInput, `realserver ${name} needs no script, because lvsctl apply configures it`, [
      `if its owner is to configure it, set realservers.${name}.managed to false`,
    ]);
  throw new Failure(EXIT.badInput, `the topology has no realserver ${name}`, [
    `unmanaged realservers: ${listUnmanagedRealservers(config).join(', ') || 'none'}`,
  ]);
}

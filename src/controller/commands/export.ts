/** `lvsctl export`: converts a topology to the formats of other programs. Does not connect to any host. */

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import type { Config } from '../../model/config/config.ts';
import { selectDirectorConfig } from '../../model/config/per-director.ts';
import { formatAnsibleInventory, listAnsibleLosses } from '../convert/ansible-inventory.ts';
import { formatDnsZone } from '../convert/dns-zone.ts';
import { formatIpvsadmRules, listIpvsadmLosses } from '../convert/ipvsadm/format-rules.ts';
import { exportKeepalived } from '../convert/keepalived/export/export-keepalived.ts';
import type { UnsupportedSetting } from '../convert/keepalived/export/unsupported-settings.ts';
import { readTopology, type TopologyOptions } from '../load/load-topology.ts';
import { resolveSecrets } from '../load/resolve-secrets.ts';
import { EXIT, toExitCode } from '../output/exit-code.ts';
import { Failure } from '../output/expected-error.ts';
import { createOutput, type Output } from '../output/output.ts';
import { describeFileError } from '../read-text-file.ts';
import { exportRealserverCommand } from './export-realserver.ts';
import { exportRoutingCommand } from './export-routing/command.ts';

interface ExportOptions extends TopologyOptions {
  readonly director?: string;
  readonly out?: string;
  readonly secrets?: boolean;
  readonly ttl?: string;
}

const EXAMPLES = `
Examples:
  lvsctl export keepalived topology.yaml --director lb1 > keepalived.conf
  lvsctl export ipvsadm topology.yaml | ssh lb1 ipvsadm -R
  lvsctl export dns topology.yaml >> example.com.zone
  lvsctl export ansible topology.yaml > inventory.yaml
  lvsctl export realserver web2 topology.yaml > web2.sh
  lvsctl export frr topology.yaml --director lb1`;

export function exportCommand(): Command {
  return new Command('export')
    .description('Converts a topology to the format of another program. Does not connect to any host.')
    .addCommand(keepalivedCommand())
    .addCommand(ipvsadmCommand())
    .addCommand(dnsCommand())
    .addCommand(
      createTextExportCommand('ansible', 'Prints the hosts as an Ansible YAML inventory.', (config) => ({
        text: formatAnsibleInventory(config),
        untold: listAnsibleLosses(config),
      })),
    )
    .addCommand(exportRealserverCommand())
    .addCommand(exportRoutingCommand('bird'))
    .addCommand(exportRoutingCommand('frr'))
    .addHelpText('after', EXAMPLES);
}

const TOPOLOGY_ARGUMENT = ['[topology]', 'topology file (same as -t)'] as const;

interface TextExport {
  readonly text: string;
  readonly untold?: readonly UnsupportedSetting[];
}

function createTextExportCommand(
  name: string,
  description: string,
  render: (config: Config, options: ExportOptions) => TextExport,
): Command {
  return new Command(name)
    .description(description)
    .argument(...TOPOLOGY_ARGUMENT)
    .addHelpText('after', `\nExample:\n${findExamples(name)}`)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const options = getExportOptions(topology, command);
      print(render(await readTopology(options), options), options);
    });
}

function ipvsadmCommand(): Command {
  const description =
    'Prints the IPVS table as input for `ipvsadm -R`, assuming that every realserver is healthy. Lists on stderr what a fixed table cannot do.';
  return createTextExportCommand('ipvsadm', description, (config, { director }) => {
    const own = selectServicesOf(config, director);
    return { text: formatIpvsadmRules(own), untold: listIpvsadmLosses(own) };
  }).option('--director <name>', 'export the table of this director (required if a service has `per_director`)');
}

function selectServicesOf(config: Config, director: string | undefined): Config {
  const names = config.directors.map(({ name }) => name);
  const differing = config.services.find(({ perDirector }) => perDirector !== undefined);
  if (director === undefined ? differing === undefined : names.includes(director))
    return director === undefined ? config : selectDirectorConfig(config, director);
  const problem =
    director === undefined
      ? `service ${differing?.name} differs between the directors`
      : `unknown director '${director}'`;
  throw new Failure(EXIT.badInput, problem, [`select one of ${names.join(', ')} with --director`]);
}

function findExamples(name: string): string {
  return EXAMPLES.split('\n')
    .filter((line) => line.includes(`export ${name} `))
    .join('\n');
}

function getExportOptions(topology: string | undefined, command: Command): ExportOptions {
  const globals = command.optsWithGlobals<ExportOptions>();
  return { ...globals, topology: topology ?? globals.topology };
}

function print({ text, untold = [] }: TextExport, options: ExportOptions): void {
  const output = createOutput(options);
  output.text(text.trimEnd());
  output.document({ schema: 1, text, ...(untold.length > 0 && { untold }) });
  printLosses(untold, output);
}

function printLosses(untold: readonly UnsupportedSetting[], output: Output): void {
  if (untold.length > 0)
    output.note(['Not exported:', ...untold.map(({ path, why }) => `  ${path}: ${why}`)].join('\n'));
}

function dnsCommand(): Command {
  return new Command('dns')
    .description('Prints the `dns` section as zone file records.')
    .argument(...TOPOLOGY_ARGUMENT)
    .option('--ttl <seconds>', 'TTL of the DNS records, in seconds', '300')
    .addHelpText('after', `\nExample:\n${findExamples('dns')}`)
    .action(async (topology: string | undefined, _options, command: Command) => {
      const options = getExportOptions(topology, command);
      const ttl = options.ttl ?? '300';
      if (!/^\d{1,9}$/.test(ttl))
        throw new Failure(EXIT.badInput, `--ttl '${ttl}': expected a number of seconds`, ['example: --ttl 300']);
      const config = await readTopology(options);
      if (Object.keys(config.dns).length === 0)
        throw new Failure(EXIT.badInput, 'the topology has no `dns` section', [
          'example: dns: { www.example.com: [192.0.2.100] }',
        ]);
      print({ text: formatDnsZone(config, Number(ttl)) }, options);
    });
}

function keepalivedCommand(): Command {
  return new Command('keepalived')
    .description(
      'Prints keepalived.conf (for keepalived 2.2 and later) for a director. If keepalived does not support some settings, lists them on stderr and exits with code 2.',
    )
    .argument(...TOPOLOGY_ARGUMENT)
    .option(
      '--director <name>',
      'export the configuration of this director only (required if there are several directors and -o is not used)',
    )
    .option('-o, --out <folder>', 'write one NAME.conf per director to this folder')
    .option('--secrets', 'include passwords, which are omitted by default')
    .addHelpText(
      'after',
      `\nExamples:\n${findExamples('keepalived')}\n  lvsctl export keepalived topology.yaml -o conf --secrets`,
    )
    .action(async (topology: string | undefined, _options, command: Command) => {
      process.exitCode = await exportFiles(getExportOptions(topology, command));
    });
}

async function exportFiles(options: ExportOptions): Promise<number> {
  const output = createOutput(options);
  const config = await readTopology(options);
  const resolvedConfig = options.secrets ? await resolveSecrets(config) : config;
  const { files, untold } = exportKeepalived(resolvedConfig, options.secrets ? 'shown' : 'left out');
  const selected = files.filter(({ director }) => options.director === undefined || director === options.director);
  const names = files.map(({ director }) => director).join(', ');
  const [first, ...others] = selected;
  if (first === undefined)
    throw new Failure(EXIT.badInput, `the topology has no director ${options.director}`, [`known directors: ${names}`]);
  if (options.out !== undefined) await writeFiles(options.out, selected);
  else if (others.length > 0 && !output.json)
    throw new Failure(EXIT.badInput, `the topology has several directors: ${names}`, [
      'select one with --director, or write the files of all directors to a folder with -o',
    ]);
  else output.text(first.text.trimEnd());
  output.document({ schema: 1, files: selected, untold });
  printLosses(untold, output);
  return toExitCode([untold.length > 0 ? 'differences' : 'done']);
}

/** The files may contain passwords, so only the owner can read them. */
async function writeFiles(folder: string, files: readonly { director: string; text: string }[]): Promise<void> {
  try {
    await mkdir(folder, { recursive: true });
    for (const { director, text } of files) await writeFile(join(folder, `${director}.conf`), text, { mode: 0o600 });
  } catch (error) {
    throw new Failure(
      EXIT.badInput,
      `cannot write to ${folder}: ${describeFileError(error as NodeJS.ErrnoException)}`,
      ['-o takes the name of a folder that you can write to'],
      {
        cause: error,
      },
    );
  }
}

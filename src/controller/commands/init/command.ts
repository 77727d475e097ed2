/** `lvsctl init`: writes a topology and an inventory from a template. Never overwrites a file. */

import { existsSync } from 'node:fs';
import { mkdir, readFile, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { buildTopologyJsonSchema } from '../../../model/config/explain-keys.ts';
import type { TopologyOptions } from '../../load/load-topology.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { describeFileError } from '../../read-text-file.ts';
import { findPackageRoot } from '../../release/package-root.ts';
import { quote } from '../../transport/shell/quote.ts';
import { createYesOption } from '../context/yes-option.ts';
import { renderStarterInventory, renderStarterTopology, SCHEMA_FILE } from './starter-files.ts';
import { TEMPLATES, type Template, type TemplateName } from './templates.ts';

type StarterFile = readonly [name: string, content: string];

const HELP = `
Templates (docs/recipes.md says what to fill in, and how to test a failure):
${Object.entries(TEMPLATES)
  .map(([name, { purpose }]) => `  ${name.padEnd(16)}${purpose}`)
  .join('\n')}

Examples:
  lvsctl init my-cluster && lvsctl validate my-cluster/topology.yaml
  lvsctl init my-database --template postgres`;

export function initCommand(): Command {
  return new Command('init')
    .description(
      'Creates a commented topology.yaml from a template, an inventory.yaml and a schema for editors. Never overwrites a file.',
    )
    .argument('[dir]', 'the folder in which to create the files; a missing folder is created', '.')
    .addOption(new Option('--template <name>', 'the kind of cluster').choices(Object.keys(TEMPLATES)).default('web'))
    .addOption(createYesOption())
    .addHelpText('after', HELP)
    .action(init);
}

async function init(dir: string, { template }: { template: TemplateName }, command: Command): Promise<void> {
  const globals = command.optsWithGlobals<TopologyOptions>();
  const output = createOutput(globals);
  const rendered = await renderFiles(TEMPLATES[template]);
  // The user may already have written the schema with `lvsctl schema`.
  const files = rendered.filter(([name]) => name !== SCHEMA_FILE || !existsSync(join(dir, name)));
  const paths = files.map(([name]) => join(dir, name));
  for (const path of paths) {
    if (existsSync(path))
      throw new Failure(EXIT.badInput, `${path} already exists`, ['choose another folder: lvsctl init DIR']);
  }
  await writeStarterFiles(dir, files).catch((error: NodeJS.ErrnoException) => {
    const isFile = error.code === 'ENOTDIR' || (error.code === 'EEXIST' && error.syscall === 'mkdir');
    const reason = isFile ? 'it is not a folder' : describeFileError(error);
    throw new Failure(EXIT.badInput, `cannot write to ${dir}: ${reason}`, [], { cause: error });
  });
  output.document({ files: paths });
  output.text(paths.map((path) => `wrote ${path}`).join('\n'));
  // `init nat` and `init -t nat` are valid, but select no template.
  const meant = Object.keys(TEMPLATES).find((name) => name !== template && [dir, globals.topology].includes(name));
  if (meant !== undefined && command.getOptionValueSource('template') === 'default')
    output.warn(
      `these files are from the template ${template}; for ${meant}, run: lvsctl init DIR --template ${meant}`,
    );
  output.note(`what to fill in: ${join(findPackageRoot(), 'docs/recipes.md')}, section "${template}"`);
  output.note(`next: edit both YAML files, then run lvsctl validate ${quote(join(dir, 'topology.yaml'))}`);
}

async function renderFiles(template: Template): Promise<StarterFile[]> {
  const example = await readFile(join(findPackageRoot(), 'inventory/topologies', `${template.example}.yaml`), 'utf8');
  const topology = renderStarterTopology(template, example);
  return [
    ['topology.yaml', topology],
    ['inventory.yaml', renderStarterInventory(topology)],
    [SCHEMA_FILE, `${JSON.stringify(buildTopologyJsonSchema(), null, 2)}\n`],
  ];
}

/** Writes all files or none. `wx` protects a file that was created after the caller's check. */
async function writeStarterFiles(dir: string, files: readonly StarterFile[]): Promise<void> {
  await mkdir(dir, { recursive: true });
  const written: string[] = [];
  try {
    for (const [name, content] of files) {
      await writeFile(join(dir, name), content, { flag: 'wx' });
      written.push(join(dir, name));
    }
  } catch (error) {
    await Promise.all(written.map((path) => unlink(path)));
    throw error;
  }
}

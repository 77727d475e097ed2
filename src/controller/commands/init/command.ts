/** `lvsctl init`: writes a commented example topology and inventory. Never overwrites a file. */

import { existsSync } from 'node:fs';
import { mkdir, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { buildTopologyJsonSchema } from '../../../model/config/explain-keys.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import { createOutput } from '../../output/output.ts';
import { quote } from '../../transport/shell/quote.ts';
import { describeFileError } from '../context/load-topology.ts';
import { createYesOption } from '../context/yes-option.ts';
import { STARTER_INVENTORY, STARTER_TOPOLOGY } from './starter-files.ts';

const SCHEMA_FILE = 'topology.schema.json';

const FILES: readonly (readonly [name: string, content: string])[] = [
  ['topology.yaml', STARTER_TOPOLOGY],
  ['inventory.yaml', STARTER_INVENTORY],
  [SCHEMA_FILE, `${JSON.stringify(buildTopologyJsonSchema(), null, 2)}\n`],
];

export function initCommand(): Command {
  return new Command('init')
    .description(
      'Creates a commented example topology.yaml, an inventory.yaml and a schema for editors. Never overwrites a file.',
    )
    .argument('[dir]', 'the folder in which to create the files; a missing folder is created', '.')
    .addOption(createYesOption())
    .addHelpText('after', '\nExample:\n  lvsctl init my-cluster && lvsctl validate my-cluster/topology.yaml')
    .action(init);
}

async function init(dir: string, _options: unknown, command: Command): Promise<void> {
  const output = createOutput(command.optsWithGlobals());
  // The user may already have written the schema with `lvsctl schema`.
  const files = FILES.filter(([name]) => name !== SCHEMA_FILE || !existsSync(join(dir, name)));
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
  output.note(`next: enter your own addresses, then run lvsctl validate ${quote(join(dir, 'topology.yaml'))}`);
}

/**
 * Writes either all files or none. The `wx` flag prevents overwriting a file
 * that was created after the caller checked for existing files.
 */
async function writeStarterFiles(dir: string, files: typeof FILES): Promise<void> {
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

/** Imports the files in samples/. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { importKeepalived } from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';

const getPath = (name) => resolve(import.meta.dirname, 'samples', name);
export const read = (name, edit = (text) => text) => ({ name, text: edit(readFileSync(getPath(name), 'utf8')) });

/** Imports NAME.conf, or the pair NAME.lb1.conf and NAME.lb2.conf. */
export function importSample(name, edit = undefined, secrets = 'text') {
  const files = existsSync(getPath(`${name}.conf`))
    ? [{ director: 'lb1', file: read(`${name}.conf`, edit) }]
    : ['lb1', 'lb2'].map((director) => ({ director, file: read(`${name}.${director}.conf`, edit) }));
  const request = { files, include: () => [], addresses: [], names: new Map(), cluster: 'c', secrets };
  const { topology, notes } = importKeepalived(request);
  return {
    ...topology,
    notes,
    yaml: parse(topology.text),
    lost: notes.filter(({ kind }) => kind === 'lost').map(({ what }) => what),
    required: notes.filter(({ required }) => required).map(({ what }) => what),
  };
}

export function importText(text, name = 'lb1.conf') {
  const files = [{ director: 'lb1', file: { name, text } }];
  return importKeepalived({
    files,
    include: () => [],
    addresses: [],
    names: new Map(),
    cluster: 'c',
    secrets: 'reference',
  });
}

/** Removes the keywords that lack their value, for which keepalived and the import refuse the whole file. */
export function removeIncompleteLines(text) {
  const refused = importText(text).notes.filter(({ why }) => why.startsWith('the value is missing'));
  return text
    .split('\n')
    .filter((_line, index) => !refused.some(({ at }) => at.line === index + 1))
    .join('\n');
}

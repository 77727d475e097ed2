/** Edits the files of `lvsctl init` as a user would: it enters the lab's addresses, interfaces and SSH login. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';

export function toLabAddresses(text) {
  return text
    .replaceAll('192.0.2.', '10.77.1.')
    .replaceAll('198.51.100.', '10.77.2.')
    .replaceAll('2001:db8::', 'fd77:1::')
    .replaceAll('203.0.113.', '10.77.9.');
}

export async function fillIn(folder, labInventory) {
  const edit = async (name, change) =>
    writeFile(join(folder, name), change(await readFile(join(folder, name), 'utf8')));
  const { vars } = parse(await readFile(labInventory, 'utf8')).all;
  await edit('topology.yaml', (text) => toLabAddresses(text).replaceAll('eth1', 'eth2').replaceAll('eth0', 'eth1'));
  await edit('inventory.yaml', (text) => {
    const { all } = parse(text.replaceAll(/(\d+\.){3}/g, '10.77.0.'));
    return stringify({ all: { ...all, vars } });
  });
}

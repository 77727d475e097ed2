/**
 * Tests the keepalived import. Each folder in cases/ holds the input files, the expected topology and the expected
 * notes. The result must pass `validate`.
 */
import { globSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  type ImportResult,
  importKeepalived,
} from '../../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { formatImportNote } from '../../../../src/controller/convert/keepalived/import/import-notes.ts';
import type { IncludeResolver } from '../../../../src/controller/convert/keepalived/import/preprocessor.ts';
import { parseAddress } from '../../../../src/model/address.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';

const CASES = resolve(import.meta.dirname, 'cases');

function createCaseReader(folder: string): (name: string) => { name: string; text: string } {
  return (name) => ({ name, text: readFileSync(resolve(CASES, folder, name), 'utf8') });
}

function importCase(folder: string): ImportResult {
  const file = createCaseReader(folder);
  const names = globSync('*.conf', { cwd: resolve(CASES, folder) }).sort();
  const include: IncludeResolver = (pattern) =>
    globSync(pattern, { cwd: resolve(CASES, folder) })
      .sort()
      .map(file);
  return importKeepalived({
    files: names.map((name) => ({ director: null, file: file(name) })),
    include,
    addresses: [],
    names: new Map(),
    cluster: null,
  });
}

function formatNotes({ notes }: ImportResult): string[] {
  return notes.map((note) => `${note.kind}: ${formatImportNote(note)}`);
}

describe.each(globSync('*', { cwd: CASES }).sort())('%s', (folder) => {
  const result = importCase(folder);

  it('produces the expected topology', async () => {
    await expect(result.topology?.text).toMatchFileSnapshot(resolve(CASES, folder, 'topology.yaml'));
  });

  it('reports what is not imported', async () => {
    await expect(`${formatNotes(result).join('\n')}\n`).toMatchFileSnapshot(resolve(CASES, folder, 'notes.txt'));
  });

  it('passes validate', () => {
    const loaded = loadTopology(result.topology?.text ?? '', `${basename(folder)}.yaml`);
    expect('problems' in loaded).toBe(false);
  });

  it('puts no password into the topology', () => {
    expect(`${result.topology?.text}${formatNotes(result).join()}`).not.toContain('s3cret');
  });
});

const importText = (text: string, more: Partial<Parameters<typeof importKeepalived>[0]> = {}): ImportResult =>
  importKeepalived({
    files: [{ director: 'lb1', file: { name: 'k.conf', text } }],
    include: () => 'there is no such file',
    addresses: [],
    names: new Map(),
    cluster: 'c',
    ...more,
  });

describe('a tunnel', () => {
  const server = (tunnel: string): string => `vrrp_instance a {
  interface eth0
  virtual_router_id 1
  virtual_ipaddress { 10.0.0.9 }
}
virtual_server 10.0.0.9 80 {
  lb_kind TUN${tunnel}
  protocol TCP
  real_server 10.0.0.21 80 { TCP_CHECK { } }
}
`;

  it.each([
    ['', undefined],
    [' type gue port 6080 csum', 'tunnel: { type: gue, port: 6080, checksum: true }'],
    [' type gue port 6081 nocsum', 'tunnel: { type: gue, port: 6081, checksum: false }'],
    [' type gre', 'tunnel: { type: gre, checksum: false }'],
    [' type ipip', undefined],
  ])('has a checksum only if keepalived.conf enables it:%s', (tunnel, expected) => {
    const { topology, notes } = importText(server(tunnel));
    expect(/tunnel: .*/.exec(topology?.text ?? '')?.[0]).toBe(expected);
    expect(notes.filter(({ kind }) => kind === 'lost')).toEqual([]);
  });

  it('reports that remcsum is not imported', () => {
    expect(formatNotes(importText(server(' type gue port 6080 remcsum')))).toContain(
      'lost: k.conf:7: remcsum: lvsctl does not support remote checksum offload',
    );
  });
});

describe('signed advertisements', () => {
  const signed = (lines: string): string =>
    `vrrp_instance a {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress { 10.0.0.9 }\n auth_hmac {\n${lines}\n}\n}\n`;
  const HEX = '5e'.repeat(32);
  const importHmac = (lines: string) =>
    importText(signed(lines), { secrets: 'text' }).topology?.config.instances[0]?.hmac;

  it.each([
    ['the active key', `key 1 hex:${'00'.repeat(32)}\nkey 2 hex:${HEX}\nactive_key 2`, `2 hex:${HEX}`, 'enforce'],
    ['a passphrase', `key 7 "${'a b '.repeat(8)}"\nactive_key 7`, `7 hex:${'61206220'.repeat(8)}`, 'enforce'],
    ['the mode', `key 1 hex:${HEX}\nactive_key 1\nmode receive-only`, `1 hex:${HEX}`, 'receive'],
  ])('are imported with %s', (_what, lines, value, mode) => {
    expect(importHmac(lines)).toEqual({ key: { source: 'literal', value }, mode });
  });

  it('keep the key out of the topology', () => {
    const { topology, notes } = importText(signed(`key 1 hex:${HEX}\nactive_key 1`));
    expect(`${topology?.text}${formatNotes({ topology, notes }).join()}`).not.toContain(HEX);
    expect(topology?.text).toContain('${env:VRRP_KEY_A}');
  });

  it('are skipped with a note if no key is active', () => {
    const result = importText(signed(`key 1 hex:${HEX}\nactive_key 2`));
    expect(result.topology?.config.instances[0]?.hmac).toBeNull();
    expect(formatNotes(result)).toContain('lost: k.conf:5: auth_hmac { … }: the block has no active key');
  });
});

describe('syntax errors', () => {
  it.each([
    ['priority {{ priority }}', 'the file is a template; import the generated file'],
    ['include missing.conf', 'there is no such file'],
    ['notify "unended', 'missing closing quote'],
  ])('%s is rejected with its line number', (line, why) => {
    const { topology, notes } = importText(`# a comment\n${line}\n`);
    expect(topology).toBeNull();
    expect(notes.filter(({ kind }) => kind === 'wrong')).toContainEqual(
      expect.objectContaining({ at: { file: 'k.conf', line: 2 }, why }),
    );
  });

  it('a file that includes itself is rejected', () => {
    const text = 'include again\n';
    const { topology, notes } = importText(text, { include: () => [{ name: 'again', text }] });
    expect(topology).toBeNull();
    expect(notes[0]?.why).toBe('includes are nested too deeply');
  });

  it.each([
    ['', /no usable vrrp_instance or virtual_server$/],
    ['checkinterval=5\nvirtual=192.0.2.100:80\n', /looks like an ldirectord configuration; run ipvsadm -Sn/],
    ['http {\n  server { listen 80; }\n}\n', /looks like an nginx configuration$/],
  ])('the foreign file %j is rejected', (text, why) => {
    const { topology, notes } = importText(text);
    expect(topology).toBeNull();
    expect(notes.find(({ kind }) => kind === 'wrong')?.why).toMatch(why);
  });
});

describe('import options', () => {
  it('supply director addresses and realserver names', () => {
    const { topology, notes } = importText(
      'vrrp_instance A {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress { 10.0.0.9 }\n}\nvirtual_server 10.0.0.9 80 {\n lb_kind DR\n protocol TCP\n real_server 10.0.0.21 80 { }\n}\n',
      {
        addresses: [{ director: 'lb1', interface: 'eth0', address: parseAddress('10.0.0.1')! }],
        names: new Map([[parseAddress('10.0.0.21')!, 'web1']]),
      },
    );
    expect(topology?.text).toContain('lb1: { dip: { eth0: 10.0.0.1 } }');
    expect(topology?.text).toContain('web1: { rip: 10.0.0.21 }');
    expect(topology?.text).not.toContain('placeholder');
    expect(notes).toEqual([]);
  });

  it('write the password into the topology only on request', () => {
    const conf =
      'vrrp_instance A {\n interface eth0\n virtual_router_id 1\n authentication { \n auth_type PASS\n auth_pass longer-than-8 \n }\n virtual_ipaddress { 10.0.0.9 }\n}\n';
    expect(importText(conf).topology?.text).not.toContain('longer-t');
    const pass = importText(conf, { secrets: 'text' }).topology?.config.instances[0]?.authentication;
    expect(pass).toEqual({ pass: { source: 'literal', value: 'longer-t' } });
  });
});

// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
/** Topologies of several files, read from a real folder. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { restoreTopology } from '../../../../src/controller/jobs/rollback/restore-topology.ts';
import { loadTopologyFile } from '../../../../src/controller/load/load-topology.ts';
import { maskTopology } from '../../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { formatProblem } from '../../../../src/model/config/validation-problem.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'lvsctl-include-'));
afterAll(() => rmSync(ROOT, { recursive: true }));

const MAIN = `cluster: shop
directors: { lb1: { dip: { eth1: 10.0.0.1 } }, lb2: { dip: { eth1: 10.0.0.2 } } }
vrrp: { public: { vrid: 51, vips: 10.0.0.100, prefer: [lb1, lb2] } }
`;
const including = (patterns: string): string => `include: ${patterns}\n${MAIN}`;
const site = (id: number): string => `realservers:
  web${id}: { rip: 10.0.0.2${id} }
services:
  site${id}: { listen: 10.0.0.100:8${id}, mode: dr, realservers: web${id}, checks: tcp }
`;

type Files = Readonly<Record<string, string | Buffer>>;

function writeFiles(files: Files): string {
  // The name of the folder must not be read as a glob.
  const folder = mkdtempSync(join(ROOT, '[a] '));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

async function load(files: Files, folder = writeFiles(files)) {
  const loaded = await loadTopologyFile({ topology: join(folder, 'main.yaml') });
  if ('problems' in loaded) throw new Error(loaded.problems.map(formatProblem).join('\n'));
  return { ...loaded, folder };
}

async function listErrors(files: Files, folder = writeFiles(files)): Promise<string[]> {
  const loaded = await loadTopologyFile({ topology: join(folder, 'main.yaml') });
  return ('problems' in loaded ? loaded.problems : []).map((found) =>
    formatProblem(found).replaceAll(`${folder}/`, ''),
  );
}

describe('include', () => {
  it('warns if a service without `realservers` gets those of another file', async () => {
    const { warnings } = await load({
      'main.yaml': `${including('a.yaml')}${site(1).replace('realservers: web1, ', '')}`,
      'a.yaml': site(2),
    });
    expect(warnings).toMatchObject([{ path: 'services.site1', message: expect.stringContaining('including web2') }]);
  });

  it('adds the entries of each file once: the main file first, then by pattern and by name', async () => {
    const { config } = await load({
      'main.yaml': `${including('[z.yaml, sites/**/*.yaml, "*.yaml"]')}${site(1)}`,
      'z.yaml': `include: more/x.yaml\n${site(2)}external_vips: 10.0.0.8\n`,
      'more/x.yaml': `${site(3)}external_vips: [10.0.0.9]\n`,
      'sites/b.yaml': Buffer.from(`\uFEFF${site(5)}`, 'utf16le'),
      'sites/a/c.yaml': site(4).replaceAll(' ', '\u00a0'),
      'sites/empty.yaml': '# not in use\n',
      'sites/.hidden.yaml': 'not a topology',
    });
    expect(config.services.map(({ name }) => name)).toEqual(['site1', 'site2', 'site3', 'site4', 'site5']);
    expect(config.externalVips).toEqual(['10.0.0.8', '10.0.0.9']);
  });

  it('gives the same configuration as one file', async () => {
    const { config } = await load({ 'main.yaml': including('a.yaml'), 'a.yaml': site(1) });
    expect(config).toEqual((await load({ 'main.yaml': MAIN + site(1) })).config);
  });

  it.each<[Files, string]>([
    [{ 'a.yaml': site(1).replace('dr', 'rd') }, "a.yaml:4:41: services.site1.mode: 'rd' is not valid"],
    [{ 'a.yaml': site(1).replace('.100', '.101') }, 'a.yaml:4:20: services.site1.listen'],
    [{ 'a.yaml': 'a: b: c\n' }, 'a.yaml:1:4: YAML'],
    [{ 'a.yaml': '- a\n' }, 'a.yaml:1:1: an included file must be a mapping'],
    [{ 'a.yaml': Buffer.from('\ncluster: ä', 'latin1') }, 'a.yaml:2:10: line 2 is not UTF-8'],
    [{ 'a.yaml': 'cluster: b\n' }, 'a.yaml:1:1: cluster: already defined at main.yaml:2:1'],
    [
      { 'a.yaml': `include: b.yaml\n${site(1)}`, 'b.yaml': 'realservers: { web1: { rip: 10.0.0.9 } }' },
      'b.yaml:1:16: realservers.web1: already defined at a.yaml:3:3',
    ],
    [{ 'a.yaml': 'include: ./main.yaml\n' }, 'include each other: main.yaml -> a.yaml -> main.yaml'],
    [{ 'a.yaml': 'include: a.yaml\n' }, 'include each other: main.yaml -> a.yaml -> a.yaml'],
    [{ 'a.yaml': 'include: sites/*.yml\n' }, 'a.yaml:1:10: include: cannot include sites/*.yml: no file matches'],
    [
      { 'a.yaml/b': '' },
      'main.yaml:1:10: include: cannot include a.yaml: a.yaml: it is a directory; to include its files, add /*.yaml',
    ],
    [{}, 'main.yaml:1:10: include: cannot include a.yaml: a.yaml: no such file'],
    [{ 'a.yaml': 'include: /dev/zero\n' }, 'larger than 16 MiB'],
  ])('reports one error at its place (%#)', async (files, error) => {
    expect(await listErrors({ 'main.yaml': including('a.yaml'), ...files })).toEqual([expect.stringContaining(error)]);
  });

  it('finds a cycle through a symbolic link', async () => {
    const folder = writeFiles({ 'main.yaml': including('loop/main.yaml') });
    symlinkSync('.', join(folder, 'loop'));
    expect(await listErrors({}, folder)).toEqual([expect.stringContaining('include each other')]);
  });

  it('applies the limits to all files together', async () => {
    const directors = (prefix: string): string =>
      `directors:\n${Array.from({ length: 200 }, (_, index) => `  ${prefix}${index}: {}\n`).join('')}`;
    const files = { 'main.yaml': including('"?.yaml"'), 'a.yaml': directors('a'), 'b.yaml': directors('b') };
    expect(await listErrors(files)).toEqual([expect.stringMatching(/^b.yaml:55:.*more than 255 directors/)]);
  });
});

describe('the history', () => {
  const SITE = `x-token: &token s3cr
x-old: { pass: 0ld }
realservers:
  web1: { rip: 10.0.0.21, ssh: { identity: keys/id } }
  web2: { rip: 10.0.0.22, managed: no }
services:
  web: { listen: 10.0.0.100:80, mode: dr, checks: { http: /, headers: { a: *token } } }
alerts:
  smtp: { server: mail, from: a@b, to: a@b, user: a, password: *token }
`;
  const KEY = 'vrrp: { b: { vrid: 2, vips: 10.0.0.101, prefer: [lb1, lb2], hmac: { key: "${file:../k/key}" } } }\n';

  it('resolves paths against the file that contains them', async () => {
    const { config, folder } = await load({ 'main.yaml': including('a/b/c.yaml'), 'a/b/c.yaml': SITE + KEY });
    expect(config.realservers[0]?.ssh.identity).toBe(join(folder, 'a/b/keys/id'));
    expect(config.instances[1]?.hmac?.key).toEqual({ source: 'file', value: join(folder, 'a/k/key') });
  });

  it.each<[string, Files]>([
    ['one file', { 'main.yaml': MAIN + SITE }],
    ['several files', { 'main.yaml': including('a/*.yaml'), 'a/b.yaml': SITE, 'a/c.yaml': KEY }],
  ])('stores %s as one text without secrets, and restores it', async (_name, files) => {
    const local = await load(files);
    const text = maskTopology(local.text, local.config);
    expect(text).not.toMatch(/s3cr|0ld|include|x-/);
    expect(restoreTopology({ text, reconstructed: false }, local, 'old')).toMatchObject({
      config: local.config,
      missingSecrets: [],
    });
  });

  it('does not log in to a host that the local topology marks with `managed: no`', async () => {
    const text = `${MAIN}realservers: { web2: { rip: 10.0.0.22 } }\n`;
    const restored = restoreTopology({ text, reconstructed: false }, await load({ 'main.yaml': MAIN + SITE }), 'old');
    expect(restored).toMatchObject({ config: { realservers: [{ unmanaged: true }] } });
  });

  it('reads no local file for a stored topology', () => {
    expect(loadTopology(including('a.yaml'), 'old')).toMatchObject({ problems: [{ path: 'include' }] });
  });
});

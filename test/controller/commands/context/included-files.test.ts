// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
/** Topologies of several files and an inventory, read from a real folder. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { restoreTopology } from '../../../../src/controller/jobs/rollback/restore-topology.ts';
import { findShrunkGroups } from '../../../../src/controller/judge/plan/service-removals.ts';
import { loadTopologyFile } from '../../../../src/controller/load/load-topology.ts';
import { maskTopology } from '../../../../src/controller/reach/records/topology-text.ts';
import { loadTopology } from '../../../../src/model/config/load-topology.ts';
import { formatProblem } from '../../../../src/model/config/validation-problem.ts';
import { read } from '../../../docs/pages.ts';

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

describe('extends', () => {
  const BASE = `${MAIN}${site(1)}ssh: { user: admin, identity: keys/id }\n`;

  it('merges mappings, replaces other values and removes null, through several files', async () => {
    const { config, folder, text } = await load({
      'main.yaml': 'extends: env/staging.yaml\ninclude: "*.yaml"\nservices: { site1: { checks: [ping] }, site2: null }',
      'env/staging.yaml':
        'extends: ../shared/base.yaml\ncluster: staging\nrealservers: { web1: { weight: 4 } }\nssh: { port: 2222 }',
      'shared/base.yaml': `include: site.yaml\n${BASE}`,
      'shared/site.yaml': site(2),
      'more.yaml': site(3),
    });
    expect(config).toMatchObject({
      cluster: 'staging',
      ssh: { user: 'admin', port: 2222, identity: join(folder, 'shared/keys/id') },
    });
    expect(config.services.map(({ name }) => name)).toEqual(['site1', 'site3']);
    expect(config.services[0].realservers).toMatchObject([{ weight: 4, checks: [{ kind: 'ping' }] }]);
    expect(loadTopology(text, join(folder, 'stored.yaml')).config).toEqual(config);
  });

  it.each([
    ['services: { site1: { mode: bad } }', /^main.yaml:2:28: services.site1.mode/],
    ['realservers: { web1: null }', /^base.yaml:7:\d+: .*unknown realserver or group 'web1'/],
    ['services: { stie1: null }', /^main.yaml:2:13: .*cannot remove 'stie1'.*did you mean 'site1'/],
    ['services:', /^main.yaml:2:\d+: services: an empty value is not valid/],
  ])('names the file with the error in %s', async (own, message) => {
    expect(await listErrors({ 'main.yaml': `extends: base.yaml\n${own}`, 'base.yaml': BASE })).toEqual([
      expect.stringMatching(message),
    ]);
  });

  it.each([
    ['extends: none.yaml', /cannot extend none.yaml: .*no such file/],
    ['extends: empty.yaml', /cannot extend empty.yaml: the file is empty/],
    ['extends: "*.yaml"', /without a glob/],
    ['extends: [a.yaml]', /expected the path of one file/],
    ['extends: a.yaml', /the files extend each other: main.yaml -> a.yaml -> main.yaml/],
    ['include: a.yaml', /^a.yaml:1:10: extends: an included file cannot extend/],
    [`include: "${'{a,b}'.repeat(40)}"`, /more than 2,000 alternatives/],
    ['include: "{1..99999999}.yaml"', /more than 2,000 alternatives/],
  ])('refuses %s', async (text, message) => {
    expect(await listErrors({ 'main.yaml': text, 'a.yaml': 'extends: main.yaml', 'empty.yaml': '' })).toEqual([
      expect.stringMatching(message),
    ]);
  });

  it('warns of other directors under the same name, but not of realservers from the other file', async () => {
    const { warnings } = await load({
      'main.yaml':
        'extends: base.yaml\ndirectors: { lb2: { dip: { eth1: 10.0.0.3 } } }\nrealservers: { web2: { rip: 10.0.0.22 } }',
      'base.yaml': BASE.replace('realservers: web1, ', ''),
    });
    expect(warnings).toMatchObject([{ path: 'directors', message: expect.stringContaining('keeps the cluster name') }]);
  });
});

describe('a group from the inventory', () => {
  const HOSTS = '[web]\nweb1 ansible_host=10.0.0.21 size=3\nweb2 ansible_host=10.0.0.22\n[spare]\n';
  const withGroup = (group, hosts = HOSTS, more = '') => ({
    'main.yaml': `${MAIN}inventory: hosts.ini\ngroups: { web: ${group} }\nservices: { http: { listen: 10.0.0.100:80, mode: dr, realservers: web, checks: tcp } }\n${more}`,
    'hosts.ini': hosts,
  });
  const listHosts = ({ realservers }) => realservers.map(({ name, rips, weight }) => `${name} ${rips} ${weight}`);

  it('has real hosts in the configuration and the history, so that a rollback needs no inventory', async () => {
    const files = withGroup('{ inventory: web, weight_from: size, defaults: { weight: 2, self_drain: false } }');
    const first = await load(files);
    expect(listHosts(first.config)).toEqual(['web1 10.0.0.21 3', 'web2 10.0.0.22 2']);
    const later = await load({ ...files, 'hosts.ini': '[web]\nweb9 ansible_host=10.0.0.29' });
    const entry = { text: maskTopology(first.text, first.config), reconstructed: false };
    const { config } = restoreTopology(entry, later, 'entry');
    expect([config.realservers, config.services]).toEqual([first.config.realservers, first.config.services]);
  });

  it('uses patterns, templates and variable files, and lets the topology replace single keys', async () => {
    const { config } = await load({
      ...withGroup(
        '{ inventory: "web,!web2", rip_from: lan }',
        '[web]\nweb[1:4]',
        'realservers: { web3: { weight: 7 }, web4: { rip: 10.0.0.9 } }',
      ),
      'group_vars/web.yml': `lan: "10.0.0.2{{ inventory_hostname[-1] }}"`,
    });
    expect(listHosts(config)).toEqual(['web1 10.0.0.21 1', 'web3 10.0.0.23 7', 'web4 10.0.0.9 1']);
  });

  it.each([
    [
      '{ inventory: wbe }',
      HOSTS,
      /^main.yaml:5:\d+: groups.web.inventory: .*unknown host or group 'wbe'.*did you mean 'web'/,
    ],
    ['{ inventory: web }', '[web]\nweb1', /web1 has no variable ansible_host/],
    ['{ inventory: web }', '[web]\nweb1 ansible_host=web1.example.com', /web1 has no IP address in ansible_host/],
    [
      '{ inventory: web, rip_from: lan }',
      '[web]\nweb1 lan=10.0.0.300',
      /^hosts.ini:2:\d+: realservers.web1.rip: '10.0.0.300'/,
    ],
    ['{ inventory: web, rip_from: lan }', '[web]\nweb1 lan="{{ missing }}"', /cannot read lan of web1: hosts.ini:2/],
    ['{ inventory: web, weight_from: size }', '[web]\n10.0.0.21 size=big', /^hosts.ini:2:\d+: .*weight: 'big'/],
    [
      '{ inventory: web, defaults: { wieght: 2 } }',
      HOSTS,
      /^main.yaml:5:\d+: groups.web.defaults.wieght.*did you mean 'weight'/,
    ],
    [
      '{ inventory: web, weight_from: size }, all: { inventory: web1, defaults: { weight: 1 } }',
      HOSTS,
      /an earlier group gives this host another `weight`/,
    ],
  ])('reports the one error of %s with %j', async (group, hosts, message) => {
    expect(await listErrors(withGroup(group, hosts))).toEqual([expect.stringMatching(message)]);
  });

  it('stays valid when it is empty, and warns of that and of a variable that no host has', async () => {
    const listWarnings = async (group) => (await load(withGroup(group))).warnings.map(formatProblem).join('\n');
    expect(await listWarnings('{ inventory: spare }')).toMatch(/no host in 'spare'.*the service has no realservers/s);
    expect(await listWarnings('{ inventory: web, weight_from: szie }')).toMatch(/did you mean 'size'/);
  });

  it.each([
    [3, 2, false],
    [30, 27, false],
    [3, 9, false],
    [30, 26, true],
    [3, 1, true],
    [1, 0, true],
  ])('needs a confirmation to go from %i hosts to %i: %s', (before, after, isRefused) => {
    const withSize = (size) => ({ realservers: Array(size).fill({ groups: ['web'] }) });
    expect(findShrunkGroups(['web'], withSize(after), [withSize(before)])).toHaveLength(Number(isRefused));
  });
});

describe('the examples in the manual', () => {
  const listBlocks = (page) => [...read(page).matchAll(/```yml\n(.*?)```/gs)].map(([, text]) => text);
  const hosts = `[webservers]\n${Array.from({ length: 20 }, (_, at) => `web${at} ansible_host=10.77.1.${20 + at} ipv6_address=fd77:1::${20 + at}\n`).join('')}`;

  it('staging extends the base', async () => {
    const [base, staging] = listBlocks('docs/writing-topologies.md').filter((text) => text.startsWith('#'));
    const { config, warnings } = await load({
      'base.yaml': base,
      'main.yaml': staging,
      'staging.ini': hosts.replaceAll('10.77.1', '192.0.2'),
    });
    expect([config.realservers.length, config.services[0].slowStartMs, warnings]).toEqual([20, 0, []]);
  });

  it('HTTPS and QUIC use 20 hosts of an inventory in both families', async () => {
    const text = read('inventory/topologies/https-quic.yaml').replace(
      /^realservers:\n(?: .*\n)+/m,
      listBlocks('docs/recipes.md')[0],
    );
    const { config, warnings } = await load({ 'main.yaml': `${text}inventory: hosts.ini\n`, 'hosts.ini': hosts });
    expect([config.services.map(({ realservers }) => realservers.at(19).address), warnings]).toEqual([
      ['10.77.1.39', 'fd77:1::39'],
      [],
    ]);
  });
});

/** Runs lvsctl on topologies and configurations as users have them, and gives its exports to the real programs. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import { createLvsctlRunner } from './lvsctl-runner.ts';

const FOLDER = mkdtempSync(join(tmpdir(), 'lvsctl-'));
afterAll(() => rmSync(FOLDER, { recursive: true }));
const lvsctl = createLvsctlRunner(FOLDER);

const sample = (name: string): string => join(import.meta.dirname, 'topologies', `${name}.yaml`);
const GATE = readFileSync(sample('gate'), 'utf8');

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(FOLDER, name), content);
  return name;
}

describe('lvsctl validate', () => {
  it.each(['as-typed', 'gate', 'anchors', 'utf16', 'two-node', 'no-ssh', 'port-range'])('accepts %s', async (name) => {
    expect(await lvsctl('validate', sample(name))).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('accepts lines that end in CR, and Latin-1 in a comment', async () => {
    const file = write('cr.yaml', Buffer.from(`# läuft\n${GATE}`.replaceAll('\n', '\r'), 'latin1'));
    expect(await lvsctl('validate', file)).toMatchObject({ exitCode: 0, stderr: '' });
  });

  it('names the line and the encoding of a value that is not UTF-8', async () => {
    const { exitCode, stderr } = await lvsctl('validate', sample('latin1'));
    expect([exitCode, stderr]).toEqual([5, expect.stringMatching(/:18:42: line 18 is not UTF-8.*Latin-1/)]);
  });

  it('refuses a pair of directors that are realservers under other names', async () => {
    const { exitCode, stderr } = await lvsctl('validate', sample('two-node-other-names'));
    expect(exitCode).toBe(5);
    expect(stderr).toContain('10.77.1.11 is also the address of director lb1');
  });
});

it('lvsctl init writes the schema that its topology refers to', async () => {
  await lvsctl('init', 'new');
  const [, schema = ''] = /\$schema=(\S+)/.exec(readFileSync(join(FOLDER, 'new/topology.yaml'), 'utf8')) ?? [];
  expect(existsSync(join(FOLDER, 'new', schema))).toBe(true);
  expect(JSON.parse(readFileSync(join(FOLDER, 'new', schema), 'utf8'))).toHaveProperty('properties.include');
});

it('lvsctl apply refuses a file without end', async () => {
  const { exitCode, stderr } = await lvsctl('apply', '/dev/zero');
  expect([exitCode, stderr]).toEqual([5, expect.stringContaining('larger than 16 MiB')]);
});

describe('lvsctl export', () => {
  it('lists both ports of one realserver', async () => {
    expect((await lvsctl('export', 'ipvsadm', sample('two-ports'))).stdout).toMatch(/:8081 .*\n.*:8082 /);
  });

  const AWKWARD = GATE.replace(
    '{ http: /index.html, status: 200 }',
    () => `{ http: "/a b/ü?$x=!", body: "a \\"b\\" #!{ $_INSTANCE\\n" }, { script: [/bin/echo, "it's $a #b\\n"] }`,
  )
    .replace('vrid: 51', "vrid: 51\n    version: 2\n    authentication: { pass: 'a #!$b' }")
    .replace('vips: [10.77.1.100]', 'vips: { address: 10.77.1.100, label: "eth1:#!" }');

  it.each([
    [readFileSync(sample('block-body'), 'utf8'), 'regex "ready\\012"'],
    [AWKWARD, 'path "/a%20b/%C3%BC?$x=!"'],
  ])(
    'writes text so that keepalived accepts it (%#)',
    { tags: ['namespaces', 'ip', 'keepalived'] },
    async (text, line) => {
      const file = write('text.yaml', text);
      const { stdout } = await lvsctl('export', 'keepalived', file, '--director', 'lb1', '--secrets');
      expect(stdout).toContain(line);
      // This machine need not have the account that lvsctl creates for scripts.
      const conf = join(FOLDER, write('keepalived.conf', `${stdout.replaceAll('lvs-script', 'root')}\n`));
      const script = 'ip link add eth1 type veth peer name peer && exec keepalived -t -f "$0"';
      const result = await execa('unshare', ['-rn', 'sh', '-c', script, conf], {
        all: true,
        reject: false,
        timeout: 20_000,
      });
      expect([result.exitCode, result.all]).toEqual([0, '']);
    },
  );

  it('quotes interface names for keepalived and host names for Ansible', async () => {
    const file = write('names.yaml', GATE.replaceAll('eth1', '"a#b"').replace('web1', 'no'));
    const { stdout } = await lvsctl('export', 'keepalived', file, '--director', 'lb1');
    expect(stdout.match(/.a#b./g)).toEqual(['"a#b"', '"a#b"']);
    expect((await lvsctl('export', 'ansible', file)).stdout).toContain('"no":');
  });
});

describe('lvsctl import', () => {
  const CONF = `! läuft
vrrp_instance a {
  interface eth0
  virtual_router_id 5
  unicast_src_ip 10.0.0.1
  virtual_ipaddress {
    10.0.0.9
  }
  notify_master "/bin/echo ok"
}
`;

  it('reads UTF-16, and Latin-1 in a comment', async () => {
    const { stdout } = await lvsctl('import', write('lb1.conf', CONF));
    expect(stdout).toContain('vrid: 5');
    for (const bytes of [Buffer.from(`\uFEFF${CONF}`, 'utf16le'), Buffer.from(CONF, 'latin1')])
      expect((await lvsctl('import', write('lb1.conf', bytes))).stdout).toBe(stdout);
  });

  it.each([
    ['', 'found no usable vrrp_instance'],
    [CONF.replace('ok', 'ä'), 'line 9 is not UTF-8'],
  ])('refuses an empty file and a value in Latin-1 (%#)', async (text, message) => {
    const { exitCode, stderr } = await lvsctl('import', write('bad.conf', Buffer.from(text, 'latin1')));
    expect([exitCode, stderr]).toEqual([5, expect.stringContaining(message)]);
  });
});

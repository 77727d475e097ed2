/**
 * Lets real keepalived read many files on one machine, and compares its IPVS table and its dump of the configuration
 * with the imported topology. It also confirms the values that import-differences.test.ts expects.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { run } from '../../vm-lab/exec.ts';
import { generateConfig } from '../controller/convert/keepalived/generate-config.ts';
import { compareWithKeepalived, removeReportedStatements } from './keepalived-generated/compare.ts';
import { labForTests } from './lab-for-tests.ts';

const lab = labForTests({ machines: ['lb1'] });
const readHelper = (name) => readFileSync(join(import.meta.dirname, 'keepalived-generated', name), 'utf8');
const readSample = (name) =>
  readFileSync(join(import.meta.dirname, `../controller/convert/keepalived/samples/${name}.conf`), 'utf8');

async function askKeepalived(text) {
  return JSON.parse(await run(lab(), 'lb1', ['unshare', '-n', 'python3', '-c', readHelper('run-keepalived.py')], text));
}

it('60 generated files differ from keepalived only with a note', { timeout: 1_200_000 }, async () => {
  const compare = async (text) => compareWithKeepalived(text, await askKeepalived(text));
  const counts = { equal: 0, facts: 0, factsWithoutLosses: 0 };
  for (let seed = inject('seed'); seed < inject('seed') + 60; seed++) {
    const text = await generateConfig(seed);
    const whole = await compare(text);
    expect(whole.facts.length, `keepalived did not start with seed ${seed}`).toBeGreaterThan(10);
    expect.soft([...whole.questions, ...whole.unexplained, ...whole.unreported], `seed ${seed}:\n${text}`).toEqual([]);
    const rest = removeReportedStatements(text);
    const { questions, differences, facts } = rest === text ? whole : await compare(rest);
    expect.soft([...questions, ...differences], `seed ${seed} without its losses:\n${rest}`).toEqual([]);
    counts.equal += Number(whole.differences.length === 0);
    counts.facts += whole.facts.length;
    counts.factsWithoutLosses += facts.length;
  }
  console.log(counts);
  // Notes must not come to cover everything.
  expect(counts.factsWithoutLosses / counts.facts).toBeGreaterThan(0.75);
});

it.each([
  ['group-nat-port', ['server -t 10.77.1.100:8080 -r 10.77.2.21:80 -m -w 1']],
  ['dup-vs', [21, 22].map((host) => `server -t 10.77.1.100:80 -r 10.77.2.${host}:80 -m -w 1`)],
  ['two-src.lb1', ['source back 10.77.1.31 to 10.77.1.32']],
  ['master-bad-priority', ['priority front 100', 'preempt front after 0']],
  ['weight-semicolon', ['track front alive weight -40', 'server -t 10.77.1.100:80 -r 10.77.2.21:80 -m -w 5']],
  ['quorum-too-high', ['quorum 10.77.2.21,10.77.2.22 2 0']],
  ['sorry-is-rs', ['sorry 10.77.2.21']],
  ['track-254', ['track front alive weight -253']],
  ['loopback-service', ['server -t 127.0.0.1:80 -r 127.0.0.1:8080 -m -w 1']],
  ['sync-missing-inst', []],
])('keepalived and the import agree on %s', async (name, expected) => {
  const text = readSample(name);
  const { facts, differences, questions } = compareWithKeepalived(text, await askKeepalived(text));
  expect(facts).toEqual(expect.arrayContaining(expected));
  expect([...differences, ...questions]).toEqual([]);
});

it.each([
  ['sync-missing-inst', 'vrrp', /clearing lvs_syncd config/],
  ['url-without-path', 'checker', /url has no path - ignoring/],
  ['mail-off', 'checker', /< Real server >[^<]*Using smtp notification = no/],
  ['mail-off', 'vrrp', /Send emails for fault transitions = off/],
])('keepalived reports about %s in its %s log', async (name, log, message) => {
  expect((await askKeepalived(readSample(name)))[log]).toMatch(message);
});

describe('a running keepalived', () => {
  async function observe(scenario, ...texts) {
    const paths = texts.map((_text, index) => `/tmp/lb${index + 1}.conf`);
    for (const [index, text] of texts.entries()) await run(lab(), 'lb1', ['tee', paths[index]], text);
    const namespaces = ['unshare', '-nmpf', '--mount-proc'];
    return run(lab(), 'lb1', [...namespaces, 'sh', '-c', readHelper('behaviour.sh'), 'sh', scenario, ...paths]);
  }
  const readPair = (name) => ['lb1', 'lb2'].map((director) => readSample(`${name}.${director}`));

  it.each([
    ['notify-name-dot', 'vlan.20'],
    ['notify-name-pair.lb2', 'right'],
  ])('passes the name of its own block to the command of %s', async (sample, name) => {
    const output = await observe('notify', readSample(sample).replace('/bin/true', '/run/record'));
    expect(output.split(' ').slice(0, 2)).toEqual(['INSTANCE', name]);
  });

  it('adds up the weight changes of two scripts', async () => {
    // The exit code is the weight plus 2, so the changes from weight 10 are -2 and -3.
    const text = readSample('two-dynamic')
      .replace('/bin/true a', "/bin/sh -c 'exit 10'")
      .replace('/bin/true b', "/bin/sh -c 'exit 9'");
    expect(await observe('weight', text)).toContain('-r 10.77.2.21:80 -m -w 5');
  });

  it('fetches one url in each interval', async () => {
    const output = await observe('urls', readSample('several-urls').replace('delay_loop 4', 'delay_loop 1'));
    const [first, , , fourth] = output.split('\n').map((line) => line.split(' '));
    expect(fourth[0]).toBe(first[0]);
    expect(fourth[1] - first[1]).toBeGreaterThan(2.9);
  });

  it('preempts with a sync group only if every member does', async () => {
    const pair = readPair('sync-group-nopreempt');
    expect(await observe('preemption', ...pair)).toBe('lb2');
    expect(await observe('preemption', ...pair.map((text) => text.replace('nopreempt', '')))).toBe('lb1');
  });

  it('runs notify_master_rx_lower_pri on the director that stays MASTER after a split brain', async () => {
    const pair = readPair('notify-name-pair').map((text, index) =>
      text.replace(
        'notify /bin/true',
        `higher_prio_send_advert\nnotify_master_rx_lower_pri "/run/record lb${index + 1}"`,
      ),
    );
    expect(await observe('split-brain', ...pair)).toBe('lb1');
  });
});

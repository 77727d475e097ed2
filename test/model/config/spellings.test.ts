// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are secret references of topologies
/** Topologies as people type them: each spelling gives the same configuration as the documented one. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isScalar, isSeq, parse, parseDocument, visit } from 'yaml';
import type { Config } from '../../../src/model/config/config.ts';
import { buildTopologyJsonSchema } from '../../../src/model/config/explain-keys.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { formatProblem } from '../../../src/model/config/validation-problem.ts';
import { findSchemaErrors } from './json-schema-validator.ts';

const FULL = readFileSync(new URL('../../../inventory/topologies/full.yaml', import.meta.url), 'utf8');
const SCHEMA = buildTopologyJsonSchema();
const BASE = `cluster: shop
directors:
  lb1: { dip: { eth1: 10.0.0.1 } }
  lb2: { dip: { eth1: 10.0.0.2 } }
realservers:
  web1: { rip: 10.0.0.21, gateway: external }
vrrp:
  public: { vrid: 51, version: 2, vips: [10.0.0.100], prefer: [lb1, lb2], authentication: { pass: "0042" } }
services:
  http:
    listen: 10.0.0.100:80/tcp
    mode: dr
    scheduler: wrr
    checks: [{ http: /, body: "200" }] # the start page
`;

function load(text: string): Config {
  const result = loadTopology(text, 't');
  if ('problems' in result) throw new Error(result.problems.map(formatProblem).join('\n'));
  return result.config;
}

function listProblems(text: string): string[] {
  const result = loadTopology(text, 't');
  return ('problems' in result ? result.problems : result.warnings).map(formatProblem);
}

function edit(before: string, after: string): string {
  expect(BASE).toContain(before);
  return BASE.replace(before, () => after);
}

function expectSameTopology(typed: string, documented: string): void {
  expect(typed).not.toBe(documented);
  expect(load(typed)).toEqual(load(documented));
  expect(findSchemaErrors(parse(typed, { merge: true }), SCHEMA)).toEqual([]);
}

describe('the parser and the JSON Schema accept', () => {
  it.each([
    ['/tcp', '/TCP'],
    ['wrr', 'WRR'],
    ['"0042"', '0042'],
    ['"200"', '200'],
    ['10.0.0.1 ', '10.0.0.1/24 '],
    ['10.0.0.21', '10.0.0.21/32'],
    ['external', 'External'],
    ['cluster: shop', 'x-name: &name shop\nx-unused: [1, { a: b }]\ncluster: *name'],
  ])('%j written as %j', (documented, typed) => expectSameTopology(edit(documented, typed), BASE));

  it.each([
    ['dr', 'DR gate Route gatewaying direct'],
    ['nat', 'NAT Masq masquerade masquerading'],
    ['tun', 'TUN ipip Tunnel'],
  ])('the mode %s written as %s', (mode, words) => {
    const base = BASE.replace(', gateway: external', mode === 'nat' ? '$&' : '');
    for (const word of words.split(' '))
      expectSameTopology(base.replace('mode: dr', `mode: ${word}`), base.replace('mode: dr', `mode: ${mode}`));
  });

  it.each([
    ['yes', 'no'],
    ['On', 'OFF'],
    ['true', 'false'],
  ])('every boolean of full.yaml written as the text %s or %s', (yes, no) => {
    const document = parseDocument(FULL);
    visit(document, {
      Pair(_key, { value }) {
        if (isScalar(value) && typeof value.value === 'boolean') value.value = value.value ? yes : no;
      },
    });
    expectSameTopology(String(document), FULL);
  });

  it('every number of full.yaml in quotes', () => {
    const document = parseDocument(FULL);
    visit(document, {
      Scalar(_key, node) {
        if (typeof node.value === 'number') node.value = node.source;
      },
    });
    expectSameTopology(String(document), FULL);
  });

  it('every list of one item in full.yaml without brackets', () => {
    const document = parseDocument(FULL);
    const command = /^(?:run|script|up|down|master|backup|fault|stop|any|send|args)$/;
    visit(document, {
      Pair(_key, pair) {
        if (isSeq(pair.value) && pair.value.items.length === 1 && !command.test(String(pair.key)))
          pair.value = pair.value.items[0];
      },
    });
    expectSameTopology(String(document), FULL);
  });
});

describe('a spelling that could mean something else', () => {
  it.each([
    ['{ http: /, body: "200" }', '{ udp: 53 }', 'use the key `port`'],
    ['{ http: /, body: "200" }', '{ dns: true }', 'is not a string'],
    ['10.0.0.21', '10.0.0.0/24', 'is a network'],
    ['10.0.0.1 ', '10.0.0.1/33 ', 'invalid prefix length'],
    ['mode: dr', 'mode: gaet', "did you mean 'dr'"],
    ['mode: dr', 'mdoe: dr', "did you mean 'mode'"],
    ['mode: dr', 'mode: dr\n    x-note: a', "unknown key 'x-note'"],
    ['mode: dr', 'mode: dr\n    realservers: web2', "unknown realserver or group 'web2'"],
    ['mode: dr', 'mode: dr\n    persistence: "300"', 'has no unit'],
    ['vrid: 51', 'vrid: ""', 'is not valid here'],
    ['vrid: 51', 'vrid: 51, track: { processes: { name: a, args: -c b } }', 'each argument is an item'],
    ['cluster', '\u200bcluster', "unknown key '<U+200B>cluster'"],
    ['"200"', '“200”', 'typographic quotes'],
    ['http: /', 'http: /a#b', '%23'],
  ])('%j written as %j gives one message', (documented, typed, message) => {
    expect(listProblems(edit(documented, typed))).toEqual([expect.stringContaining(message)]);
  });
});

describe('text from a web page', () => {
  it.each([
    ['after a key', edit('mode: dr', 'mode:\u00a0dr')],
    ['after a value', edit('mode: dr', 'mode: dr\u00a0')],
    ['in the place of every space', BASE.replaceAll(' ', '\u00a0')],
  ])('may have a no-break space %s', (_place, text) => expect(load(text)).toEqual(load(BASE)));

  it('keeps a no-break space inside a value', () => {
    const text = edit('"200"', '"a\u00a0b"').replace('mode: dr', 'mode:\u00a0dr');
    expect(load(text).services[0]?.realservers[0]?.checks[0]).toMatchObject({ body: 'a\u00a0b' });
  });

  it('keeps the value of a valid topology that ends with a no-break space, and warns', () => {
    const text = edit('"200"', 'ok\u00a0');
    expect(load(text).services[0]?.realservers[0]?.checks[0]).toMatchObject({ body: 'ok\u00a0' });
    expect(listProblems(text)).toEqual([expect.stringMatching(/^t:14:33: warning: the no-break space U\+00A0/)]);
  });

  it.each([
    [`\`\`\`yaml\n${FULL}\`\`\`\n`, 1],
    [`Try this:\n\n~~~\n${BASE}~~~\n`, 3],
    [`${BASE}\`\`\`\n`, 15],
  ])('in a Markdown fence gives one error (%#)', (text, line) => {
    expect(listProblems(text)).toEqual([expect.stringContaining(`t:${line}:1: this line is a Markdown code fence`)]);
  });

  it('with an unclosed quote gives one error', () => {
    expect(listProblems(FULL.replace('cluster: ', 'cluster: "'))).toHaveLength(1);
  });
});

describe('no error prints a secret', () => {
  const values = ['S3CR${x}', '!S3CR', '!a!S3CR', '*S3CR', '|S3CR', '>S3CR', '@S3CR', '%S3CR', '"\\S3CR"', '"a"S3CR'];
  const others = ['a,S3CR', 'S3CR: a', '[S3CR]', '{S3CR}', ']S3CR', 'S3CR-is-too-long', '"\\US3CR0000"'];
  it.each([...values, ...others])('that is typed as %s', (value) => {
    const texts = [
      edit('"0042"', value),
      edit('{ pass: "0042" }', value.replace('S3CR: a', 'S3CR')),
      edit('authentication: { pass: "0042" }', `hmac: { key: ${value} }`),
      `${BASE}alerts:\n  smtp:\n    password: ${value}\n`,
      `${BASE}alerts:\n  webhook:\n    url: ${value}\n    headers: { a: ${value} }\n`,
    ];
    for (const text of texts) {
      expect(loadTopology(text, 't')).toHaveProperty('problems');
      expect(JSON.stringify(loadTopology(text, 't'))).not.toMatch(/S3CR/i);
    }
  });

  it.each([
    edit('pass: "0042"', 'pass:S3CR'),
    edit('pass: "0042"', 'password: S3CR'),
    edit('body: "200"', 'headers: { Authorization:S3CR }'),
    edit('body: "200"', 'headers: "Authorization: S3CR"'),
    edit('body: "200"', 'headers: { a: "S3CR\\n" }'),
    edit('http: /', 'http: "http://a:S3CR@b/"'),
  ])('in a mapping that has a mistake (%#)', (text) => {
    expect(listProblems(text)).not.toEqual([]);
    expect(listProblems(text).join()).not.toContain('S3CR');
  });
});

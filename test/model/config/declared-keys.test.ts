/** A key that is declared once must reach the configuration, the export, the import and the error messages. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { exportKeepalived } from '../../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { CHECKER_GRAMMAR, VRRP_GRAMMAR } from '../../../src/controller/convert/keepalived/import/grammar.ts';
import { toCanonicalJson } from '../../../src/model/config/canonical-json.ts';
import { mapKeyPaths } from '../../../src/model/config/explain-keys.ts';
import { listTranslations } from '../../../src/model/config/keywords/explain-findings.ts';
import { listRows } from '../../../src/model/config/keywords/keyword-row.ts';
import {
  CHECK_KEYWORDS,
  HAPROXY_WORDS,
  SHARED_CHECK_KEYWORDS,
  TOPOLOGY_KEYWORDS,
} from '../../../src/model/config/keywords/keyword-table.ts';
import { parseYamlDocument } from '../../../src/model/config/parser/yaml-document.ts';
import { resolveConfig } from '../../../src/model/config/resolve/resolve-config.ts';
import { topology } from '../../../src/model/config/schema/topology.ts';
import { importText } from '../../controller/convert/keepalived/import-sample.ts';

const PATHS = mapKeyPaths();
const FIELDS = [...PATHS].map(([field, [path]]) => [path, field]);
const ROWS = [TOPOLOGY_KEYWORDS, SHARED_CHECK_KEYWORDS, ...Object.values(CHECK_KEYWORDS)].flatMap(listRows);

function parseValue(parser, yaml) {
  const findings = [];
  const value = parser.parse(parseYamlDocument(yaml).root, findings);
  return findings.some(({ severity }) => severity === 'error') ? undefined : value;
}

/** Skips the rules that compare keys with each other, so that any one key can be set. */
function resolve(tree) {
  const rawTopology = parseValue(topology, JSON.stringify(tree));
  return rawTopology && resolveConfig({ rawTopology, base: '/', report: () => {} });
}

/** Lists the mappings of a topology that are at a key path. */
function findMappings(node, steps) {
  if (Array.isArray(node)) return node.flatMap((item) => findMappings(item, steps));
  if (typeof node !== 'object' || node === null) return [];
  if (steps.length === 0) return [node];
  return (steps[0] === '*' ? Object.values(node) : [node[steps[0]]]).flatMap((child) =>
    findMappings(child, steps.slice(1)),
  );
}

describe('a declared key', () => {
  it('has the default that a YAML parser reads', () => {
    for (const [path, field] of FIELDS)
      if (field.presence === 'optional' && field.fallback() !== undefined)
        expect(field.fallback(), path).toEqual(parseValue(field.parser, field.defaultText));
  });

  it('changes the configuration', () => {
    const full = parse(readFileSync(new URL('../../../inventory/topologies/full.yaml', import.meta.url), 'utf8'), {
      merge: true,
    });
    const before = toCanonicalJson(resolve(full));
    const changes = (mapping, key, value) => {
      const own = mapping[key];
      mapping[key] = value;
      const config = resolve(full);
      mapping[key] = own;
      return config !== undefined && toCanonicalJson(config) !== before;
    };
    // loadTopology applies the first four, `ping` has only one value, and full.yaml implies or lacks the rest.
    const exempt =
      /(^|\.)(extends|include|groups\.\*\.\w+|per_director|ping|full_command|require_reply|external|send\.hex)$/;
    // The plain keys are stored by one function, so only the others can be forgotten.
    const dropped = [...PATHS].filter(([field, paths]) => {
      const steps = paths.map((path) => path.split('.'));
      const mappings = steps.flatMap((own) => findMappings(full, own.slice(0, -1)));
      const key = steps[0].at(-1);
      const set = mappings.filter((mapping) => key in mapping);
      const values = [undefined, parse(field.example), ...(field.parser.choices ?? [7, '7s', '192.0.2.77', 'abcd'])];
      return (
        field.storage === undefined &&
        !exempt.test(paths[0]) &&
        ![...set, ...mappings].some((mapping) => values.some((value) => changes(mapping, key, value)))
      );
    });
    expect(dropped.map(([, [path]]) => path)).toEqual([]);
  });
});

describe('the table of keywords', () => {
  it('has a row for each key, also in a mapping whose parent has no section', () => {
    const covered = ROWS.filter(({ lack }) => lack !== undefined).flatMap(({ field }) => PATHS.get(field) ?? []);
    const known = new Set(ROWS.flatMap(({ field }) => PATHS.get(field) ?? []));
    const missing = FIELDS.map(([path]) => path).filter(
      (path) => !known.has(path) && !covered.some((parent) => path.startsWith(`${parent}.`)),
    );
    // The settings of hosts are not in keepalived.conf, and the other two are notations.
    expect(missing.filter((path) => !/\b(ssh|gateway|groups)\.|\.(per_director|hex)$/.test(path))).toEqual([]);
  });

  it('has only keywords that keepalived knows', () => {
    const listKeywords = (grammar) =>
      [...grammar].flatMap(([word, inner]) => [word, ...(inner instanceof Map ? listKeywords(inner) : [])]);
    const known = new Set([VRRP_GRAMMAR, CHECKER_GRAMMAR].flatMap(listKeywords));
    // The keys under these are options within one line.
    const statements = ROWS.filter(({ key }) => !/^(vrrp\.(vips|routes)|sync|ipvs\.timeouts)\./.test(key));
    expect(statements.flatMap(({ keywords }) => keywords).filter((word) => !known.has(word))).toEqual([]);
  });

  const BASE = `
cluster: c
directors: { lb1: { dip: { eth0: 192.0.2.11 } } }
realservers: { web1: { rip: 192.0.2.21, weight: 10 } }
scripts: { app: { run: [/usr/bin/true] } }
vrrp: { public: { vrid: 51, vips: [192.0.2.100], prefer: [lb1], track: { scripts: [app] }, notify: {}, garp: { lower_priority: {} } } }
alerts: {}
sync: {}
check_defaults: {}
services:
  dns:
    listen: 192.0.2.100:53/udp
    mode: dr
    on_fail: {}
    quorum: {}
    sorry: { address: 192.0.2.200 }
    realservers: [{ name: web1, upper_threshold: 9000 }]
    checks: [{ http: / }, { https: / }, { dns: example.com }, { script: [/usr/bin/true] }]
`;
  const KINDS = Object.keys(CHECK_KEYWORDS);
  const listChecks = (tree) => tree.services.dns.checks;

  /** Returns the configuration of a topology in which the row's key has a value that is not its default. */
  function withKey({ field, key, value, form }) {
    const tree = parse(BASE);
    const name = key.split('.').at(-1);
    const steps = PATHS.get(field).map((path) => path.split('.').slice(0, -1));
    const kinds = KINDS.filter((kind) => CHECK_KEYWORDS[kind].keys.some((row) => row.field === field));
    const mappings = steps.flatMap((own) => findMappings(tree, own));
    const [mapping] =
      kinds.length === 0 ? mappings : listChecks(tree).filter((check) => kinds.some((kind) => kind in check));
    mapping[name] = value ?? (form?.endsWith('seconds') ? '7s' : parse(field.example));
    return resolve(tree);
  }
  const exportText = (config) => exportKeepalived(config, 'shown').files[0].text;
  const unique = (rows) =>
    [...Map.groupBy(rows, ({ field }) => field).values()].map(([row]) => [PATHS.get(row.field)[0], row]);

  it.each(unique(ROWS.filter(({ form }) => form !== undefined)))('exports and imports %s', (_path, row) => {
    const text = exportText(withKey(row));
    const findLines = (conf) => conf.match(new RegExp(`^ *${row.keywords[0]}( .*)?$`, 'gm'));
    expect(findLines(text)).not.toEqual(findLines(exportText(resolve(parse(BASE)))));
    expect(findLines(exportText(resolve(parse(importText(text).topology.text))))).toEqual(findLines(text));
  });

  it.each(unique(ROWS.filter(({ lack }) => lack !== undefined)))('reports that keepalived lacks %s', (_path, row) => {
    const listReasons = (config) => exportKeepalived(config, 'shown').untold.map(({ why }) => why);
    expect(listReasons(resolve(parse(BASE)))).not.toContain(row.lack);
    expect(listReasons(withKey(row))).toContain(row.lack);
  });
});

describe('the words of other programs', () => {
  it('belong to keys that exist', () => {
    const paths = [...PATHS.values()].flat();
    expect(Object.keys(HAPROXY_WORDS).filter((path) => !paths.includes(path))).toEqual([]);
  });

  it('are explained with valid values', () => {
    const isValid = ({ steps, value }) =>
      [...PATHS].some(
        ([{ parser }, paths]) => paths.includes(steps.join('.')) && parseValue(parser, value) !== undefined,
      );
    expect(listTranslations().length).toBeGreaterThan(200);
    expect(listTranslations().filter((found) => !isValid(found))).toEqual([]);
  });
});

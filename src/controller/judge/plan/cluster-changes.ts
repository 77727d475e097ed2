/**
 * Describes the difference between two configurations in the terms of the topology, such as
 * `~ service http: web2 weight 3 -> 1`. The comparison is generic, so it covers every key. Does no I/O.
 */

import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config } from '../../../model/config/config.ts';
import { describeConfig } from '../../../model/config/describe/describe-config.ts';
import { describeListener } from '../../../model/config/describe/describe-service.ts';
import { isSettings, type Setting } from '../../../model/config/describe/setting.ts';
import { listFirst } from '../../../model/repeated-lines.ts';
import { serializeService } from '../../host/desired/agent-config.ts';
import { createRedactor } from '../../reach/records/find-secrets.ts';
import { applyRenames, findRenames } from './renames.ts';
import { diffSettings, formatSetting, type SettingDifference } from './setting-differences.ts';
import { listTrafficWarnings } from './traffic-warnings.ts';
import { listOwnerWarnings } from './unmanaged-warnings.ts';

export interface ClusterChange {
  /** `+` is an addition, `~` a change, `-` a removal, and `!` a warning about the effect on clients. */
  readonly sign: '+' | '~' | '-' | '!';
  /** The topology keys that lead to the changed value. */
  readonly path: readonly string[];
  readonly what: string;
}

/** The word for one entry of each topology section whose entries have names. */
const ENTRY_WORDS: ReadonlyMap<string, string> = new Map([
  ['directors', 'director'],
  ['realservers', 'realserver'],
  ['groups', 'group'],
  ['scripts', 'script'],
  ['vrrp', 'vrrp'],
  ['sync_groups', 'sync group'],
  ['services', 'service'],
  ['dns', 'dns'],
]);

/**
 * Lists the changes from one configuration to another, followed by warnings about their effect on clients.
 * @param running - null for a new cluster
 */
export function listClusterChanges(running: Config | null, wanted: Config): ClusterChange[] {
  const renames = running === null ? [] : findRenames(running, wanted);
  const before = running === null ? omitEntries(wanted) : applyRenames(running, renames);
  const differences = diffSettings(describeWithout(before, wanted), describeWithout(wanted, before));
  const changes: ClusterChange[] = [
    ...renames.map(({ section, from, to }) => ({
      sign: '~' as const,
      path: [section, to],
      what: `${ENTRY_WORDS.get(section)} ${from}: renamed to ${to}`,
    })),
    ...omitRepetitions(differences).map((difference) => describeDifference(difference, before, wanted)),
  ];
  if (changes.length === 0 && toCanonicalJson(before) !== toCanonicalJson(wanted))
    changes.push({ sign: '~', path: [], what: 'the order of entries, or a setting that is not in use' });
  const warnings = [...listTrafficWarnings(before, wanted), ...listOwnerWarnings(before, wanted)].map((warning) => ({
    sign: '!' as const,
    ...warning,
  }));
  const redact = createRedactor([before, wanted], MIN_REDACTED_LENGTH);
  return [...changes, ...warnings].map((change) => ({ ...change, what: redact(change.what) }));
}

/** A secret of at least this length is also hidden under other keys. A shorter one would match names. */
const MIN_REDACTED_LENGTH = 8;

/** Describes a configuration without the services that the other one has unchanged. */
function describeWithout(config: Config, other: Config): ReturnType<typeof describeConfig> {
  const unchanged = new Set(other.services.map(serializeService));
  return describeConfig({
    ...config,
    services: config.services.filter((own) => !unchanged.has(serializeService(own))),
  });
}

function omitEntries(config: Config): Config {
  return {
    ...config,
    directors: [],
    realservers: [],
    externalVips: undefined,
    bgp: config.bgp && { ...config.bgp, peers: [], announcements: [] },
    scripts: [],
    instances: [],
    syncGroups: [],
    services: [],
    dns: {},
  };
}

/** Omits the differences that another line already shows. */
function omitRepetitions(differences: readonly SettingDifference[]): SettingDifference[] {
  const hosts = new Set(differences.flatMap(({ path }) => (isEntry(path, 'realservers') ? [path[1]] : [])));
  const weights = new Set(
    differences.flatMap(({ path, before, after }) =>
      isInDestination(path) && path[4] === 'weight' ? [`${path[3]} ${before} ${after}`] : [],
    ),
  );
  return differences.filter(({ path, before, after }) => {
    // The line that adds or removes a realserver names its services.
    if (isInDestination(path) && path.length === 4) return !hosts.has(path[3]?.split('#')[0]);
    return !(path[0] === 'realservers' && path[2] === 'weight' && weights.has(`${path[1]} ${before} ${after}`));
  });
}

function isEntry(path: readonly string[], section: string): boolean {
  return path.length === 2 && path[0] === section;
}

function isInDestination(path: readonly string[]): boolean {
  return path[0] === 'services' && path[2] === 'realservers' && path.length > 3;
}

function describeDifference(difference: SettingDifference, old: Config, wanted: Config): ClusterChange {
  const { path, before, after } = difference;
  const [section = '', name = ''] = path;
  const word = ENTRY_WORDS.get(section);
  const whole = section === 'bgp' && path.length === 3 && (before === undefined || after === undefined);
  if (whole) return describeBgpEntry(difference);
  if (word === undefined) return { sign: '~', path, what: describeNewValue(section, path.slice(1), difference) };
  const subject = `${word} ${name}`;
  const changed: ClusterChange = { sign: '~', path, what: describeNewValue(subject, path.slice(2), difference) };
  const present = before ?? after;
  if (present === undefined || (before !== undefined && after !== undefined)) return changed;
  const [sign, config] = before === undefined ? (['+', wanted] as const) : (['-', old] as const);
  if (path.length === 2)
    return {
      sign,
      path,
      what: `${subject} (${summarizeEntry(section, name, config) ?? formatSetting(present, path)})`,
    };
  const member = describeServiceMember(path, present);
  return member === null ? changed : { sign, path, what: `${subject}: ${member}` };
}

function describeBgpEntry({ path, before, after }: SettingDifference): ClusterChange {
  const entry = before ?? after;
  const isPeer = path[1] === 'peers';
  const read = (key: string): string => formatSetting((isSettings(entry) && entry.get(key)) || '', [...path, key]);
  const what = isPeer
    ? `bgp router ${path[2]} (${read('address')}, AS ${read('asn')})`
    : `announcement ${path[2]} ${read('vips')}`;
  return { sign: before === undefined ? '+' : '-', path, what };
}

function describeNewValue(
  subject: string,
  keys: readonly string[],
  { path, before, after }: SettingDifference,
): string {
  const [from, to] = [before, after].map((value) => (value === undefined ? '(not set)' : formatSetting(value, path)));
  const label = path[0] === 'services' ? formatServiceKeys(keys) : keys.join('.');
  // If both values are hidden, their texts are equal, so the line says only that the value changes.
  const values = from === to ? 'changes' : `${from} -> ${to}`;
  return label === '' ? `${subject}: ${values}` : `${subject}: ${label} ${values}`;
}

/** Formats keys within a service, such as `web2 weight` or `check http interval`. */
function formatServiceKeys(keys: readonly string[]): string {
  const [first, name = '', ...rest] = keys;
  if (first === 'realservers' && name !== '') return `${name} ${formatServiceKeys(rest)}`.trimEnd();
  if (first === 'sorry' && name === 'checks') return `sorry ${formatServiceKeys(keys.slice(1))}`;
  if (first !== 'checks') return keys.join('.');
  // The argument of a check has the same key as its kind.
  const own = rest[0] === name.split('#')[0] ? rest.slice(1) : rest;
  return `check ${name} ${own.join('.')}`.trimEnd();
}

/** Describes a realserver or a check that a service gains or loses. Returns null for any other setting. */
function describeServiceMember(path: readonly string[], value: Setting): string | null {
  if (path[0] !== 'services' || !isSettings(value)) return null;
  if (isInDestination(path) && path.length === 4) {
    const port = value.has('port') ? `port ${value.get('port')}, ` : '';
    return `realserver ${value.get('name')} (${port}weight ${value.get('weight')})`;
  }
  if (path.at(-2) !== 'checks') return null;
  const [argument = true] = value.values();
  const detail = argument === true ? (value.get('port') ?? '') : formatSetting(argument, path);
  return `${formatServiceKeys(path.slice(2))} ${detail}`.trimEnd();
}

/** Returns the main facts about an entry that is added or removed, or null if its whole value is short enough. */
function summarizeEntry(section: string, name: string, config: Config): string | null {
  const isNamed = (item: { readonly name: string }): boolean => item.name === name;
  const director = section === 'directors' ? config.directors.find(isNamed) : undefined;
  if (director) return [...director.dips, ...director.vips].map(({ address }) => address).join(', ');
  const realserver = section === 'realservers' ? config.realservers.find(isNamed) : undefined;
  if (realserver) {
    const uses = config.services.flatMap((service) =>
      service.realservers.filter(isNamed).map(({ weight }) => `weight ${weight} in ${service.name}`),
    );
    return `${realserver.rips.join(', ')}; ${realserver.unmanaged ? 'unmanaged; ' : ''}${formatList(uses) || 'in no service'}`;
  }
  const instance = section === 'vrrp' ? config.instances.find(isNamed) : undefined;
  if (instance) {
    const vips = [...instance.vips, ...instance.extraVips].map(({ address }) => address);
    return `VRID ${instance.vrid}; ${formatList(vips) || 'no VIP'} on ${formatList(instance.speakers.map((item) => item.director))}`;
  }
  const service = section === 'services' ? config.services.find(isNamed) : undefined;
  if (service === undefined) return null;
  const realservers = formatList(service.realservers.map((item) => item.name)) || 'no realserver';
  const served =
    service.listen.length === 0 ? `mark ${service.mark}` : formatList(service.listen.map(describeListener));
  return `${served}; ${service.mode}, ${service.scheduler}; ${realservers}`;
}

const MAX_LISTED = 8;

function formatList(items: readonly string[]): string {
  return listFirst(items, MAX_LISTED);
}

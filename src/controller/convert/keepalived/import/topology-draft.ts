/** Assembles the sections of the imported topology from the configurations of all directors. */

import type { Address } from '../../../../model/address.ts';
import {
  areDraftsEqual,
  type Draft,
  type Entry,
  entry,
  map,
  type Origin,
  replaceEntries,
  toPlainValue,
  values,
} from '../../editable-yaml-tree.ts';
import { buildDirectorsSection, type DirectorAddress, type Login } from './directors-section.ts';
import type { ImportNotes } from './import-notes.ts';
import { listListenAddresses } from './listen-addresses.ts';
import { type ImportedDirector, mergeVirtualRouters, type RealserverNames } from './merge-directors.ts';
import { type DirectorEntries, mergeEntries } from './merge-entries.ts';
import { buildRealserversSection, inferOwnServiceAddress } from './realservers-section.ts';
import { mergeServices } from './services-section.ts';
import { VrrpSecrets } from './vrrp-secrets.ts';
import { buildSyncGroupsSection, buildVrrpSection } from './vrrp-section.ts';

/** The facts that keepalived.conf does not contain. */
export interface DraftOptions {
  /** Director addresses that the files do not contain. */
  readonly addresses: readonly DirectorAddress[];
  readonly names: RealserverNames;
  /** The cluster name, or null if the user has not given one. */
  readonly cluster: string | null;
  /** The SSH settings with which each director was reached, if it was. */
  readonly logins?: ReadonlyMap<string, Login>;
  /** Whether secrets are written as `${env:…}` references or as plain text. @default 'reference' */
  readonly secrets?: 'reference' | 'text';
}

const CLUSTER_COMMENT = 'You can choose another name. It appears in managed files and locks.';
const HOSTS_COMMENT =
  'DECIDE: check that SSH can reach all hosts by their names (~/.ssh/config, `ssh: { host, user }`, or -i INVENTORY).';
const REALSERVERS_COMMENT =
  'Names are generated unless you pass --name ADDRESS=NAME. Set `managed: false` where lvsctl must not log in.';

const NO_SYNC = entry(
  'sync',
  map(entry('enabled', false)),
  null,
  'DECIDE: keepalived does not sync connections here. Remove this key, so that connections survive a failover.',
);

export function buildDraft(directors: readonly ImportedDirector[], options: DraftOptions, notes: ImportNotes): Draft {
  const addresses = [...options.addresses, ...inferOwnServiceAddress(directors, options.addresses)];
  const { cluster, secrets = 'reference', logins = new Map() } = options;
  for (const { director, address } of addresses.slice(options.addresses.length))
    notes.add(
      'decide',
      { file: 'command line', line: 1 },
      address,
      `assumed to be on eth0 of ${director}; pass --dip ${director}:INTERFACE=${address}`,
    );
  const routers = mergeVirtualRouters(directors);
  const { names, section: realservers } = buildRealserversSection(
    directors,
    { addresses, names: options.names },
    notes,
  );
  const merged = mergeServices(directors, names, notes);
  const { defaults, services } = extractCheckDefaults(map(...merged));
  const scripts = mergeScripts(directors, notes);
  const sections = directors.map(({ name, keepalived }) => ({ director: name, entries: keepalived.sections }));
  const isSynced = sections.some(({ entries }) => entries.some(({ key }) => key === 'sync'));
  const { section: hosts, sources } = buildDirectorsSection(directors, routers, { addresses, logins }, notes);
  return map(
    entry('cluster', cluster ?? 'imported', null, cluster === null ? CLUSTER_COMMENT : null),
    entry('directors', hosts, null, HOSTS_COMMENT),
    names.size === 0 ? null : entry('realservers', realservers, null, REALSERVERS_COMMENT),
    scripts.length === 0 ? null : entry('scripts', map(...scripts)),
    routers.length === 0
      ? null
      : entry('vrrp', buildVrrpSection({ routers, sources, secrets: new VrrpSecrets(secrets, notes) }, notes)),
    ...buildSyncGroupsSection(directors, routers, notes),
    buildExternalVipsEntry(directors, notes),
    ...mergeEntries(shareAlerts(sections, notes), { section: null, name: 'global_defs' }, notes).map((section) =>
      directors.length === 1 ? allowUnmanagedSync(section) : section,
    ),
    directors.length > 1 && merged.length > 0 && !isSynced ? NO_SYNC : null,
    defaults,
    merged.length === 0 ? null : entry('services', services),
  );
}

/** A single director can sync connections only with a host that was not imported. */
function allowUnmanagedSync(section: Entry): Entry {
  if (section.key !== 'sync' || section.draft.kind !== 'map') return section;
  return { ...section, draft: map(...section.draft.entries, entry('unmanaged_peers', true)) };
}

/** Gives every director the mail settings, if only some of them send mail. */
function shareAlerts(sides: readonly DirectorEntries[], notes: ImportNotes): DirectorEntries[] {
  const isAlerts = ({ key }: Entry): boolean => key === 'alerts';
  const alerts = sides.flatMap(({ entries }) => entries).find(isAlerts);
  return sides.map((side) => {
    const own = side.entries.find(isAlerts);
    if (alerts?.at == null || (own !== undefined && areDraftsEqual(own.draft, alerts.draft))) return side;
    notes.add('decide', alerts.at, 'mail settings', `these settings now also apply to ${side.director}`);
    return { ...side, entries: [...side.entries.filter((found) => found !== own), alerts] };
  });
}

/** Merges the scripts that have the same name. A director runs only the scripts that it tracks. */
function mergeScripts(directors: readonly ImportedDirector[], notes: ImportNotes): Entry[] {
  const all = directors.flatMap(({ name, keepalived }) =>
    keepalived.scripts.map((script) => ({ director: name, script })),
  );
  return [...Map.groupBy(all, ({ script }) => script.key)].map(([name, copies]) => {
    const sides = copies.map(({ director, script: { draft } }) => ({
      director,
      entries: draft.kind === 'map' ? draft.entries : [],
    }));
    return entry(
      name,
      map(...mergeEntries(sides, { section: 'scripts', name: `vrrp_script ${name}` }, notes)),
      copies[0]?.script.at,
    );
  });
}

const EXTERNAL_VIPS_COMMENT =
  'DECIDE: no VRRP instance holds these addresses. Check what adds them to a director, or move them to `vips`.';

/** Lists the addresses of services that keepalived does not add to the director. */
function buildExternalVipsEntry(directors: readonly ImportedDirector[], notes: ImportNotes): Entry | null {
  const held = new Set(directors.flatMap(({ keepalived }) => keepalived.instances.flatMap(({ vips }) => vips)));
  const external = new Map<Address, Origin>();
  for (const { listen, at } of directors.flatMap(({ keepalived }) => keepalived.services))
    for (const address of listListenAddresses(listen))
      if (!held.has(address) && !external.has(address)) external.set(address, at);
  for (const [address, at] of external)
    notes.add('decide', at, address, 'no vrrp_instance has this address, so something else must add it to a director');
  const [at] = external.values();
  return at === undefined ? null : entry('external_vips', values([...external.keys()], at), at, EXTERNAL_VIPS_COMMENT);
}

const TIMING_KEYS = ['interval', 'timeout', 'retries', 'retry_delay', 'rise', 'flap_damping'];

const COMMENT = "The timing that keepalived uses. lvsctl's own defaults differ.";

/** Returns the `check_defaults` section, or null if there are no checks, and the services without those values. */
function extractCheckDefaults(services: Draft): { readonly defaults: Entry | null; readonly services: Draft } {
  const settings = listCheckSettings(services);
  const common = TIMING_KEYS.flatMap((key) => findMostCommon(settings.filter((setting) => setting.key === key)) ?? []);
  if (common.length === 0) return { defaults: null, services };
  const isDefault = (setting: Entry): boolean =>
    common.some(({ key, draft }) => key === setting.key && areDraftsEqual(draft, setting.draft));
  const redundant = new Set(settings.filter(isDefault));
  return {
    defaults: entry('check_defaults', map(...common), null, COMMENT),
    services: replaceEntries(services, (found) => (redundant.has(found) ? null : found)),
  };
}

function listCheckSettings(node: Draft): Entry[] {
  if (node.kind === 'value') return [];
  if (node.kind === 'list') return node.items.flatMap(({ draft }) => listCheckSettings(draft));
  return node.entries.flatMap(({ key, draft }) =>
    key === 'checks' && draft.kind === 'list'
      ? draft.items.flatMap((check) => (check.draft.kind === 'map' ? check.draft.entries : []))
      : listCheckSettings(draft),
  );
}

function findMostCommon(settings: readonly Entry[]): Entry | undefined {
  const groups = [...Map.groupBy(settings, ({ draft }) => toPlainValue(draft)).values()];
  return groups.toSorted((a, b) => b.length - a.length)[0]?.[0];
}

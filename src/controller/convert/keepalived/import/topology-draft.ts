/** Assembles the sections of the imported topology from the configurations of all directors. */
import type { Address } from '../../../../model/address.ts';
import { areDraftsEqual, type Draft, type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { extractCheckDefaults } from './check-defaults.ts';
import { buildDirectorsSection, type DirectorAddress, type Login } from './directors-section.ts';
import type { ImportNotes } from './import-notes.ts';
import {
  assignRealserverNames,
  type ImportedDirector,
  mergeEntries,
  mergeServices,
  mergeVirtualRouters,
  type RealserverNames,
} from './merge-directors.ts';
import { guessNatGateways } from './nat-gateways.ts';
import { buildSyncGroupsSection, buildVrrpSection } from './vrrp-section.ts';

/** The facts that keepalived.conf does not contain. */
export interface DraftOptions {
  /** Director addresses that the files do not contain. */
  readonly addresses: readonly DirectorAddress[];
  /** Realserver names chosen by the user. */
  readonly names: RealserverNames;
  /** The cluster name, or null if the user has not given one. */
  readonly cluster: string | null;
  /** The SSH settings with which each director was reached, if it was. */
  readonly logins?: ReadonlyMap<string, Login>;
  /** Whether secrets are written as `${env:…}` references or as plain text. @default 'reference' */
  readonly secrets?: 'reference' | 'text';
}

const CLUSTER_COMMENT = 'DECIDE: choose a name for the cluster. It appears in managed files and locks.';
const HOSTS_COMMENT =
  'DECIDE: check that SSH can reach the hosts by these names (~/.ssh/config, `ssh: { host, user }`, or -i INVENTORY).';
const REALSERVERS_COMMENT = `${HOSTS_COMMENT}\nNames are generated unless you pass --name ADDRESS=NAME.`;

const NO_SYNC = entry(
  'sync',
  map(entry('enabled', false)),
  null,
  'DECIDE: keepalived does not sync connections here. Remove this key, so that connections survive a failover.',
);

export function buildDraft(directors: readonly ImportedDirector[], options: DraftOptions, notes: ImportNotes): Draft {
  const { addresses, cluster, secrets = 'reference', logins = new Map() } = options;
  const routers = mergeVirtualRouters(directors);
  const known = new Map([...findDirectorNames(directors, addresses), ...options.names]);
  const names = assignRealserverNames(directors, known);
  const realservers = buildRealserversSection(names, known, guessNatGateways(directors, routers));
  const merged = mergeServices(directors, names, notes);
  const { defaults, services } = extractCheckDefaults(map(...merged));
  const scripts = directors.flatMap(({ keepalived }) => keepalived.scripts);
  const sections = directors.map(({ keepalived }) => keepalived.sections);
  return map(
    entry('cluster', cluster ?? 'imported', null, cluster === null ? CLUSTER_COMMENT : null),
    entry('directors', buildDirectorsSection(directors, routers, { addresses, logins }, notes), null, HOSTS_COMMENT),
    names.size === 0 ? null : entry('realservers', realservers, null, REALSERVERS_COMMENT),
    scripts.length === 0 ? null : entry('scripts', map(...mergeScripts(scripts, notes))),
    routers.length === 0 ? null : entry('vrrp', buildVrrpSection(routers, secrets, notes)),
    ...buildSyncGroupsSection(directors, routers, notes),
    ...mergeEntries(sections, 'global_defs', notes),
    directors.length > 1 && merged.length > 0 && !sections.flat().some(({ key }) => key === 'sync') ? NO_SYNC : null,
    defaults,
    merged.length === 0 ? null : entry('services', services),
  );
}

/** Maps the known addresses of the directors to their names. A realserver at such an address is that director. */
function findDirectorNames(directors: readonly ImportedDirector[], given: readonly DirectorAddress[]): RealserverNames {
  const sources = directors.flatMap(({ name, keepalived }) =>
    keepalived.instances.flatMap(({ source }) => (source === null ? [] : [[source, name] as const])),
  );
  return new Map([...sources, ...given.map(({ address, director }) => [address, director] as const)]);
}

function buildRealserversSection(
  names: RealserverNames,
  given: RealserverNames,
  gateways: ReadonlyMap<Address, Address>,
): Draft {
  return map(
    ...[...names].map(([address, name]) => {
      const gateway = gateways.get(address);
      const decide = [
        ...(given.has(address) ? [] : [`DECIDE: choose a name for ${address}.`]),
        ...(gateway === undefined ? [] : [`DECIDE: check that ${gateway} is the gateway of ${name}.`]),
      ];
      const parts = map(entry('rip', address), gateway === undefined ? null : entry('gateway', gateway));
      return entry(name, parts, null, decide.length === 0 ? null : decide.join('\n'));
    }),
  );
}

/** Keeps the first script with each name, and reports the later ones that differ from it. */
function mergeScripts(entries: readonly Entry[], notes: ImportNotes): Entry[] {
  const found = new Map<string, Entry>();
  for (const part of entries) {
    const first = found.get(part.key);
    if (first === undefined) found.set(part.key, part);
    else if (!areDraftsEqual(first.draft, part.draft) && part.at !== null)
      notes.add('lost', part.at, `scripts.${part.key}`, 'differs between the files; the first file is used');
  }
  return [...found.values()];
}

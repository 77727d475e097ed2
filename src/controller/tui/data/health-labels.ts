/** Derives the health labels of realservers and services from the health checks of one director. Does no I/O. */

import type {
  AgentState,
  CheckState,
  OverrideState,
  PolicyState,
  ServiceState,
} from '../../../model/status/agent-state.ts';
import { findActiveDrain } from '../../../model/status/drain.ts';
import {
  findStandbys,
  findWriter,
  isListed,
  isSuspect,
  lacksRole,
  type WriterReport,
} from '../../../model/status/roles-and-standbys.ts';
import { findSelfDrain } from '../../../model/status/self-drains.ts';
import { findShareGroup } from '../../../model/status/share-notes.ts';
import type { Symbols, Tone } from '../layout/theme.ts';

const KEY_SEPARATOR = '\u0000';
const checkIndexes = new WeakMap<readonly CheckState[], ReadonlyMap<string, readonly CheckState[]>>();

/**
 * Returns the health checks of a realserver in a service. For fast lookups, an index is built once for each list of
 * checks.
 * @param port - selects one destination of a realserver that has several
 */
export function findChecks(
  { checks }: AgentState,
  service: string | null,
  realserver: string | null,
  port?: number,
): readonly CheckState[] {
  const index = checkIndexes.getOrInsertComputed(checks, () =>
    Map.groupBy(checks, (item) => `${item.service}${KEY_SEPARATOR}${item.realserver}`),
  );
  const found = index.get(`${service}${KEY_SEPARATOR}${realserver}`) ?? [];
  return port === undefined || found[0]?.port === undefined ? found : found.filter((check) => check.port === port);
}

export interface HealthLabel {
  readonly word: string;
  readonly tone: Tone;
  /** Set for a healthy realserver that gets no traffic: a replica, a standby, or one that awaits the fail-back. */
  readonly waits?: true;
}

/**
 * Returns a realserver's health as a symbol and a word. A drained realserver is shown as drained even if its checks
 * pass.
 */
export function getRealserverHealth(
  state: AgentState | null,
  {
    service,
    realserver,
    port,
  }: { readonly service: string | null; readonly realserver: string | null; readonly port?: number },
  symbols: Symbols,
): HealthLabel {
  if (state === null || realserver === null) return { word: '', tone: 'plain' };
  const checks = findChecks(state, service, realserver, port);
  const absence = describeAbsence(state, service, realserver, checks, symbols);
  if (absence !== undefined) return absence;
  if (findShareGroup(state, service, realserver)?.percent === 0)
    return { word: `${symbols.backup} share 0%`, tone: 'plain', waits: true };
  if (isSuspect(state, service, realserver, port)) return { word: `${symbols.unknown} suspect`, tone: 'attention' };
  if (lacksRole(checks)) return { word: `${symbols.backup} no role`, tone: 'plain', waits: true };
  const turn =
    describeWriter(findWriter(state, service), realserver, port, symbols) ??
    describeTurn(findStandbys(state, service), realserver, port, symbols);
  if (turn !== undefined) return turn;
  if (checks.length === 0) return { word: '', tone: 'dim' };
  if (checks.some(({ verdict }) => verdict === 'unknown'))
    return { word: `${symbols.unknown} unknown`, tone: 'attention' };
  return { word: `${symbols.master} up`, tone: 'good' };
}

/** Labels a realserver that is down or drained. */
function describeAbsence(
  state: AgentState,
  service: string | null,
  realserver: string,
  checks: readonly CheckState[],
  symbols: Symbols,
): HealthLabel | undefined {
  const isDrained = findDrain(state, service, realserver) !== undefined;
  if (checks.some(({ verdict }) => verdict === 'down'))
    return { word: `${symbols.fault} down${isDrained ? ', drained' : ''}`, tone: 'bad' };
  if (isDrained) return { word: 'drained', tone: 'attention' };
  const own = findSelfDrain(state, realserver, service);
  return own && { word: own.isNeeded ? 'leaving' : 'self-drained', tone: 'attention' };
}

function describeWriter(
  writer: WriterReport | undefined,
  realserver: string,
  port: number | undefined,
  symbols: Symbols,
): HealthLabel | undefined {
  if (isListed(writer?.claimants, realserver, port)) return { word: `${symbols.fault} 2nd writer`, tone: 'bad' };
  if (isListed(writer?.waiting, realserver, port))
    return { word: `${symbols.backup} waits`, tone: 'plain', waits: true };
  const isWriter = writer?.realserver != null && isListed([writer.realserver], realserver, port);
  return isWriter ? { word: `${symbols.master} writer`, tone: 'good' } : undefined;
}

/** Labels a realserver that waits for its turn, or a standby that serves. */
function describeTurn(
  standbys: PolicyState['standbys'],
  realserver: string,
  port: number | undefined,
  symbols: Symbols,
): HealthLabel | undefined {
  if (standbys === undefined) return undefined;
  const standbysServe = standbys.since !== null;
  if (isListed(standbys.waiting, realserver, port))
    return { word: `${symbols.backup} ${standbysServe ? 'waits' : 'standby'}`, tone: 'plain', waits: true };
  const serves = standbysServe && isListed(standbys.realservers, realserver, port);
  return serves ? { word: `${symbols.master} serves`, tone: 'good' } : undefined;
}

/**
 * Returns the health of a service as a label like `2 of 3 up`. Only realservers that have a health check or are drained
 * are counted.
 */
export function getServiceHealth(
  state: AgentState | null,
  { name, destinations }: ServiceState,
  symbols: Symbols,
): HealthLabel {
  const all = destinations
    .map((destination) =>
      getRealserverHealth(state, { service: name, realserver: destination.name, port: destination.port }, symbols),
    )
    .filter(({ word }) => word !== '');
  if (all.length === 0) return { word: '', tone: 'plain' };
  const up = all.filter(({ tone }) => tone === 'good').length;
  const waiting = all.filter(({ waits }) => waits).length;
  const word = waiting === 0 ? `${up} of ${all.length} up` : `${up} of ${all.length} serve`;
  return { word, tone: up === 0 ? 'bad' : up + waiting === all.length ? 'dim' : 'attention' };
}

/** Adds question marks to a label, as in `? up?`, to show that the director's data is stale. */
export function markStale(health: HealthLabel, symbols: Symbols): HealthLabel {
  if (health.word === '') return health;
  const words = health.word
    .split(' ')
    .filter((word) => ![symbols.master, symbols.backup, symbols.fault, symbols.unknown].includes(word));
  return { word: `${symbols.unknown} ${words.join(' ')}?`, tone: 'attention' };
}

export function findDrain(
  state: AgentState,
  service: string | null,
  realserver: string | null,
): OverrideState | undefined {
  if (state.overrides.length === 0 || service === null || realserver === null) return undefined;
  return findActiveDrain(state, realserver, service);
}

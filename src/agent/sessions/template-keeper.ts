/**
 * Keeps each persistent client on the realserver that another director has chosen for it. The templates that this
 * director hears are compared with its own table. One that differs is made to expire, and the heard one is loaded.
 */

import type { Config } from '../../model/config/config.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { getConnectionKey, isTemplate } from '../../model/ipvs-connection.ts';
import type { DestinationEntry, ServiceEntry } from '../../model/table/ipvs.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { SyncEndpoint } from '../kernel/local-sync-daemon.ts';
import type { SyncNetwork } from '../kernel/sync-listener.ts';
import { type ConnectionTableAccess, loadEntries } from '../resync/copy-table.ts';
import { getOwners } from '../resync/entry-owners.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { findSyncEndpoint } from '../table/sync-daemons.ts';
import { encodeSyncMessages, type SyncEntry } from '../wire/ipvs-sync.ts';
import { listEntries } from './list-entries.ts';
import { Risk } from './risk.ts';
import {
  type Conflict,
  findServiceRole,
  getHolderKey,
  isSameDestination,
  listReleaseEntries,
  mustGiveWay,
  type ServingTimes,
  toExpiryEntry,
  updateServingTimes,
} from './template-conflicts.ts';
import type { VipRoles } from './vip-roles.ts';

/** The shortest timeout is one second, and kernel timers can be late. */
const EXPIRY_WAIT_MS = 1_200;
/** The pause after a comparison, and how many times its listing it lasts while clients are moving, and otherwise. */
const PAUSE = { minMs: 1_000, urgent: 1, usual: 10 } as const;
/** Limits the memory. The oldest template is forgotten, and is heard again at its client's next packet. */
const MAX_HEARD = 100_000;
/** A listing can skip lines, so each template is looked for twice. */
const LOOKS = 2;
/** An expiry fails if a message restarts the template's timer, or if the listing has skipped a holder. */
const MAX_ATTEMPTS = 5;

interface Heard {
  readonly template: SyncEntry;
  readonly service: ServiceConfig;
  looks: number;
  attempts: number;
}

export interface TemplateKeeperOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly view: AgentView;
  readonly connectionTable: ConnectionTableAccess;
  readonly syncNetwork: SyncNetwork;
}

export class TemplateKeeper {
  readonly risk: Risk;
  readonly #options: TemplateKeeperOptions;
  readonly #heard = new Map<string, Heard>();
  #roles: VipRoles | undefined;
  #times: ServingTimes = new Map();
  #table: readonly ServiceEntry[] = [];
  #running: Promise<unknown> | undefined;
  #last = { endMs: -Infinity, listMs: 0, hasFound: false };

  constructor(options: TemplateKeeperOptions) {
    this.#options = options;
    this.risk = new Risk(
      options.journal,
      (cause) => `a persistent client can change its realserver in a failover: ${cause}`,
    );
  }

  hear(templates: readonly SyncEntry[]): void {
    const [config, roles] = [this.#options.view.stored?.config, this.#roles];
    if (config === undefined || roles === undefined) return;
    for (const template of templates) {
      // The kernel disables a template by setting its ports to 65535.
      const service = template.virtualPort === 0xffff ? undefined : getOwners(config).findService(template);
      if (!service?.persistence || findServiceRole(service, template, roles) === 'own') continue;
      const key = getConnectionKey(template);
      const before = this.#heard.get(key);
      const attempts = before && isSameDestination(before.template, template) ? before.attempts : 0;
      this.#heard.delete(key);
      this.#heard.set(key, { template, service, looks: LOOKS, attempts });
    }
    for (const key of this.#heard.keys().take(Math.max(0, this.#heard.size - MAX_HEARD))) this.#heard.delete(key);
  }

  /** Call this about once a second. */
  update(roles: VipRoles | undefined, hasTakenOver: boolean): void {
    const { view, clock } = this.#options;
    const { entries } = view.table;
    if (entries !== this.#table) this.#times = updateServingTimes(this.#times, entries, clock.now());
    [this.#roles, this.#table] = [roles, entries];
    if (hasTakenOver) this.#last.endMs = -Infinity;
    if (this.#heard.size === 0 && this.#running === undefined) this.risk.clear();
    else if (this.#isDue()) void this.#compare();
  }

  #isDue(): boolean {
    const { clock, view } = this.#options;
    const { endMs, listMs, hasFound } = this.#last;
    const pausedMs = clock.now() - endMs;
    if (pausedMs < Math.max(PAUSE.minMs, PAUSE.urgent * listMs)) return false;
    const isLeft = ({ destination, persistent }: DestinationEntry): boolean =>
      destination.weight === 0 && persistent > 0;
    return (
      hasFound || pausedMs >= PAUSE.usual * listMs || view.table.entries.some((own) => own.destinations.some(isLeft))
    );
  }

  /** Resolves when the templates that have been heard so far are compared and replaced. */
  async settle(): Promise<void> {
    await this.#running;
    for (let look = 0; look < LOOKS && this.#heard.size > 0; look++) await this.#compare();
  }

  #compare(): Promise<unknown> {
    this.#running ??= this.risk.watch(this.#run()).finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  async #run(): Promise<void> {
    const { view, clock, journal } = this.#options;
    const { stored } = view;
    const endpoint = stored && findSyncEndpoint(stored.config, stored.self);
    const [startMs, sought] = [clock.now(), new Map(this.#heard)];
    this.#last = { ...this.#last, endMs: startMs };
    for (const [key, heard] of sought) if (--heard.looks === 0 || !endpoint) this.#heard.delete(key);
    if (!endpoint) return;
    const conflicts = await this.#findConflicts(stored.config, sought);
    const stale = conflicts.filter((own) =>
      mustGiveWay(own, findServiceRole(own.service, own.heard, this.#roles ?? new Map()), this.#times),
    );
    this.#last = { endMs: clock.now(), listMs: clock.now() - startMs, hasFound: stale.length > 0 };
    if (stale.length === 0) return;
    const attempts = stale.map(({ own }) => this.#countAttempt(getConnectionKey(own), sought));
    const fresh = attempts.filter((count) => count === 1).length;
    await this.#replace(stale, endpoint);
    if (fresh > 0)
      journal.log('info', 'ipvs.templates_replaced', `persistent clients that another director has moved: ${fresh}`);
    if (attempts.some((count) => count >= MAX_ATTEMPTS))
      throw new Error('its template here is refreshed before it can expire; use a longer `persistence`');
  }

  /** Keeps the template for the next comparison, which reads it back. Returns the number of attempts so far. */
  #countAttempt(key: string, sought: ReadonlyMap<string, Heard>): number {
    const heard = this.#heard.get(key) ?? sought.get(key);
    if (heard === undefined) return 0;
    const attempts = heard.attempts + 1;
    if (attempts <= MAX_ATTEMPTS) this.#heard.set(key, { ...heard, attempts, looks: LOOKS });
    return attempts;
  }

  async #findConflicts(config: Config, sought: ReadonlyMap<string, Heard>): Promise<Conflict[]> {
    const { listPages } = this.#options.connectionTable;
    // A template that has been heard during the listing is newer.
    const find = (key: string): Heard | undefined => sought.get(key) && (this.#heard.get(key) ?? sought.get(key));
    let hasLocal = false;
    const differing = await listEntries(listPages, (line) => {
      hasLocal ||= !line.isSynced && !isTemplate(line);
      const heard = isTemplate(line) ? find(getConnectionKey(line)) : undefined;
      return heard !== undefined && !isSameDestination(line, heard.template);
    });
    const found = differing.flatMap((own) => {
      const { service, template } = find(getConnectionKey(own)) ?? {};
      return service && template ? [{ service, own, heard: template }] : [];
    });
    if (found.length === 0 || !hasLocal) return found.map((own) => ({ ...own, holders: [] }));
    const destinations = new Set(differing.map(({ destination }) => destination));
    const local = await listEntries(
      listPages,
      (line) => !line.isSynced && !isTemplate(line) && destinations.has(line.destination),
    );
    const holders = Map.groupBy(local, (line) => {
      const service = getOwners(config).findService(line);
      return service && getHolderKey(service, line);
    });
    return found.map((own) => ({ ...own, holders: holders.get(getHolderKey(own.service, own.own)) ?? [] }));
  }

  async #replace(stale: readonly Conflict[], endpoint: SyncEndpoint): Promise<void> {
    const { clock, connectionTable, syncNetwork } = this.#options;
    const findLatest = ({ heard }: Conflict): SyncEntry => this.#heard.get(getConnectionKey(heard))?.template ?? heard;
    const toTemplate = (conflict: Conflict): SyncEntry => ({
      ...findLatest(conflict),
      timeoutSeconds: Math.ceil((conflict.service.persistence?.timeoutMs ?? 0) / 1000),
    });
    const loader = await connectionTable.openLoader(endpoint, () => {});
    try {
      await loadEntries(loader, endpoint, stale.flatMap(listReleaseEntries));
      for (let [round, pending] = [0, stale]; round < MAX_ATTEMPTS && pending.length > 0; round++) {
        const before = pending.map(findLatest);
        await loadEntries(loader, endpoint, pending.map(toExpiryEntry));
        await pause(clock, EXPIRY_WAIT_MS);
        await loadEntries(loader, endpoint, pending.map(toTemplate));
        // A message that has arrived meanwhile may have restarted the timer.
        pending = pending.filter((conflict, index) => findLatest(conflict) !== before[index]);
      }
      // The kernel may have synced an old template meanwhile, and has then shortened the timeout on the other directors.
      await syncNetwork.send(encodeSyncMessages(endpoint.id, stale.map(toTemplate)), endpoint);
    } finally {
      loader.close();
    }
  }
}

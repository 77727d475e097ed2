/** Restores the source NAT connections that a new MASTER inherits, and resets those that cannot continue. */
import type { Address } from '../../model/address.ts';
import { SYNC_FLUSH_MS } from '../../model/config/connection-sync.ts';
import { type ConnectionLine, isTemplate, toKernelAddress } from '../../model/ipvs-connection.ts';
import { createSemaphore } from '../../model/semaphore.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import type { Conntrack } from '../kernel/conntrack.ts';
import type { ClosedConnections } from '../kernel/expire-closed-connections.ts';
import type { Firewall, InputRule } from '../kernel/firewall.ts';
import { ListedRules } from '../kernel/listed-rules.ts';
import type { ConnectionTableAccess } from '../resync/copy-table.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { listEntries } from './list-entries.ts';
import { Risk } from './risk.ts';
import { type Inherited, listHoldRules, planTakeover } from './source-nat-plan.ts';
import { getSourceNatSetup } from './source-nat-setup.ts';
import type { VipRoles } from './vip-roles.ts';

/** How often a failed takeover is repeated, and the installed rules are checked. */
const RETRY_MS = 10_000;
/** The old MASTER may have lost power a moment ago. */
const LAST_COPY_MS = 1_000;
const RESYNC_POLL_MS = 500;

type TakeoverState = NonNullable<AgentState['sourceNatTakeover']>;

export interface SourceNatTakeoverOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly view: AgentView;
  readonly conntrack: Conntrack;
  readonly connectionTable: ConnectionTableAccess;
  readonly closed: ClosedConnections;
  readonly firewall: Pick<Firewall, 'heldReplies'>;
  /** Copies the old MASTER's exceptions for these VIPs. */
  readonly copyMappings: (stored: StoredConfig, vips: readonly Address[]) => Promise<unknown>;
}

export class SourceNatTakeover {
  readonly risks: Readonly<Record<'takeover' | 'rules', Risk>>;
  /** undefined before the first takeover. */
  state: TakeoverState | undefined;
  readonly #options: SourceNatTakeoverOptions;
  readonly #rules: ListedRules<InputRule>;
  readonly #mutex = createSemaphore(1);
  /** The VIPs that this director holds, and those of them whose connections it has not restored yet. */
  #held = new Set<Address>();
  #pending = new Set<Address>();
  #retryAtMs = 0;
  #written: { readonly stored: StoredConfig; readonly vips: string; readonly dueMs: number } | undefined;

  constructor(options: SourceNatTakeoverOptions) {
    this.#options = options;
    this.#rules = new ListedRules(options.firewall.heldReplies);
    const toRisk = (text: string): Risk => new Risk(options.journal, (cause) => `${text}: ${cause}`);
    this.risks = {
      takeover: toRisk('cannot restore the source NAT connections of the old MASTER, so idle ones hang'),
      rules: toRisk('a failover would reset the source NAT connections whose realserver sends first'),
    };
  }

  /** Call this about once a second, and at each VRRP transition. An agent that starts as MASTER takes over again. */
  update(stored: StoredConfig, roles: VipRoles): void {
    const { vips } = getSourceNatSetup(stored);
    const held = new Set(vips.values().filter((vip) => roles.get(vip) === 'own'));
    const taken = held.difference(this.#held);
    [this.#held, this.#pending] = [held, this.#pending.union(taken).intersection(held)];
    if (taken.size > 0) this.#retryAtMs = 0;
    if (this.state?.isRunning) return;
    if (this.#pending.size === 0) this.risks.takeover.clear();
    else if (this.#options.clock.now() >= this.#retryAtMs) {
      void this.#run(stored);
      return;
    }
    this.#holdReplies(stored, vips.difference(held).union(this.#pending));
  }

  #holdReplies(stored: StoredConfig, vips: ReadonlySet<Address>): void {
    const [nowMs, text, written] = [this.#options.clock.now(), [...vips].join(), this.#written];
    if (written?.stored === stored && written.vips === text && nowMs < written.dueMs) return;
    this.#written = { stored, vips: text, dueMs: nowMs + RETRY_MS };
    void this.risks.rules.watch(this.#mutex.run(() => this.#rules.reconcile(listHoldRules(stored.config, vips))));
  }

  async #run(stored: StoredConfig): Promise<void> {
    const { clock, journal } = this.#options;
    const vips = this.#pending;
    const counts = { restored: 0, lost: 0, reset: 0 };
    this.#pending = new Set();
    this.state = { isRunning: true, restored: 0, lost: 0, problem: null };
    let problem: string | null = null;
    try {
      await this.#takeOver(stored, vips, counts);
      this.risks.takeover.clear();
    } catch (error) {
      problem = (error as Error).message;
      this.risks.takeover.raise(problem);
      [this.#pending, this.#retryAtMs] = [this.#pending.union(vips), clock.now() + RETRY_MS];
    }
    const { restored, lost, reset } = counts;
    this.state = { isRunning: false, restored, lost, problem };
    if (restored + reset > 0)
      journal.log(
        'notice',
        'ipvs.source_nat_restored',
        `source NAT connections of the old MASTER: ${restored} restored, ${reset} reset`,
      );
  }

  async #takeOver(stored: StoredConfig, vips: ReadonlySet<Address>, counts: Counts): Promise<void> {
    const { clock, view, copyMappings } = this.#options;
    const lastSyncMs = clock.now() + SYNC_FLUSH_MS;
    await Promise.race([copyMappings(stored, [...vips]).catch(() => {}), pause(clock, LAST_COPY_MS)]);
    await this.#restore(stored, vips, counts);
    // The last entries of the old MASTER arrive with its last sync message, or with a resync.
    await pause(clock, Math.max(0, lastSyncMs - clock.now()));
    while (view.resync.isUnderWay) await pause(clock, RESYNC_POLL_MS);
    await this.#restore(view.stored ?? stored, vips, counts);
  }

  async #restore(stored: StoredConfig, taken: ReadonlySet<Address>, counts: Counts): Promise<void> {
    const { conntrack, connectionTable, closed } = this.#options;
    const { endpoint } = getSourceNatSetup(stored);
    const toInherited = createSelector(stored, taken);
    const entries = await listEntries(connectionTable.listPages, (entry) => toInherited(entry) !== undefined);
    if (entries.length === 0 || endpoint === undefined) return;
    // The conntrack table is listed last, so that it has every connection that began on this director.
    const destinations = new Set(entries.map(({ destination }) => destination));
    const own = await conntrack.list(({ destination }) => destinations.has(destination));
    const isStillHeld = createSelector(stored, taken.intersection(this.#held));
    const inherited = entries.flatMap((entry) => isStillHeld(entry) ?? []);
    const { open = [], reset = [] } = Object.groupBy(inherited, ({ entry }) =>
      entry.state === 'CLOSE' ? 'reset' : 'open',
    );
    const { remove, add, doomed } = planTakeover(open, own);
    await conntrack.remove(remove);
    // The kernel refuses a mapping that a client's packet has just created.
    counts.restored += add.length - (await conntrack.add(add)).length;
    // Connection sync does not report a reset by the realserver, so the other directors would count it as open.
    await closed.end(
      [...doomed, ...reset].map(({ entry }) => entry),
      endpoint,
    );
    counts.reset += doomed.length;
    counts.lost += doomed.filter(({ source }) => source !== true).length;
  }
}

type Counts = Record<'restored' | 'lost' | 'reset', number>;

/** Returns a function that selects the source NAT connections, open or just reset, that depend on these VIPs. */
function createSelector(
  stored: StoredConfig,
  vips: ReadonlySet<Address>,
): (entry: ConnectionLine) => Inherited | undefined {
  const held = new Set(vips.values().map(toKernelAddress));
  const { findSource } = getSourceNatSetup(stored);
  return (entry) => {
    const source = isOpenOrReset(entry) ? findSource(entry) : undefined;
    return source !== undefined && held.has(source === true ? entry.virtual : source) ? { entry, source } : undefined;
  };
}

function isOpenOrReset(entry: ConnectionLine): boolean {
  if (entry.state === 'CLOSE') return entry.isSynced === true;
  return (entry.state === 'ESTABLISHED' || entry.state === 'UDP') && !isTemplate(entry);
}

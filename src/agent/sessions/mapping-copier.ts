/** Copies the mappings of the MASTER's source NAT connections that a new MASTER would not find by itself. */
import type { Address } from '../../model/address.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { AgentView } from '../decisions/agent-view.ts';
import { listLocalInstances } from '../decisions/local-instances.ts';
import type { Conntrack } from '../kernel/conntrack.ts';
import { findMasterPeer, isInContact, type Peer } from '../peer-sync/peer-state.ts';
import { countEntries } from '../resync/serve-table.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Mapping } from '../wire/ctnetlink.ts';
import { Risk } from './risk.ts';
import { isException, planCopies } from './source-nat-plan.ts';
import { getSourceNatSetup } from './source-nat-setup.ts';
import { findVipRoles, type VipRoles } from './vip-roles.ts';

/** The pause between two copies grows with the table, because the MASTER must list all of it. */
const PAUSE = { minMs: 1_000, msPerEntry: 0.2 } as const;
/** A peer whose agent restarts counts as in contact for three more seconds. */
const FAILURES_FOR_ALARM = 5;

export interface MappingCopierOptions extends Pick<Runtime, 'clock' | 'journal'> {
  readonly view: AgentView;
  readonly conntrack: Conntrack;
  /** @throws Error */
  readonly fetchMappings: (peer: Peer) => Promise<readonly Mapping[]>;
}

export class MappingCopier {
  readonly risk: Risk;
  readonly #options: MappingCopierOptions;
  /** The director that was last seen as the MASTER of each source. */
  readonly #masters = new Map<Address, string>();
  #dueMs = 0;

  constructor(options: MappingCopierOptions) {
    this.#options = options;
    this.risk = new Risk(
      options.journal,
      (cause) => `cannot copy the source NAT ports of the MASTER, so a failover can lose some connections: ${cause}`,
      FAILURES_FOR_ALARM,
    );
  }

  /**
   * Lists the mappings for another director.
   * @throws Error
   */
  async list(): Promise<Mapping[]> {
    const { view, conntrack } = this.#options;
    const setup = view.stored && getSourceNatSetup(view.stored);
    if (!setup?.sources.size) return [];
    return conntrack.list((entry) => {
      const source = setup.findSource(entry);
      return typeof source === 'string' && isException(entry, source);
    });
  }

  /** Call this about once a second. */
  update(stored: StoredConfig, roles: VipRoles): void {
    const { view, clock } = this.#options;
    const others = [...getSourceNatSetup(stored).sources.keys()].filter((vip) => roles.get(vip) === 'peer');
    for (const vip of others) {
      const ids = listLocalInstances(stored).find(({ addresses }) => addresses.includes(vip))?.ids ?? [];
      const master = findMasterPeer(ids, view.peers.all, clock.now());
      if (master !== undefined) this.#masters.set(vip, master.director);
    }
    const entries = others.length === 0 ? 0 : countEntries(view.table.entries);
    if (entries === 0) this.risk.clear();
    else if (clock.now() >= this.#dueMs) {
      this.#dueMs = Infinity;
      void this.risk.watch(this.copy(stored, others)).then(() => {
        this.#dueMs = clock.now() + Math.max(PAUSE.minMs, PAUSE.msPerEntry * entries);
      });
    }
  }

  /**
   * Copies from the last MASTER of each source, if it is in contact.
   * @throws Error
   */
  async copy(stored: StoredConfig, vips: readonly Address[]): Promise<void> {
    const { view, clock, conntrack, fetchMappings } = this.#options;
    const { sources, findSource } = getSourceNatSetup(stored);
    for (const [director, own] of Map.groupBy(vips, (vip) => this.#masters.get(vip))) {
      const peer = view.peers.all.find((candidate) => candidate.director === director);
      if (!peer?.lastMessage?.testsSync || !isInContact(peer, clock.now())) continue;
      const findVip = (entry: Mapping): Address | undefined =>
        own.find((vip) => sources.get(vip) === findSource(entry));
      const wanted = (await fetchMappings(peer)).filter(findVip);
      const present = await conntrack.list((entry) => findVip(entry) !== undefined);
      // This director may have taken over meanwhile.
      const roles = findVipRoles(view);
      const { remove, add } = planCopies(wanted, present, (entry) => {
        const vip = findVip(entry);
        return vip !== undefined && roles?.get(vip) === 'peer' && isException(entry, sources.get(vip) ?? '');
      });
      await conntrack.remove(remove);
      await conntrack.add(add);
    }
  }
}

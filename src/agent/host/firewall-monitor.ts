/**
 * Watches the host's own firewall for rules that drop or take the cluster's traffic. With `firewall: manage`, it accepts
 * that traffic in a chain of its own until `lvsctl apply` has saved the rules. firewalld's table cannot be changed so.
 */
import type { Config, DirectorConfig } from '../../model/config/config.ts';
import { type Finding, hostFinding } from '../../model/finding.ts';
import {
  formatFunctionCall,
  renderOpenCall,
  SHELL_FUNCTIONS,
  withoutChains,
} from '../../model/firewall/accept-chains.ts';
import { type Assessment, assessFilter, type FirewallView } from '../../model/firewall/assess-traffic.ts';
import { describeTrafficList, findBlockedTraffic, findCapturedServices } from '../../model/firewall/director-faults.ts';
import { listDirectorInboundTraffic } from '../../model/firewall/director-inbound-traffic.ts';
import { renderFirewallListing } from '../../model/firewall/firewall-listing.ts';
import type { InboundTraffic } from '../../model/firewall/inbound-traffic.ts';
import { formatFilter, isFirewalld, type PacketFilter } from '../../model/firewall/packet-filter.ts';
import { parseFirewallListing } from '../../model/firewall/parse-listing.ts';
import { formatAcceptRule } from '../../model/firewall/rule-text.ts';
import type { HostAccess } from '../kernel/host-access.ts';
import type { ProgramResult } from '../kernel/run-program.ts';
import { pause } from '../runtime/pause.ts';
import type { Runtime } from '../runtime/runtime.ts';

export interface FirewallMonitorOptions extends Runtime {
  readonly host: HostAccess;
  readonly runtimeFolder: string;
}

export interface OwnConfig {
  readonly config: Config;
  readonly director: DirectorConfig;
}

/** The pause after a scan. It grows with the duration of the scan, so that large rule sets take little CPU. */
const [MIN_PAUSE_MS, POLL_MS, PAUSE_FACTOR] = [1_000, 5_000, 10];
/** The kinds of traffic that are assessed before other work gets its turn. */
const SLICE = 200;

export class FirewallMonitor {
  readonly #options: FirewallMonitorOptions;
  /** The script that has filled each of the agent's chains, by the command that removes the chain. */
  readonly #loaded = new Map<string, string>();
  #alarms: readonly Finding[] = [];
  #scanned: OwnConfig | undefined;
  #running: Promise<void> | undefined;
  #isChanged = false;
  #endMs = Number.NEGATIVE_INFINITY;
  #pauseMs = 0;

  constructor(options: FirewallMonitorOptions) {
    this.#options = options;
  }

  get alarms(): readonly Finding[] {
    return this.#alarms;
  }

  onChange(): void {
    this.#isChanged = true;
  }

  /** Scans if that is due. The promise never rejects. */
  async check(own: OwnConfig): Promise<void> {
    const { clock, host, journal } = this.#options;
    const startMs = clock.now();
    if (this.#running || (own === this.#scanned && startMs - this.#endMs < this.#pauseMs)) return;
    const isPollDue = startMs - this.#endMs >= POLL_MS && (this.#alarms.length > 0 || host.usesLegacyTables());
    if (own === this.#scanned && !this.#isChanged && !isPollDue) return;
    [this.#scanned, this.#isChanged] = [own, false];
    this.#running = this.#scan(own)
      .catch(({ message }: Error) => [hostFinding('agent.rules_failed', `cannot check the firewall: ${message}`)])
      .then((alarms) => {
        const known = new Set(this.#alarms.map(({ message }) => message));
        for (const text of new Set(alarms.map(({ message }) => message)))
          if (!known.has(text)) journal.log('warning', 'agent.host_fault', text);
        [this.#alarms, this.#running, this.#endMs] = [alarms, undefined, clock.now()];
        this.#pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (this.#endMs - startMs));
      });
    await this.#running;
  }

  async close(): Promise<void> {
    await this.#running;
    this.#running = Promise.resolve();
    if (this.#loaded.size > 0) await this.#run([...this.#loaded.keys()].join('\n'));
  }

  async #scan({ config, director }: OwnConfig): Promise<Finding[]> {
    const { host, runtimeFolder } = this.#options;
    // Reading needs no lock, and holding the shared one would make an operator's iptables command fail.
    const listing = await host.runShell(
      `export XTABLES_LOCKFILE=${runtimeFolder}/xtables.lock\n${renderFirewallListing(['filter', 'nat'])}`,
    );
    if (listing.status !== 0) throw new Error(listing.stderr.trim() || 'the listing timed out');
    const rules = parseFirewallListing(listing.stdout);
    const filters = rules.firewall.filters.filter(({ hook }) => hook !== 'raw');
    if (filters.length + rules.natTables.length === 0) return [];
    const inbound = listDirectorInboundTraffic(config, director);
    const view = { ...rules, network: { addresses: host.listAddresses() } };
    const alarms = findCapturedServices(inbound, rules);
    for (const filter of filters)
      alarms.push(...(await this.#checkFilter(config, filter, config.firewall === 'ignore' ? [] : inbound, view)));
    return alarms;
  }

  async #checkFilter(
    config: Config,
    filter: PacketFilter,
    inbound: readonly InboundTraffic[],
    view: FirewallView,
  ): Promise<Finding[]> {
    const blocked = await this.#listBlocked(withoutChains(filter, 'lvs-agent'), inbound, view);
    const close = `close_${formatFunctionCall({ ...filter, rule: '' })}`;
    if (config.firewall !== 'manage' || isFirewalld(filter) || blocked.length === 0) {
      if (Object.hasOwn(filter.chains, `lvs-agent-${filter.base}`)) await this.#run(close);
      this.#loaded.delete(close);
      return findBlockedTraffic(config, filter, blocked);
    }
    const rules = new Set(blocked.map(({ traffic }) => formatAcceptRule(filter.program, traffic)));
    const open = `start() {\n${renderOpenCall([...rules].map((rule) => ({ ...filter, rule })))}\n}\nstart`;
    const left = await this.#listBlocked(
      filter,
      blocked.map(({ traffic }) => traffic),
      view,
    );
    const { status, stderr } =
      left.length > 0 || this.#loaded.get(close) !== open ? await this.#run(open) : { status: 0, stderr: '' };
    if (status !== 0)
      return [
        ...findBlockedTraffic(config, filter, left),
        hostFinding('agent.rules_failed', `cannot open the firewall: ${stderr.trim()}`),
      ];
    this.#loaded.set(close, open);
    const cause = `the firewall (${formatFilter(filter)}) would drop ${describeTrafficList(blocked)}, so the agent has added rules that accept it`;
    return [hostFinding('host.firewall_repaired', cause, 'run lvsctl apply to save them')];
  }

  async #listBlocked(
    filter: PacketFilter,
    inbound: readonly InboundTraffic[],
    view: FirewallView,
  ): Promise<Assessment[]> {
    const blocked: Assessment[] = [];
    for (let start = 0; start < inbound.length; start += SLICE) {
      if (start > 0) await pause(this.#options.clock, 0);
      blocked.push(
        ...assessFilter(filter, inbound.slice(start, start + SLICE), view).filter(
          ({ verdict }) => verdict === 'blocked',
        ),
      );
    }
    return blocked;
  }

  #run(commands: string): Promise<ProgramResult> {
    return this.#options.host.runShell(`${SHELL_FUNCTIONS.replaceAll('lvsctl-', 'lvs-agent-')}${commands}\n`);
  }
}

/**
 * Routes `via: vip` probes through this director's IPVS. The route to one realserver is called a probe path. Each
 * realserver gets its own firewall mark and, for each VIP and port, its own range of source ports.
 *
 * The source ports must be separate because the kernel looks up connections by address and port, never by mark
 * (ip_vs_conn_in_get in net/netfilter/ipvs/ip_vs_conn.c). A connection entry stays for one minute after an unanswered
 * SYN, and for five minutes for UDP. A probe that matched another realserver's entry would reach that realserver and
 * report the wrong result. Ports and marks therefore stay assigned until reboot. The assignments (leases) are stored on
 * disk, so that they survive agent restarts.
 */

import { formatEndpoint } from '../../model/address.ts';
import {
  countProbeMarks,
  formatPathKey,
  MAX_PATHS_PER_LISTENER,
  PORTS_PER_PATH,
  PROBE_PORTS,
  type ProbePath,
  selectProbeSource,
} from '../../model/config/via-vip-probes.ts';
import type { EventCode } from '../../model/status/event-code.ts';
import type { DesiredService } from '../../model/table/desired-table.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import type { Ipvs } from '../kernel/ipvs.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { assignLeases, type Leases } from '../table/stable-number-allocation.ts';
import { buildInPathService, getInPathServiceId, getProbeMark, isPathIntact } from '../table/via-vip-probe-services.ts';
import type { SkippedProbe } from './health/check-state.ts';
import { NO_PROBES, type ProbePlan, type ProbeSpec } from './health/probes-from-config.ts';
import { leasesSchema, type StoredLeases } from './probe-fwmark-allocation-schema.ts';
import type { PathReservation, PathReservations } from './probes/via-vip-probe.ts';

export interface ProbePathsOptions extends Runtime {
  readonly ipvs: Pick<Ipvs, 'destinations'>;
  /** The file that stores the assigned marks and source ports. It is valid until reboot. */
  readonly leasesPath: string;
  /**
   * Returns the VRRP instances that have just handed over. To finish serving existing connections, this
   * director keeps their VIPs on its loopback interface. Probe replies from those VIPs arrive on another interface, so
   * a strict reverse-path filter drops them.
   */
  readonly lameDucks: () => readonly string[];
  /**
   * Returns a counter of changes to the agent's helper IPVS services, such as those that route probes. If the counter
   * changes during a probe, the probe may have been misrouted.
   */
  readonly changes: () => number;
}

interface MarkedPath {
  readonly path: ProbePath;
  readonly mark: number;
}

/** How many times in a row a `via: vip` probe must be unable to run before the problem is reported. */
const FAILURE_REPORT_THRESHOLD = 3;

/** The source ports of this many listeners are remembered after their probes. A path verification can use thousands. */
const MAX_UNUSED_LISTENERS = 256;

export class ProbePaths implements PathReservations {
  readonly #options: ProbePathsOptions;
  /** Each probe path (the route through IPVS to one realserver) with its firewall mark, by path key. */
  readonly #markedPaths = new Map<string, MarkedPath>();
  /** The source ports that running probes use. Each key combines the probed VIP and port with the source port. */
  readonly #busyPorts = new Set<string>();
  /** For each realserver's range of source ports, the index of the port that a probe used last. */
  readonly #lastPortIndex = new Map<string, number>();
  readonly #failures = new Map<string, { readonly count: number; readonly reason: string }>();
  readonly #leasesFile: StateFile<StoredLeases>;
  #leases: StoredLeases;
  #stored: StoredConfig | null = null;
  #plan: ProbePlan = NO_PROBES;
  #oneTimeSpecs: readonly ProbeSpec[] = [];
  #services: readonly DesiredService[] = [];

  constructor(options: ProbePathsOptions) {
    this.#options = options;
    this.#leasesFile = new StateFile(options, {
      path: options.leasesPath,
      name: 'leases',
      schema: leasesSchema,
      entryDepth: 2,
      consequence: '`via: vip` checks may get other firewall marks and source ports',
      readFailedCode: 'check.leases_read_failed',
      writeFailedCode: 'check.leases_write_failed',
    });
    this.#leases = this.#leasesFile.read() ?? { marks: {}, ports: {} };
  }

  /**
   * Assigns firewall marks and source ports to the probes in `plan`. These probes replace the previously configured
   * ones.
   */
  configure(plan: ProbePlan, stored: StoredConfig | null): void {
    this.#stored = stored;
    this.#plan = plan;
    this.#assign();
    for (const key of this.#failures.keys()) if (!plan.probes.has(key)) this.#failures.delete(key);
  }

  /** Sets the probes of a path verification, which get marks and source ports in addition to the configured probes. */
  setOneTimeProbes(specs: readonly ProbeSpec[]): void {
    this.#oneTimeSpecs = specs;
    this.#assign();
  }

  #assign(): void {
    const stored = this.#stored;
    const specs = [...this.#plan.probes.values(), ...this.#oneTimeSpecs];
    const paths = new Map(
      specs.flatMap(({ path }) => (path === undefined ? [] : [[formatPathKey(path), path] as const])),
    );
    const marks = this.#leaseMarks([...paths.keys()]);
    this.#markedPaths.clear();
    for (const [key, path] of paths) {
      const lease = marks[key];
      const mark = stored === null || lease === undefined ? undefined : getProbeMark(stored.config, lease.number);
      if (mark !== undefined) this.#markedPaths.set(key, { path, mark });
    }
    this.#services = [...this.#markedPaths.values()].map(({ path, mark }) => buildInPathService(path, mark));
    this.#saveLeases({ ...this.#leases, marks, ports: this.#leasePorts(specs) });
  }

  /** The IPVS services that the probes need. */
  get services(): readonly DesiredService[] {
    return this.#services;
  }

  /** Problems on this director that have repeatedly prevented probes from running, one message each. */
  get problems(): readonly string[] {
    const reportable = [...this.#failures.values()].filter(({ count }) => count >= FAILURE_REPORT_THRESHOLD);
    return [...new Set(reportable.map(({ reason }) => `cannot run a \`via: vip\` check: ${reason}`))];
  }

  async reserve(spec: ProbeSpec): Promise<PathReservation | SkippedProbe> {
    if (this.#isHandedOver(spec)) return { skipReason: 'this director has handed over the VIP' };
    const { path } = spec;
    const markedPath = path === undefined ? undefined : this.#markedPaths.get(formatPathKey(path));
    const director = this.#stored?.config.directors.find(({ name }) => name === this.#stored?.self);
    const source =
      markedPath === undefined || director === undefined ? undefined : selectProbeSource(director, markedPath.path);
    if (markedPath === undefined || source === undefined) {
      const missing =
        markedPath === undefined
          ? 'no free firewall mark in ipvs.probe_marks'
          : 'no local address to send the check from';
      return this.#recordFailure(spec, `${describePath(spec)}: this director has ${missing}`);
    }
    const changes = this.#options.changes();
    const problem = await this.#verifyPath(spec, markedPath, changes, false);
    if (problem !== null) return this.#recordFailure(spec, problem);
    const port = this.#takePort(spec);
    if (port === undefined)
      return this.#recordFailure(spec, `${describePath(spec)}: all source ports for this check are in use`);
    return {
      mark: markedPath.mark,
      from: { address: source.address, port },
      release: async (sendError) => {
        this.#busyPorts.delete(toPortKey(spec, port));
        const problem = sendError ?? (await this.#verifyPath(spec, markedPath, changes, true));
        if (problem === null) this.#recordSuccess(spec);
        else this.#recordFailure(spec, problem);
        return problem;
      },
    };
  }

  #isHandedOver({ address }: ProbeSpec): boolean {
    const lameDucks = this.#options.lameDucks();
    if (lameDucks.length === 0) return false;
    const instances = this.#stored?.config.instances.filter(({ name }) => lameDucks.includes(name)) ?? [];
    return instances.some(({ vips, extraVips }) => [...vips, ...extraVips].some((vip) => vip.address === address));
  }

  /**
   * Checks that IPVS routes the probe to the right realserver.
   * @param isAfterProbe - true if the probe has already run. IPVS must then have a connection entry for it, because the
   * kernel keeps such entries for at least ten seconds.
   * @returns why the probe's result cannot be trusted, or null if it can
   */
  async #verifyPath(
    spec: ProbeSpec,
    { path, mark }: MarkedPath,
    changes: number,
    isAfterProbe: boolean,
  ): Promise<string | null> {
    try {
      const found = await this.#options.ipvs.destinations(getInPathServiceId(path, mark));
      if (!isPathIntact(path, found))
        return `${describePath(spec)}: the IPVS service for firewall mark ${mark} is missing or does not point to this realserver`;
      if (this.#options.changes() !== changes) return `${describePath(spec)}: the IPVS table changed during the check`;
      if (isAfterProbe && found.every(({ active, inactive }) => active + inactive === 0)) {
        return `${describePath(spec)}: the check's packets did not reach IPVS with mark ${mark}; look for a firewall rule that changes the mark of outgoing packets`;
      }
      return null;
    } catch (error) {
      return (error as Error).message;
    }
  }

  /**
   * Chooses a source port for a probe. Ports are used round-robin, so that the director and the realserver have time to
   * forget a connection before its port is reused.
   */
  #takePort(spec: ProbeSpec): number | undefined {
    const name = this.#getPortLeaseKey(spec);
    const lease = this.#leases.ports[toListenerKey(spec)]?.[name];
    if (lease === undefined) return undefined;
    const last = this.#lastPortIndex.get(name) ?? 0;
    for (let step = 1; step <= PORTS_PER_PATH; step++) {
      const index = (last + step) % PORTS_PER_PATH;
      const port = PROBE_PORTS.first + lease.number * PORTS_PER_PATH + index;
      if (this.#busyPorts.has(toPortKey(spec, port))) continue;
      this.#lastPortIndex.set(name, index);
      this.#busyPorts.add(toPortKey(spec, port));
      return port;
    }
    return undefined;
  }

  #leaseMarks(paths: readonly string[]): Leases {
    const count = this.#stored === null ? 0 : countProbeMarks(this.#stored.config);
    return count === 0
      ? this.#leases.marks
      : assignLeases(this.#leases.marks, paths, count, this.#options.clock.wall());
  }

  #leasePorts(specs: readonly ProbeSpec[]): StoredLeases['ports'] {
    const wanted = Map.groupBy(
      specs.filter(({ path }) => path !== undefined),
      toListenerKey,
    );
    // The listeners are stored in the order of their last use.
    const unused = Object.keys(this.#leases.ports).filter((listener) => !wanted.has(listener));
    const listeners = [...unused.slice(-MAX_UNUSED_LISTENERS), ...wanted.keys()];
    return Object.fromEntries(
      listeners.map((listener): [string, Leases] => {
        const names = (wanted.get(listener) ?? []).map((spec) => this.#getPortLeaseKey(spec));
        return [
          listener,
          assignLeases(this.#leases.ports[listener] ?? {}, names, MAX_PATHS_PER_LISTENER, this.#options.clock.wall()),
        ];
      }),
    );
  }

  /**
   * Returns the key under which a probe's source ports are assigned. The key includes the firewall mark, so a probe
   * with a new mark also gets new ports. The old ports still have IPVS connection entries that point to the deleted
   * service of the old mark, so the kernel would drop packets from them.
   */
  #getPortLeaseKey(spec: ProbeSpec): string {
    const key = spec.path === undefined ? '' : formatPathKey(spec.path);
    return `${this.#markedPaths.get(key)?.mark} ${key} by ${toListenerKey(spec)}`;
  }

  #saveLeases(leases: StoredLeases): void {
    if (isSameLeases(leases, this.#leases)) return;
    this.#leases = leases;
    this.#leasesFile.write(leases);
  }

  #recordFailure({ key }: ProbeSpec, reason: string): SkippedProbe {
    if (!this.#plan.probes.has(key)) return { skipReason: reason };
    const count = (this.#failures.get(key)?.count ?? 0) + 1;
    this.#failures.set(key, { count, reason });
    if (count === FAILURE_REPORT_THRESHOLD)
      this.#log('error', 'check.vip_path_failed', `cannot run a \`via: vip\` check: ${reason}`);
    return { skipReason: reason };
  }

  #recordSuccess(spec: ProbeSpec): void {
    const { count = 0 } = this.#failures.get(spec.key) ?? {};
    this.#failures.delete(spec.key);
    if (count >= FAILURE_REPORT_THRESHOLD)
      this.#log('notice', 'check.vip_path_recovered', `${describePath(spec)}: \`via: vip\` checks are running again`);
  }

  #log(level: 'error' | 'notice', code: EventCode, message: string): void {
    this.#options.journal.log(level, code, message);
  }
}

/** Serializes only the parts that are new objects, because the unused leases can have hundreds of kilobytes. */
function isSameLeases(left: StoredLeases, right: StoredLeases): boolean {
  const isSame = (one: unknown, other: unknown): boolean =>
    one === other || JSON.stringify(one) === JSON.stringify(other);
  const listeners = Object.keys(left.ports);
  return (
    isSame(left.marks, right.marks) &&
    isSame(listeners, Object.keys(right.ports)) &&
    listeners.every((listener) => isSame(left.ports[listener], right.ports[listener]))
  );
}

function describePath({ address, port, path }: ProbeSpec): string {
  return `realserver ${path?.address} via ${formatEndpoint(address, port)}`;
}

function toListenerKey({ address, port }: ProbeSpec): string {
  return `${address} ${port}`;
}

function toPortKey(spec: ProbeSpec, port: number): string {
  return `${toListenerKey(spec)} ${port}`;
}

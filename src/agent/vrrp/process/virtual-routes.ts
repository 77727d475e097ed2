/**
 * Keeps the routes of the instances that are MASTER in the kernel, and no others. The routes are added again every
 * second, because the kernel sends no event when it removes an IPv4 route together with its interface or address.
 */
import { formatRoute, type RouteConfig } from '../../../model/route.ts';
import type { Routes } from '../../kernel/rtnetlink-routes.ts';
import type { Effect, Instance } from '../protocol/instance-state.ts';
import type { InstanceChanges } from '../protocol/router-scheduler.ts';
import type { InstanceReport } from '../protocol/supervisor-messages.ts';
import { createChangeLogger, type Log } from './journal-log.ts';
import { PacedTask, type TaskTiming } from './paced-task.ts';

const REPAIR_INTERVAL_MS = 1_000;
const MAX_CPU_SHARE = 0.5;

export class VirtualRoutes {
  readonly #kernel: Routes;
  readonly #clock: TaskTiming['clock'];
  readonly #instances: ReadonlyMap<string, Instance>;
  readonly #applying: PacedTask;
  readonly #log: Log;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  #wanted: readonly RouteConfig[] = [];
  /** Whether the kernel may have routes that are not wanted. At first, they are those of the previous process. */
  #mayHaveObsolete = true;
  /** The error of the last attempt to add each route, or null if the route is present. Keyed by the route's text. */
  #errors = new Map<string, string | null>();
  #cancelTimer: () => void = () => undefined;

  /** @param instances - always holds the current state of all instances */
  constructor(kernel: Routes, instances: ReadonlyMap<string, Instance>, timing: TaskTiming, log: Log) {
    this.#kernel = kernel;
    this.#instances = instances;
    this.#clock = timing.clock;
    this.#applying = new PacedTask(timing, MAX_CPU_SHARE, () => this.#apply());
    this.#log = log;
    this.#logChange = createChangeLogger(log);
  }

  update({ before, after }: InstanceChanges, effects: readonly Effect[]): void {
    const hasChanged = after.entries().some(([name, instance]) => getRoutes(instance) !== getRoutes(before.get(name)));
    // A new VIP may make the gateway of a missing route reachable.
    const hasNewVips = this.#wanted.length > 0 && effects.some(({ type }) => type === 'add-addresses');
    if (hasChanged || hasNewVips) this.#applying.request();
  }

  /** Schedules the changes for a new configuration. The first call removes the routes that a previous process left. */
  configure(): void {
    this.#applying.request();
  }

  /** Makes the scheduled changes now. */
  flush(): void {
    this.#applying.flush();
  }

  report({ setup: { routes }, state }: Instance): Pick<InstanceReport, 'routes'> {
    if (routes === undefined) return {};
    const entries = routes.map(formatRoute).map((text) => {
      const error = state === 'MASTER' ? this.#errors.get(text) : undefined;
      return [text, { isPresent: error === null, error: error ?? null }] as const;
    });
    return { routes: Object.fromEntries(entries) };
  }

  stop(): void {
    this.flush();
    this.#cancelTimer();
  }

  #apply(): void {
    const wanted = [...this.#instances.values()].flatMap((instance) => getRoutes(instance) ?? []);
    const texts = new Set(wanted.map(formatRoute));
    this.#mayHaveObsolete ||= this.#wanted.some((route) => !texts.has(formatRoute(route)));
    this.#wanted = wanted;
    this.#reconcile();
  }

  #reconcile(): void {
    // Remove first, because a request to delete a route also matches a new one that only adds a source or a metric.
    if (this.#mayHaveObsolete) {
      const [error] = this.#kernel.removeOthers(this.#wanted);
      this.#logChange('removing routes', 'error', error?.message);
      this.#mayHaveObsolete = error !== undefined;
    }
    this.#errors = new Map(this.#wanted.map((route) => [formatRoute(route), this.#add(route)]));
    this.#cancelTimer();
    if (this.#wanted.length > 0 || this.#mayHaveObsolete)
      this.#cancelTimer = this.#clock.setTimer(this.#clock.now() + REPAIR_INTERVAL_MS, () => this.#reconcile());
  }

  #add(route: RouteConfig): string | null {
    const text = formatRoute(route);
    const result = this.#kernel.add(route);
    if (result === 'added' && this.#errors.get(text) === null)
      this.#log('warning', 'a route was deleted; added it back', { route: text });
    const error = typeof result === 'string' ? undefined : result.message;
    this.#logChange(`adding route ${text}`, 'error', error);
    return error ?? null;
  }
}

/** A MASTER that stops for a restart is in INIT. It leaves its routes in place with its VIPs. */
function getRoutes(instance: Instance | undefined): readonly RouteConfig[] | undefined {
  const hasRoutes = instance?.state === 'MASTER' || (instance?.state === 'INIT' && instance.holdsAddresses);
  return hasRoutes ? instance.setup.routes : undefined;
}

/**
 * Keeps the routes of the instances that are MASTER in the kernel, and no others. The routes are added again every
 * second, because the kernel sends no event when it removes an IPv4 route together with its interface or address.
 */
import type { RouteConfig } from '../../../model/route.ts';
import { formatRoute } from '../../../model/route.ts';
import type { Clock } from '../../kernel/clock.ts';
import type { Routes } from '../../kernel/rtnetlink-routes.ts';
import type { Instance } from '../protocol/instance-state.ts';
import type { Router } from '../protocol/router-state.ts';
import type { InstanceReport } from '../protocol/supervisor-messages.ts';
import { createChangeLogger, type Log } from './journal-log.ts';

const REPAIR_INTERVAL_MS = 1_000;

export class VirtualRoutes {
  readonly #kernel: Routes;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #logChange: ReturnType<typeof createChangeLogger>;
  #hasStarted = false;
  #wanted: readonly RouteConfig[] = [];
  /** Whether the kernel may have routes that are not wanted. At first, they are those of the previous process. */
  #mayHaveObsolete = true;
  /** The error of the last attempt to add each route, or null if the route is present. Keyed by the route's text. */
  #errors = new Map<string, string | null>();
  #cancelTimer: () => void = () => undefined;

  constructor(kernel: Routes, clock: Clock, log: Log) {
    this.#kernel = kernel;
    this.#clock = clock;
    this.#log = log;
    this.#logChange = createChangeLogger(log);
  }

  /**
   * Applies the state of the instances. This must not be called before the first configuration.
   * @param hasNewVips - whether VIPs were just added, which may make the gateway of a missing route reachable
   */
  update({ instances }: Router, hasNewVips: boolean): void {
    const wanted = Object.values(instances).flatMap((instance) => (hasRoutes(instance) && instance.setup.routes) || []);
    const isSame = wanted.length === this.#wanted.length && wanted.every((route, at) => route === this.#wanted[at]);
    if (isSame && this.#hasStarted && !hasNewVips) return;
    this.#hasStarted = true;
    const texts = new Set(wanted.map(formatRoute));
    this.#mayHaveObsolete ||= this.#wanted.some((route) => !texts.has(formatRoute(route)));
    this.#wanted = wanted;
    this.#reconcile();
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
    this.#cancelTimer();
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
function hasRoutes({ state, holdsAddresses }: Instance): boolean {
  return state === 'MASTER' || (state === 'INIT' && holdsAddresses);
}

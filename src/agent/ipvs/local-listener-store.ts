/**
 * Stores the local listeners: the VIPs and ports on which this director also serves as a realserver. A listener that is
 * removed from the configuration is kept for a while, because the other directors get the new configuration later and
 * then still drain this host's connections. The list is stored until the next reboot, because the agent can restart
 * during that time.
 */

import * as z from 'zod/mini';
import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import { addressSchema, durationSchema, portSchema, timeSchema } from '../../model/config/field-schemas.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import type { LocalListener } from '../table/local-delivery-plan.ts';

/** Added to the drain timeout. The last director starts to drain only after the others have been verified. */
const ROLLOUT_MARGIN_MS = 300_000;

interface Entry {
  readonly listener: LocalListener;
  /** When a listener that is no longer configured expires, in monotonic ms. Null while it is still configured. */
  readonly untilMs: number | null;
}

const entrySchema: z.ZodMiniType<Entry> = z.object({
  listener: z.object({
    address: addressSchema,
    protocol: z.enum(['tcp', 'udp', 'sctp']),
    port: portSchema,
    lastPort: z.optional(portSchema),
    rip: addressSchema,
    tunnelDevice: z.nullable(z.string()),
    drainTimeoutMs: durationSchema,
    onlyWhenMaster: z.boolean(),
  }),
  untilMs: z.nullable(timeSchema),
});

export class LocalListenerStore {
  readonly #file: StateFile<readonly Entry[]>;
  #entries: readonly Entry[];

  constructor(runtime: Runtime, runtimeFolder: string) {
    this.#file = new StateFile(runtime, {
      path: `${runtimeFolder}/local-listeners.json`,
      name: 'listeners',
      schema: z.array(entrySchema),
      entryDepth: 1,
      consequence: 'connections to this host can be cut in a service that it has just left',
    });
    this.#entries = this.#file.read() ?? [];
  }

  /**
   * The listeners from earlier configurations that have not expired, followed by the configured ones. The order
   * matters: if this host's RIP has changed, the later entry with the new RIP overrides the earlier one.
   */
  get listeners(): LocalListener[] {
    return this.#entries.map(({ listener }) => listener);
  }

  configure(listeners: readonly LocalListener[], nowMs: number): void {
    const configured = new Set(listeners.map((listener) => toCanonicalJson(listener)));
    const former = this.#entries
      .filter(({ listener }) => !configured.has(toCanonicalJson(listener)))
      .map(({ listener, untilMs }) => ({
        listener,
        untilMs: untilMs ?? Math.ceil(nowMs + ROLLOUT_MARGIN_MS + listener.drainTimeoutMs),
      }));
    this.#replace([...former, ...listeners.map((listener) => ({ listener, untilMs: null }))]);
  }

  expire(nowMs: number): void {
    this.#replace(this.#entries.filter(({ untilMs }) => untilMs === null || nowMs < untilMs));
  }

  #replace(entries: readonly Entry[]): void {
    if (JSON.stringify(entries) === JSON.stringify(this.#entries)) return;
    this.#entries = entries;
    this.#file.write(entries);
  }
}

/**
 * Keeps the listeners of local delivery, including those of earlier configurations. The other directors get a new
 * configuration later than this one, and then still drain this host's connections. The list is stored until the next
 * reboot, because the agent can restart during that time.
 */
import * as z from 'zod/mini';
import { toCanonicalJson } from '../../model/config/canonical-json.ts';
import { addressSchema, durationSchema, portSchema, timeSchema } from '../../model/config/field-schemas.ts';
import type { Journal } from '../runtime/journal.ts';
import { StateFile } from '../runtime/state-file.ts';
import type { LocalListener } from './table/local-delivery-plan.ts';

/** Added to the drain timeout. The last director starts to drain only after the others have been verified. */
const ROLLOUT_MARGIN_MS = 300_000;

interface Entry {
  readonly listener: LocalListener;
  /** When a former listener ends, in monotonic ms. Null for a listener of the current configuration. */
  readonly untilMs: number | null;
}

const entrySchema: z.ZodMiniType<Entry> = z.object({
  listener: z.object({
    address: addressSchema,
    protocol: z.enum(['tcp', 'udp', 'sctp']),
    port: portSchema,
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

  constructor(runtimeFolder: string, journal: Journal) {
    this.#file = new StateFile({
      path: `${runtimeFolder}/local-listeners.json`,
      name: 'listeners',
      schema: z.array(entrySchema),
      entryDepth: 1,
      journal,
      consequence: 'connections to this host can be cut in a service that it has just left',
    });
    this.#entries = this.#file.read() ?? [];
  }

  /** Former listeners come first, so that a changed RIP replaces the old one. */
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

/**
 * Records which services are in fail-open or use their sorry server. The kernel's table does not show that, so a
 * restarted agent would take dead realservers for healthy ones. Like the table, the file lasts until the next boot.
 */
import { join } from 'node:path';
import * as z from 'zod/mini';
import { dictionary } from '../../model/config/field-schemas.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import { getDestinationLabel } from '../../model/destination-label.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { isKeptByFailOpen, type ServiceHealth } from './health/service-health.ts';
import { type Fallback, type Fallbacks, identifyRealserver, identifyService } from './kernel-weights.ts';

export class FallbackStore {
  /** What the previous agent has left. */
  readonly saved: Fallbacks;
  readonly #file: StateFile<Fallbacks>;
  readonly #current = new Map<string, Fallback>();
  #text: string;

  constructor(options: Runtime & { readonly runtimeFolder: string }) {
    this.#file = new StateFile<Fallbacks>(options, {
      path: join(options.runtimeFolder, 'fallbacks.json'),
      name: 'fallbacks',
      schema: dictionary(z.object({ failOpen: z.array(z.string()), isSorryActive: z.boolean() })),
      entryDepth: 1,
      consequence: 'a service that was in fail-open must enter it again',
    });
    this.saved = this.#file.read() ?? {};
    this.#text = JSON.stringify(this.saved);
  }

  record(service: ServiceConfig, health: ServiceHealth): void {
    const { isSorryActive } = health;
    if (!isSorryActive && health.failOpen.open === null) {
      if (this.#current.size > 0) this.#current.delete(identifyService(service));
      return;
    }
    const kept = service.realservers.filter((own) => isKeptByFailOpen(health, getDestinationLabel(service, own)));
    this.#current.set(identifyService(service), { failOpen: kept.map(identifyRealserver), isSorryActive });
  }

  /** Forgets the services that are not in the list. */
  retain(services: readonly ServiceConfig[]): void {
    const ids = new Set(this.#current.size === 0 ? [] : services.map(identifyService));
    for (const id of this.#current.keys()) if (!ids.has(id)) this.#current.delete(id);
  }

  save(): void {
    const fallbacks = Object.fromEntries(this.#current);
    const text = JSON.stringify(fallbacks);
    if (text !== this.#text) this.#file.write(fallbacks);
    this.#text = text;
  }
}

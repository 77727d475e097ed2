/**
 * Remembers the addresses and ports on which a realserver has ever been healthy. lvsctl needs this after a reboot, to
 * tell a service that is down from one whose application has not been started yet.
 */

import * as z from 'zod/mini';
import { formatEndpoint } from '../../model/address.ts';
import type { Config } from '../../model/config/config.ts';
import type { Listener } from '../../model/config/listen-address-schema.ts';
import type { ServiceConfig } from '../../model/config/virtual-service.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { StateFile } from '../runtime/state-file.ts';
import { hasRole } from './health/service-health.ts';
import type { ServiceMember } from './health/service-member.ts';

export class ServedListeners {
  readonly #file: StateFile<readonly string[]>;
  /** The addresses and ports that have had a healthy realserver. Unlike service names, they survive a rename. */
  #listeners: Set<string>;
  #services: readonly ServiceConfig[] = [];
  #isUnsaved = false;
  #neverServed: string[] | null = null;

  constructor(runtime: Runtime, stateFolder: string) {
    this.#file = new StateFile(runtime, {
      path: `${stateFolder}/served.json`,
      name: 'served',
      schema: z.array(z.string()),
      entryDepth: 1,
      consequence: 'a service that is down can be taken for a new one',
    });
    this.#listeners = new Set(this.#file.read());
  }

  /** The names of the services that have never had a healthy realserver. */
  get neverServed(): string[] {
    this.#neverServed ??= this.#services.flatMap((service) =>
      listKeys(service).some((key) => this.#listeners.has(key)) ? [] : service.name,
    );
    return this.#neverServed;
  }

  /** Follows a new configuration, and forgets the listeners that it no longer has. */
  configure(config: Config | null): void {
    this.#services = config?.services ?? [];
    this.#neverServed = null;
    if (config === null) return;
    const configured = new Set(config.services.flatMap(listKeys));
    const kept = new Set([...this.#listeners].filter((listener) => configured.has(listener)));
    this.#isUnsaved ||= kept.size < this.#listeners.size;
    this.#listeners = kept;
  }

  record(service: ServiceConfig, members: readonly ServiceMember[]): void {
    // A realserver without checks is always up, even if its application has never run.
    if (service.realservers.every(({ checks }) => checks.length === 0)) return;
    if (!members.some((own) => own.verdict === 'up' && hasRole(own) && !own.isPresumedUp)) return;
    const added = listKeys(service).filter((listener) => !this.#listeners.has(listener));
    if (added.length === 0) return;
    for (const listener of added) this.#listeners.add(listener);
    this.#isUnsaved = true;
    this.#neverServed = null;
  }

  /** Writes the changes. This is separate from `record`, because thousands of services can become healthy at once. */
  save(): void {
    if (!this.#isUnsaved) return;
    this.#isUnsaved = false;
    this.#file.write([...this.#listeners]);
  }
}

function listKeys({ listen, mark, externalMark }: ServiceConfig): string[] {
  return listen.length === 0 ? [`fwm${externalMark?.family} ${mark}`] : listen.map(toKey);
}

function toKey({ protocol, address, port }: Listener): string {
  return `${protocol} ${formatEndpoint(address, port)}`;
}

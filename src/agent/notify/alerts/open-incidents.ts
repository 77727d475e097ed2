/**
 * Remembers what this director has opened a PagerDuty incident for. Some problems end without a state change: the
 * realserver is removed from the topology, or recovers while the agent is stopped. Their incidents must be resolved too.
 */

import * as z from 'zod/mini';
import type { Infer } from '../../../model/config/field-schemas.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { StateFile } from '../../runtime/state-file.ts';
import type { AlertEvent } from './alert-builder.ts';
import { opensIncident } from './formats/pagerduty.ts';
import { alertKindSchema } from './spool.ts';

const incidentSchema = z.object({
  kind: alertKindSchema,
  name: z.string(),
  service: z.nullable(z.string()),
  to: z.string(),
});
export type Incident = Infer<typeof incidentSchema>;

export class OpenIncidents {
  readonly #file: StateFile<readonly Incident[]>;
  readonly #incidents: Map<string, Incident>;
  #isDirty = false;

  constructor(runtime: Runtime, path: string) {
    this.#file = new StateFile<readonly Incident[]>(runtime, {
      path,
      name: 'incidents',
      schema: z.array(incidentSchema),
      entryDepth: 1,
      consequence: 'PagerDuty incidents may stay open',
    });
    this.#incidents = new Map((this.#file.read() ?? []).map((incident) => [toKey(incident), incident]));
  }

  list(): Incident[] {
    return [...this.#incidents.values()];
  }

  /** Notes the effect of an alert. The file is written once for all changes of one event loop iteration. */
  record(event: AlertEvent): void {
    const { kind, name, service, to } = event;
    if (opensIncident(event)) this.#incidents.set(toKey(event), { kind, name, service, to });
    else if (!this.#incidents.delete(toKey(event))) return;
    if (this.#isDirty) return;
    this.#isDirty = true;
    queueMicrotask(() => {
      this.#isDirty = false;
      this.#file.write(this.list());
    });
  }
}

function toKey({ kind, name, service }: Incident): string {
  return JSON.stringify([kind, service, name]);
}

/** What a view is made from, and what it is. */

import type { ConnectionReports } from '../data/connection-reports.ts';
import type { Perspective } from '../data/ipvs-rows.ts';
import type { LiveCluster } from '../data/live-cluster.ts';
import type { KnownRun } from '../data/run-progress.ts';
import type { Listing, ListSettings } from '../layout/listing.ts';
import type { Symbols } from '../layout/theme.ts';

export interface ViewContext {
  readonly cluster: LiveCluster;
  /** On the clock of `heardMs`. */
  readonly nowMs: number;
  readonly everyMs: number;
  readonly perspective: Perspective;
  /** Name of a service or realserver to which a view was narrowed by Enter; null: all. */
  readonly scope: string | null;
  readonly connections: ConnectionReports | null;
  readonly runs: readonly KnownRun[];
  readonly sign: Symbols;
}

/** What a row stands for: what can be done with it, and what there is to say of it. */
export interface RowDetails {
  readonly service: string | null;
  readonly realserver: string | null;
  readonly instance: string | null;
  readonly director: string | null;
  /** Label and value, for `d`. */
  readonly facts: readonly (readonly [string, string])[];
}

export const NO_TARGET: Omit<RowDetails, 'facts'> = { service: null, realserver: null, instance: null, director: null };

export interface TopView {
  readonly name: string;
  /** One line, for `?`. */
  readonly about: string;
  readonly list: (context: ViewContext, look: ListSettings) => Listing;
  readonly subject: (context: ViewContext, key: string) => RowDetails | null;
  /** What stands under the table about the selected row: a caption, then lines of which the first matter most. */
  readonly annex?: (context: ViewContext, key: string) => readonly string[];
  /** Where Enter leads, narrowed to what the row stands for. */
  readonly below: string | null;
}

/** That there is nothing can only be said when somebody has told so. */
export function getEmptyMessage({ directors }: LiveCluster, message: string): string {
  return directors.some(({ state }) => state !== null) ? message : 'no director has answered yet';
}

/** The interface that every view implements, and the data that a view receives. */

import type { KnownRun } from '../data/command-progress-per-host.ts';
import type { ConnectionReports } from '../data/connection-reports.ts';
import type { Perspective } from '../data/ipvs-rows.ts';
import type { LiveCluster } from '../data/live-cluster-state.ts';
import type { Override } from '../data/overrides.ts';
import type { Timeline } from '../data/timeline.ts';
import type { Listing, ListSettings } from '../layout/filtered-sorted-table.ts';
import type { Symbols } from '../layout/theme.ts';

export interface ViewContext {
  readonly cluster: LiveCluster;
  /**
   * The current time on the monotonic clock, in milliseconds. The arrival times of the directors' states use the same
   * clock.
   */
  readonly nowMs: number;
  readonly timeline: Timeline;
  readonly everyMs: number;
  readonly perspective: Perspective;
  /**
   * The name of the service, realserver or VRRP instance that the operator selected with Enter. The view shows only
   * that object. null shows all objects.
   */
  readonly scope: string | null;
  readonly connections: ConnectionReports | null;
  readonly runs: readonly KnownRun[];
  readonly symbols: Symbols;
}

/**
 * Identifies the service, realserver, VRRP instance and director of a table row, for actions such as a drain. Also
 * holds the text for the row's details pane.
 */
export interface RowDetails {
  readonly service: string | null;
  readonly realserver: string | null;
  readonly instance: string | null;
  readonly director: string | null;
  /** The address of the row's client, which can be blocked. */
  readonly client?: string;
  /** The block, weight or drain that the row shows, which can be removed. */
  readonly override?: Override | undefined;
  /** Label and value pairs for the details pane (`d`). */
  readonly facts: readonly (readonly [string, string])[];
}

export const NO_TARGET: Omit<RowDetails, 'facts'> = { service: null, realserver: null, instance: null, director: null };

export interface TopView {
  readonly name: string;
  readonly shortName?: string;
  /** The key that opens the view. By default it is the view's number. */
  readonly key?: string;
  /** A one-line description for the help pane (`?`). */
  readonly description: string;
  /** Whether the header lists the view for this cluster. By default it does. */
  readonly isListed?: (cluster: LiveCluster) => boolean;
  readonly list: (context: ViewContext, settings: ListSettings) => Listing;
  readonly describe: (context: ViewContext, key: string) => RowDetails | null;
  /**
   * Returns extra lines about the selected row, which are shown below the table. The first line is a caption. The other
   * lines follow in order of importance.
   */
  readonly annex?: (context: ViewContext, key: string) => readonly string[];
  /**
   * The footer's hints for the keys that change the cluster.
   * @default ['D drain', 'M maintain']
   */
  readonly operationHints?: readonly string[];
  /** The name of the view that the Enter key opens. That view shows only the object in the selected row. */
  readonly drillDownView: string | null;
}

/**
 * Returns the message for an empty table. `message` is used only after at least one director has responded, because
 * until then the table is empty for lack of data.
 */
export function getEmptyMessage({ directors }: LiveCluster, message: string): string {
  return directors.some(({ state }) => state !== null) ? message : 'no director has responded yet';
}

/**
 * The latest lists of IPVS connections that the directors reported. The lists are refreshed while the connections view
 * of `lvsctl top` is open.
 */
import type { ConnectionReport } from '../../../model/status/connection-report.ts';

export interface ConnectionReports {
  readonly reports: ReadonlyMap<string, ConnectionReport>;
  /** The error message of each director for which the request failed, keyed by director name. */
  readonly errors: ReadonlyMap<string, string>;
}

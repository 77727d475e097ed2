/** Connections as the directors told them when they were asked last; made anew while the view is open. */
import type { ConnectionReport } from '../../../model/status/connection-report.ts';

export interface ConnectionReports {
  readonly reports: ReadonlyMap<string, ConnectionReport>;
  /** Directors that did not answer, and why. */
  readonly silent: ReadonlyMap<string, string>;
}

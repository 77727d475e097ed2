/** Text and JSON output of `lvsctl status`. Tables have no borders, so that grep and awk can read them. Does no I/O. */

import { toReleased, type VerificationReport } from '../../../model/finding.ts';
import { groupServiceLines } from '../../../model/repeated-lines.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { buildAnnouncementRows, buildSessionRows } from '../../../model/status/announcements.ts';
import { buildBlockRows, collectBlocks } from '../../../model/status/blocks.ts';
import { type DirectorView, isRead, isUnread, listReadStates } from '../../../model/status/director-view.ts';
import { buildDrainRows } from '../../../model/status/drain.ts';
import { buildExternalVipRows } from '../../../model/status/external-vips.ts';
import { buildFailingCheckRows } from '../../../model/status/failing-checks.ts';
import {
  findIneffectiveOverrides,
  formatIneffectiveOverride,
  listServicesOf,
} from '../../../model/status/ineffective-overrides.ts';
import { formatPolicyNotes } from '../../../model/status/quorum-and-fallback-alarms.ts';
import { formatResync } from '../../../model/status/resync.ts';
import { listServingReasons } from '../../../model/status/serving-reasons.ts';
import type { StatusDocument } from '../../../model/status/status-json-output.ts';
import { buildVrrpRows, formatIpvsTable } from '../../../model/status/status-tables.ts';
import { formatRates, type RatedService } from '../../../model/status/traffic-rates.ts';
import { formatRecentUndo } from '../../../model/status/trial.ts';
import { listAlarms } from '../../judge/verify/select-findings.ts';
import { escapeControlChars } from '../../output/escape-control-characters.ts';
import type { Output } from '../../output/output.ts';
import { formatTable } from '../../output/table.ts';
import { getTextWidth } from '../../tui/layout/text-width.ts';

/** Traffic rates by director name. Empty without --rates. */
export type RatesByDirector = ReadonlyMap<string, readonly RatedService[]>;

export function buildStatusDocument(
  cluster: string,
  views: readonly DirectorView[],
  ratesByDirector: RatesByDirector,
  verification: VerificationReport,
): StatusDocument {
  return {
    schema: 1,
    cluster,
    directors: views.map((view) => {
      const { director } = view;
      if (isUnread(view))
        return {
          director,
          state: null,
          unreadable: view.foreign ? null : view.silence,
          speaks: view.foreign?.program ?? null,
        };
      const rates = ratesByDirector.get(director);
      return {
        director,
        state: view.state,
        unreadable: null,
        speaks: 'lvs-agent',
        ...(rates === undefined ? {} : { rates: rates.map(toRatesDocument) }),
      };
    }),
    alarms: listAlarms(verification.findings, views),
    ineffectiveOverrides: findIneffectiveOverrides(listReadStates(views)),
    blocks: collectBlocks(listReadStates(views)),
    verification: { ...verification, findings: verification.findings.map(toReleased) },
  };
}

function toRatesDocument({ rates, destinations }: RatedService) {
  return { total: rates, destinations: destinations.map((destination) => destination.rates) };
}

export function formatStatus(
  views: readonly DirectorView[],
  ratesByDirector: RatesByDirector,
  verification: VerificationReport,
  { style }: Output,
): string {
  const owners = [buildVrrpRows, buildExternalVipRows, buildAnnouncementRows, buildSessionRows]
    .map((build) => build(views))
    .filter((rows) => rows.length > 1);
  const reasons = listServingReasons(listReadStates(views)).map(sanitize);
  const [drains, failing] = [buildDrainRows(views), buildFailingCheckRows(views)];
  const ineffective = findIneffectiveOverrides(listReadStates(views)).map(formatIneffectiveOverride);
  const alarms = groupServiceLines(listAlarms(verification.findings, views));
  // Print no table for a director whose state could not be read. That director is listed in the alarms instead.
  const tables = views.filter(isRead).flatMap(({ director, state }) => {
    const details = `generation ${state.config.generation}, lvs-agent ${state.version}`;
    const rates = ratesByDirector.get(director);
    const ipvs = rates === undefined ? formatIpvsTable(state.ipvs.services) : formatRates(rates);
    const notes = [
      ...formatRecentUndo(state).map(sanitize),
      ...groupServiceLines(formatPolicyNotes(state)),
      ...(state.resync ?? []).map(formatResync),
    ];
    return [[`${style.bold(director)} (${details})`, ipvs, ...notes].join('\n')];
  });
  const foreign = views
    .filter(isUnread)
    .flatMap((view) =>
      view.foreign === undefined ? [] : [`${style.bold(view.director)}: ${view.foreign.program} (not managed yet)`],
    );
  return [
    ...owners.map((rows) => formatTable(rows)),
    ...(reasons.length > 0 ? [reasons.join('\n')] : []),
    ...tables,
    ...foreign,
    ...(drains.length > 1
      ? [[formatTable(drains.map((row) => row.map(sanitize))), ...ineffective.map(sanitize)].join('\n')]
      : []),
    ...formatBlocks(views),
    ...(failing.length > 1 ? [formatTable(failing.map((row) => row.map(sanitize)))] : []),
    ...(alarms.length > 0 ? [alarms.map((alarm) => `${style.bad('!')} ${sanitize(alarm)}`).join('\n')] : []),
  ].join('\n\n');
}

/** `status` shows only the newest blocks, so that a long list does not push the IPVS tables off the screen. */
const MAX_SHOWN_BLOCKS = 20;

function formatBlocks(views: readonly DirectorView[]): string[] {
  const blocks = collectBlocks(listReadStates(views));
  if (blocks.length === 0) return [];
  const rows = buildBlockRows(blocks.slice(-MAX_SHOWN_BLOCKS), views.length).map((row) => row.map(sanitize));
  const hidden = blocks.length - MAX_SHOWN_BLOCKS;
  return [`${formatTable(rows)}${hidden > 0 ? `\nand ${hidden} older; see lvsctl block --list` : ''}`];
}

/** The error of a health check can quote a realserver's response. */
function sanitize(text: string): string {
  return escapeControlChars(text.replaceAll(/\s+/g, ' '));
}

/** Keeps only the data of the named services. VRRP state and alarms are not filtered. */
export function filterByServices(view: DirectorView, names: readonly string[]): DirectorView {
  if (isUnread(view)) return view;
  const has = (name: string | null): boolean => name !== null && names.includes(name);
  const all = view.state;
  const { ipvs, checks, policies, overrides } = all;
  const isShown = (realserver: string): boolean => {
    const services = listServicesOf(all, realserver);
    return services.length === 0 || services.some(has);
  };
  const state: AgentState = {
    ...all,
    ipvs: { ...ipvs, services: ipvs.services.filter(({ name }) => has(name)) },
    checks: checks.filter(({ service }) => has(service)),
    overrides: overrides.filter(({ realserver, service }) => (service === null ? isShown(realserver) : has(service))),
    ...(policies === undefined ? {} : { policies: policies.filter(({ name }) => has(name)) }),
  };
  return { ...view, state };
}

/**
 * Formats one screen of `--watch` output, which overwrites the screen from the top. No terminal mode is changed, so
 * none has to be restored. The text is cut to the terminal's height, counting wrapped lines, so that the screen never
 * scrolls. A terminal that reports a size of 0 is treated as 80 columns by 24 rows.
 */
export function formatWatchFrame(text: string, size: { readonly columns: number; readonly rows: number }): string {
  const [columns, rows] = [size.columns || 80, size.rows || 24];
  const lines = text.split('\n');
  let used = 0;
  const fitting = lines.filter((line) => {
    used += Math.max(1, Math.ceil(getTextWidth(line) / columns));
    return used <= rows - 2;
  });
  const shown = used < rows ? lines : [...fitting, '…'];
  return `\u001b[H${shown.map((line) => `${line}\u001b[K`).join('\n')}\u001b[J`;
}

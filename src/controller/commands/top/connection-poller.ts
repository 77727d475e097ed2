/** The directors' connection tables, asked for while the view of connections is in front, and only then. */

import { type ConnectionReport, connectionReport } from '../../../model/status/connection-report.ts';
import type { LiveDirector } from '../../cluster/live-director.ts';
import { createAgentClient, dialThrough } from '../../transport/agent-client/client.ts';
import type { Store } from '../../tui/state/store.ts';

const EVERY_MS = 5_000;

export function askConnections(store: Store, directors: readonly LiveDirector[]) {
  let askedMs = Number.NEGATIVE_INFINITY;
  let isAsking = false;
  const ask = async (): Promise<void> => {
    if (isAsking || store.model().ui.place.view !== 'connections') return;
    isAsking = true;
    askedMs = performance.now();
    const answers = await Promise.allSettled(directors.map(reportOf));
    isAsking = false;
    const reports = new Map<string, ConnectionReport>();
    const silent = new Map<string, string>();
    for (const [index, answer] of answers.entries()) {
      const name = directors[index]?.name ?? '';
      if (answer.status === 'fulfilled') reports.set(name, answer.value);
      else silent.set(name, (answer.reason as Error).message);
    }
    store.set({ connections: { reports, silent } });
  };
  const timer = setInterval(() => {
    if (performance.now() - askedMs >= EVERY_MS) void ask();
  }, 250);
  return { ask: () => void ask(), end: () => clearInterval(timer) };
}

async function reportOf({ name, connection }: LiveDirector): Promise<ConnectionReport> {
  if (connection === null) throw new Error('not reached');
  const { status, json } = await createAgentClient(name, dialThrough(connection)).request('GET', '/v1/connections');
  if (status === 404)
    throw new Error('its agent is of an earlier release, which does not tell; lvsctl apply renews it');
  return connectionReport.parse(json);
}

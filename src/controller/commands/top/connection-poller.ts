/** Polls the directors' connection tables, but only while the connections view is open. */

import { type ConnectionReport, connectionReport } from '../../../model/status/connection-report.ts';
import { AgentClient } from '../../reach/agent-client/client.ts';
import type { LiveDirector } from '../../reach/director-state-stream.ts';
import type { Store } from '../../tui/state/store.ts';

const POLL_INTERVAL_MS = 5_000;

export function startConnectionPoller(store: Store, directors: readonly LiveDirector[]) {
  let lastPollMs = Number.NEGATIVE_INFINITY;
  let isPolling = false;
  const poll = async (): Promise<void> => {
    if (isPolling || store.model().ui.place.view !== 'connections') return;
    isPolling = true;
    lastPollMs = performance.now();
    const results = await Promise.allSettled(directors.map(fetchConnectionReport));
    isPolling = false;
    const reports = new Map<string, ConnectionReport>();
    const errors = new Map<string, string>();
    for (const [index, result] of results.entries()) {
      const name = directors[index]?.name ?? '';
      if (result.status === 'fulfilled') reports.set(name, result.value);
      else errors.set(name, (result.reason as Error).message);
    }
    store.set({ connections: { reports, errors } });
  };
  const timer = setInterval(() => {
    if (performance.now() - lastPollMs >= POLL_INTERVAL_MS) void poll();
  }, 250);
  return { poll: () => void poll(), end: () => clearInterval(timer) };
}

async function fetchConnectionReport({ name, connection }: LiveDirector): Promise<ConnectionReport> {
  if (connection === null) throw new Error('unreachable');
  const { status, json } = await new AgentClient(name, connection).request('GET', '/v1/connections');
  if (status === 404) throw new Error('the agent is too old to report connections; run lvsctl apply to upgrade it');
  return connectionReport.parse(json);
}

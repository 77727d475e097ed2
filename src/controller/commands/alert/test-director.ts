/** Asks the agent on one director to send a test alert. */

import type { AlertsConfig } from '../../../model/config/config.ts';
import { type AlertTestResult, alertTestReport } from '../../../model/status/alert-test.ts';
import { invalidResponse, rejection } from '../../reach/agent-client/agent-failure.ts';
import { AgentClient } from '../../reach/agent-client/client.ts';
import { createHostFailure, HostError, type HostFailure } from '../../reach/host-failure.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

export interface DirectorResult {
  readonly director: string;
  readonly channels: readonly AlertTestResult[];
  /** Why the test did not cover every channel of the topology. */
  readonly failure: HostFailure | null;
}

/** The agent ends the test after 60 s. */
const TIMEOUT_MS = 70_000;

/** @throws HostError, ConnectionFailure */
export async function testDirector(
  director: string,
  connection: Connection,
  wanted: AlertsConfig,
): Promise<DirectorResult> {
  const channels = await requestTest(director, connection);
  return { director, channels, failure: findUntestedChannel(director, channels, wanted) };
}

async function requestTest(director: string, connection: Connection): Promise<AlertTestResult[]> {
  const client = new AgentClient(director, connection);
  const response = await client.request('POST', '/v1/alerts/test', {}, { timeoutMs: TIMEOUT_MS });
  if (response.status === 404)
    throw new HostError(director, 'the agent is too old to send a test alert', ['update it with: lvsctl apply']);
  if (response.status !== 200) throw rejection(director, response.status, response.json);
  const report = alertTestReport.safeParse(response.json);
  if (report.success) return report.data.channels;
  throw invalidResponse(director, 'not the result of an alert test');
}

/** A test of the director's earlier settings must not pass for a test of the topology. */
function findUntestedChannel(
  director: string,
  tested: readonly AlertTestResult[],
  { smtp, webhook }: AlertsConfig,
): HostFailure | null {
  const format = webhook?.format ?? 'json';
  const host = URL.parse(webhook?.url ?? '')?.host;
  const hasMail = tested.some(({ channel }) => channel === 'mail');
  const hasWebhook = tested.some((result) => result.format === format && result.target === (host ?? result.target));
  const missing = [smtp === null || hasMail ? [] : 'smtp', webhook === null || hasWebhook ? [] : 'webhook'].flat();
  if (missing.length > 0) {
    const keys = missing.map((key) => `alerts.${key}`).join(' and ');
    return createHostFailure(director, `the agent does not have the topology's settings for ${keys}`, [
      'run lvsctl apply, then test again',
    ]);
  }
  if (tested.length > 0) return null;
  return createHostFailure(director, 'no alert channel is configured', [
    'add alerts.webhook or alerts.smtp to the topology (see lvsctl explain alerts), then run lvsctl apply',
  ]);
}

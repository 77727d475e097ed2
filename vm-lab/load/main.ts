/**
 * The load generator: `node main.ts PLAN`, where PLAN describes the traffic in JSON. The generator is a separate
 * process so that other work cannot delay it. It prints JSON lines, and the last line is the report. The generator
 * stops when all planned traffic is sent, stdin closes or SIGTERM arrives. If the generator hangs, it exits with code
 * 3.
 */

import { type RequestsPlan, runRequests } from './fixed-rate-requests.ts';
import { type LongLivedConnectionsPlan, runLongLivedConnections } from './long-lived-connections.ts';
import { runSequentialRequests, type SequentialRequestsPlan } from './sequential-requests.ts';

export type Plan =
  | ({ readonly kind: 'requests' } & RequestsPlan)
  | ({ readonly kind: 'held' } & LongLivedConnectionsPlan)
  | ({ readonly kind: 'visits' } & SequentialRequestsPlan);

const plan: Plan = JSON.parse(process.argv[2] ?? '');
const stop = new AbortController();
const end = () => stop.abort();
process.on('SIGTERM', end).on('SIGINT', end);
process.stdin.on('end', end).on('error', end).resume();
setTimeout(() => process.exit(3), plan.durationMs + 60_000).unref();

const emit = (line: object) => process.stdout.write(`${JSON.stringify(line)}\n`);
process.stdout.on('error', () => process.exit(3));

function run(): Promise<object> {
  switch (plan.kind) {
    case 'requests':
      return runRequests(plan, stop.signal, emit);
    case 'held':
      return runLongLivedConnections(plan, stop.signal, emit);
    case 'visits':
      return runSequentialRequests(plan, stop.signal);
  }
}

const report = await run();
process.stdout.write(`${JSON.stringify({ kind: 'report', ...report })}\n`, () => process.exit(0));

/**
 * `lvs-agent ctl …`: an emergency CLI on the director, for when lvsctl is not available. It sends one request to the
 * control socket and prints the response as JSON or, for metrics, in Prometheus format.
 */
import { request } from 'node:http';
import { userInfo } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { parseDuration } from '../../model/config/duration.ts';
import type { AgentState } from '../../model/status/agent-state.ts';
import { NEW_HAND_OVER, updateHandOverProgress } from '../../model/status/planned-failover-progress.ts';
import { ALERT_TEST_REQUEST } from './ctl-alert-test.ts';
import { buildDrainRequest, type DrainArguments } from './ctl-drain.ts';
import type { CtlResponse, StateWatch } from './ctl-wait-for-outcome.ts';

const USAGE = `usage: lvs-agent ctl status
       lvs-agent ctl metrics
       lvs-agent ctl drain REALSERVER… [--service SERVICE] [--reason TEXT] [--for 2h] [--wait [--timeout 10m]] [--force]
       lvs-agent ctl undrain REALSERVER… [--service SERVICE]
       lvs-agent ctl blocks
       lvs-agent ctl block ADDRESS[/PREFIX]… [--reason TEXT] [--for 1h] [--force]
       lvs-agent ctl unblock ADDRESS[/PREFIX]…
       lvs-agent ctl failover INSTANCE
       lvs-agent ctl retry INSTANCE
       lvs-agent ctl withdraw [--reason TEXT] [--force]
       lvs-agent ctl announce
       lvs-agent ctl hold [INSTANCE] [--reason TEXT] [--minutes N]
       lvs-agent ctl release [INSTANCE]
       lvs-agent ctl alert test
       lvs-agent ctl record start|stop
`;

interface CtlRequest {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  readonly body?: unknown;
  /** @default 15000 */
  readonly timeoutMs?: number;
  /** Judges a response whose status reports no error. */
  readonly hasSucceeded?: (text: string) => boolean;
  /**
   * How to wait for the result of a request that takes time, such as a drain or a failover. If this field is set, the
   * command polls the agent's state until the result is known.
   */
  readonly watch?: StateWatch | undefined;
}

/**
 * How long `lvs-agent ctl` waits for a requested failover. The timeout is ignored while the agent reports that the
 * MASTER role is being handed over, because the VRRP process then enforces its own deadline.
 */
const HAND_OVER_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 200;
/** How long to wait for an agent that does not respond. This is much longer than a restart of the agent takes. */
const AGENT_TIMEOUT_MS = 30_000;

/**
 * Runs one `lvs-agent ctl` command.
 * @returns the exit code: 0 for success; 1 if the agent rejects the request or does not respond, or if the awaited
 * drain or failover does not succeed; 64 for wrong usage (EX_USAGE in sysexits.h)
 */
export async function runCtl(socketPath: string, argv: readonly string[], write = writeOutput): Promise<number> {
  const ctlRequest = parseCtlArguments(argv);
  if (ctlRequest === undefined) {
    write('stderr', USAGE);
    return 64;
  }
  try {
    const response = await sendRequest(socketPath, ctlRequest);
    const isWatched = ctlRequest.watch !== undefined && response.status < 400;
    const { status, text } = isWatched ? await waitForOutcome(socketPath, ctlRequest.watch) : response;
    write(status < 400 ? 'stdout' : 'stderr', text);
    return status < 400 && (ctlRequest.hasSucceeded?.(text) ?? true) ? 0 : 1;
  } catch (error) {
    write(
      'stderr',
      `no response from the agent on ${socketPath}: ${(error as Error).message}; check \`systemctl status lvs-agent\`\n`,
    );
    return 1;
  }
}

/**
 * Polls the agent's state until the requested drain or failover has finished. Connection errors are retried, because a
 * drain or failover continues while the agent restarts.
 */
async function waitForOutcome(socketPath: string, { pollMs, evaluate }: StateWatch): Promise<CtlResponse> {
  const startedMs = performance.now();
  let answeredMs = startedMs;
  for (; ; await pause(pollMs)) {
    try {
      const { status, text } = await sendRequest(socketPath, { method: 'GET', path: '/v1/state' });
      if (status >= 400) throw new Error(text.trim());
      answeredMs = performance.now();
      const response = evaluate(JSON.parse(text) as AgentState, answeredMs - startedMs);
      if (response !== null) return response;
    } catch (error) {
      if (performance.now() - answeredMs >= AGENT_TIMEOUT_MS) throw error;
    }
  }
}

/** Returns the polling rules for waiting until the hand-over of an instance's MASTER role succeeds or fails. */
function watchFailover(instance: string): StateWatch {
  let progress = NEW_HAND_OVER;
  return {
    pollMs: POLL_INTERVAL_MS,
    evaluate: ({ vrrp }, elapsedMs) => {
      const found = vrrp.instances.find(({ name }) => name === instance);
      if (found !== undefined) progress = updateHandOverProgress(progress, found, elapsedMs);
      const { state, cause, master } = found ?? {
        state: 'unknown',
        cause: 'the VRRP process is not responding',
        master: null,
      };
      const text = `${JSON.stringify({ instance, state, cause, master })}\n`;
      if (progress.outcome === 'given') return { status: 200, text };
      const isLate = elapsedMs > HAND_OVER_TIMEOUT_MS && found?.handingOver === undefined;
      return progress.outcome === 'kept' || isLate ? { status: 409, text } : null;
    },
  };
}

function writeOutput(stream: 'stdout' | 'stderr', text: string): void {
  process[stream].write(text);
}

function parseCtlArguments(argv: readonly string[]): CtlRequest | undefined {
  try {
    const { values, positionals } = parseArgs({
      args: [...argv],
      options: {
        service: { type: 'string', multiple: true },
        reason: { type: 'string' },
        minutes: { type: 'string' },
        for: { type: 'string' },
        timeout: { type: 'string' },
        wait: { type: 'boolean' },
        force: { type: 'boolean' },
      },
      allowPositionals: true,
    });
    return buildRequest(positionals, values);
  } catch {
    return undefined;
  }
}

interface Options extends DrainArguments {
  readonly minutes?: string;
}

const READ_ROUTES: Readonly<Record<string, string>> = {
  status: '/v1/state',
  metrics: '/v1/metrics',
  blocks: '/v1/blocks',
};

function buildRequest([verb = '', ...names]: readonly string[], options: Options): CtlRequest | undefined {
  const readRoute = names.length === 0 && Object.hasOwn(READ_ROUTES, verb) ? READ_ROUTES[verb] : undefined;
  if (readRoute !== undefined) return { method: 'GET', path: readRoute };
  const [firstName, ...otherNames] = names;
  if (verb === 'failover' && firstName !== undefined && otherNames.length === 0)
    return { method: 'POST', path: '/v1/yield', body: { instance: firstName }, watch: watchFailover(firstName) };
  if (verb === 'alert' && names.join() === 'test') return ALERT_TEST_REQUEST;
  if (verb === 'drain') {
    const drain = buildDrainRequest(names, options, getOwner());
    return drain === undefined ? undefined : { method: 'POST', path: '/v1/drain', ...drain };
  }
  const body = buildBody(verb, names, options);
  return body === undefined ? undefined : { method: 'POST', path: `/v1/${verb}`, body };
}

function getOwner(): string {
  return `${userInfo().username} (on the director)`;
}

/** Returns the request body for a subcommand, or undefined if the subcommand or its arguments are invalid. */
function buildBody(verb: string, names: readonly string[], options: Options): object | undefined {
  const { service: services = null, reason = null, minutes } = options;
  const [firstName = null, ...otherNames] = names;
  const forMs = minutes === undefined ? undefined : Number(minutes) * 60_000;
  const bodies: Readonly<Record<string, object | undefined>> = {
    undrain: firstName === null ? undefined : { realservers: names, services },
    block: firstName === null ? undefined : buildBlockBody(names, options),
    unblock: firstName === null || services !== null ? undefined : { networks: names, owner: getOwner() },
    withdraw: takesOnly(names, options, 'reason', 'force')
      ? { owner: getOwner(), reason, force: options.force }
      : undefined,
    announce: takesOnly(names, options) ? {} : undefined,
    hold: otherNames.length > 0 ? undefined : { instance: firstName, owner: getOwner(), reason, forMs },
    release: otherNames.length > 0 ? undefined : { instance: firstName },
    retry: firstName !== null && takesOnly(otherNames, options) ? { instance: firstName } : undefined,
    record: names.join() === 'start' || names.join() === 'stop' ? { on: firstName === 'start' } : undefined,
  };
  return Object.hasOwn(bodies, verb) ? bodies[verb] : undefined;
}

/** Whether the command line has no names, and no other options than these. */
function takesOnly(names: readonly string[], options: Options, ...allowed: readonly string[]): boolean {
  return names.length === 0 && Object.keys(options).every((option) => allowed.includes(option));
}

/** A block applies to all services and has no `--minutes`, so these options are errors and are not ignored. */
function buildBlockBody(networks: readonly string[], options: Options): object | undefined {
  const { reason = null, for: period, force = false, service, minutes } = options;
  const forMs = period === undefined ? null : parseDuration(period);
  if (forMs === undefined || service !== undefined || minutes !== undefined) return undefined;
  return { networks, owner: getOwner(), reason, until: forMs === null ? null : Date.now() + forMs, force };
}

function sendRequest(socketPath: string, { method, path, body, timeoutMs = 15_000 }: CtlRequest): Promise<CtlResponse> {
  return new Promise((resolve, reject) => {
    const httpRequest = request({ socketPath, method, path, agent: false, timeout: timeoutMs }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
      });
      response.on('end', () => resolve({ status: response.statusCode ?? 500, text }));
      response.on('error', reject);
    });
    httpRequest.on('timeout', () => httpRequest.destroy(new Error(`timed out after ${timeoutMs / 1000} s`)));
    httpRequest.on('error', reject);
    httpRequest.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

/**
 * Keeps a run from repeating a rejected login or sudo password. sshd (PerSourcePenalties) and fail2ban ban the address
 * after a few failures, and PAM locks the account. Other failures are not remembered, so callers can retry them.
 */
import { formatEndpoint } from '../../../model/address.ts';
import type { ResolvedHost } from './connection.ts';
import { ConnectionFailure } from './connection-failure.ts';
import { LOGIN_REFUSAL } from './openssh-errors.ts';
import { type WaitLimits, waitFor } from './wait-for-event.ts';

/**
 * A key that has worked in this run gets two more tries, because a host that boots may not know its users yet. With
 * both clients, that makes four failures, which is below fail2ban's default of five.
 */
const RETRIES_OF_PROVEN_KEY = 2;
const RETRY_PAUSE_MS = 65_000;

/** How long other logins wait to see whether a jump host rejects the first one. That login's own host may be down. */
const FIRST_LOGIN_WAIT_MS = 5_000;

interface LoginRecord {
  hasWorked: boolean;
  rejection?: { readonly failure: ConnectionFailure; readonly count: number; readonly atMs: number } | undefined;
  /** Settles when the running attempt ends. It never rejects. */
  running?: Promise<unknown> | undefined;
}

export class RejectedLogins {
  readonly #records = new Map<string, LoginRecord>();
  readonly #isPrompting: () => boolean;

  /** @param isPrompting - whether a login is waiting for the operator */
  constructor(isPrompting: () => boolean) {
    this.#isPrompting = isPrompting;
  }

  /** Runs a login, unless the host or the way to it has rejected one. */
  async guardLogin<Result>(host: ResolvedHost, attempt: () => Promise<Result>): Promise<Result> {
    const [own, gateway] = [this.#get(getLoginKey(host)), this.#getGateway(host)];
    throwIfRejected(gateway, isKeyLogin(host.jumps));
    throwIfRejected(own, isKeyLogin([host]));
    const before = gateway.rejection;
    try {
      const result = await attempt();
      for (const record of [own, gateway]) Object.assign(record, { hasWorked: true, rejection: undefined });
      return result;
    } catch (error) {
      if (isRejection(error) && !isFromGateway(host, error)) recordRejection(own, error);
      // Hosts that share a session to the jump host all get the same failure.
      else if (isRejection(error) && gateway.rejection === before) recordRejection(gateway, error);
      throw error;
    }
  }

  /** Runs a login that opens its own connection to the jump host. Until one has worked, the others wait for it. */
  async guardGateway<Result>(host: ResolvedHost, attempt: () => Promise<Result>): Promise<Result> {
    if (getGatewayKey(host) === undefined) return attempt();
    const gateway = this.#getGateway(host);
    const isProven = gateway.hasWorked && gateway.rejection === undefined;
    if (!isProven && gateway.running !== undefined)
      await waitAtMost(gateway.running, { timeoutMs: FIRST_LOGIN_WAIT_MS, shouldExtend: this.#isPrompting });
    throwIfRejected(gateway, isKeyLogin(host.jumps));
    return track(gateway, attempt(), (error) => isRejection(error) && isFromGateway(host, error));
  }

  /** Starts a program with a sudo or doas password. Until the password has worked, only one start runs at a time. */
  async guardBecome<Result>(host: ResolvedHost, attempt: () => Promise<Result>): Promise<Result> {
    const record = this.#get(JSON.stringify([getLoginKey(host), host.become, host.becomePassword]));
    // Each attempt has its own timeout.
    while (!record.hasWorked && record.running !== undefined) await record.running;
    throwIfRejected(record, false);
    return track(record, attempt(), (error) => /^become-(password-refused|forbidden)$/.test(error.facts.reason.kind));
  }

  #getGateway(host: ResolvedHost): LoginRecord {
    const key = getGatewayKey(host);
    return key === undefined ? { hasWorked: false } : this.#get(`via ${key}`);
  }

  #get(key: string): LoginRecord {
    return this.#records.getOrInsert(key, { hasWorked: false });
  }
}

function track<Result>(
  record: LoginRecord,
  result: Promise<Result>,
  isRejected: (error: ConnectionFailure) => boolean,
): Promise<Result> {
  const running = result
    .then(
      () => Object.assign(record, { hasWorked: true, rejection: undefined }),
      (error: unknown) => error instanceof ConnectionFailure && isRejected(error) && recordRejection(record, error),
    )
    .finally(() => {
      if (record.running === running) record.running = undefined;
    });
  record.running ??= running;
  return running.then(() => result);
}

function recordRejection(record: LoginRecord, failure: ConnectionFailure): void {
  record.rejection = { failure, count: (record.rejection?.count ?? 0) + 1, atMs: performance.now() };
}

function throwIfRejected({ rejection, hasWorked }: LoginRecord, isKey: boolean): void {
  if (rejection === undefined) return;
  const hasRetries = isKey && hasWorked && rejection.count <= RETRIES_OF_PROVEN_KEY;
  if (!hasRetries || performance.now() - rejection.atMs < RETRY_PAUSE_MS) throw rejection.failure;
}

function waitAtMost(promise: Promise<unknown>, limits: WaitLimits): Promise<unknown> {
  const start = (resolve: (value: unknown) => void) => {
    void promise.then(resolve);
    return () => {};
  };
  return waitFor(limits, () => new Error('timed out'), start).catch(() => undefined);
}

function isKeyLogin(hops: readonly ResolvedHost[]): boolean {
  return hops.every(({ password }) => password === null);
}

function isRejection(error: unknown): error is ConnectionFailure {
  if (!(error instanceof ConnectionFailure)) return false;
  const { reason } = error.facts;
  return reason.kind === 'proxy' ? LOGIN_REFUSAL.test(reason.stderr) : error.phase === 'auth';
}

export function isFromGateway(host: ResolvedHost, { facts }: ConnectionFailure): boolean {
  const isOwn = facts.host === host.name && facts.target === formatEndpoint(host.address, host.port);
  return getGatewayKey(host) !== undefined && (!isOwn || facts.reason.kind === 'proxy');
}

function getLoginKey(host: ResolvedHost): string {
  const { user, address, port, identities, password, proxyCommand, jumps, systemSsh } = host;
  return JSON.stringify([user, address, port, identities, password, proxyCommand, systemSsh, jumps.map(getLoginKey)]);
}

/** Identifies the jump hosts of a host, or a ProxyCommand that logs in to one. */
export function getGatewayKey({ jumps, proxyCommand, address, port }: ResolvedHost): string | undefined {
  if (jumps.length > 0) return jumps.map(getLoginKey).join();
  if (proxyCommand === null || !/^(exec )?(\S*\/)?ssh /.test(proxyCommand)) return undefined;
  return proxyCommand.replace(`[${address}]:${port}`, '').replace(`${address}:${port}`, '');
}

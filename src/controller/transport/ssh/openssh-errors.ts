/** Turns the error output of ssh(1) into the same failures that the ssh2 transport reports. */
import type { ResolvedHost } from './connection.ts';
import type { ConnectionFailure } from './connection-failure.ts';
import { type FailureReason, NOT_ALLOWED_ANSWER } from './failure-details.ts';
import { createConnectionFailure } from './open-tcp-or-proxy.ts';

const CONNECT_ERRORS: readonly (readonly [RegExp, FailureReason])[] = [
  [/connection refused/i, { kind: 'refused' }],
  [/no route to host|network is unreachable/i, { kind: 'no-route' }],
  [/could not resolve/i, { kind: 'unknown-name' }],
];

/** The lines in which ssh says why it does not trust a host. */
const HOST_KEY_CAUSE = /^(?:Certificate invalid|No \S+ host key is known|Host key for .* has changed|.* revoked).*/gim;

export const LOGIN_REFUSAL = /permission denied \(|too many authentication/i;

/** What ssh says if its ProxyCommand ends before the host has answered. */
const PROXY_ENDED = /_exchange_identification|closed by UNKNOWN/;

export function classifyLoginError(host: ResolvedHost, stderr: string): ConnectionFailure {
  if (/host key verification failed|REMOTE HOST IDENTIFICATION/i.test(stderr)) {
    const why = stderr.match(HOST_KEY_CAUSE)?.join('; ') ?? 'Host key verification failed.';
    return createConnectionFailure(host, 'hostkey', { kind: 'hostkey-refused', why });
  }
  if (LOGIN_REFUSAL.test(stderr)) return classifyRefusal(host, stderr);
  if (stderr.includes(NOT_ALLOWED_ANSWER)) return createConnectionFailure(host, 'connect', { kind: 'not-allowed' });
  // With a proxy, the error can be about another host, which only ssh's own words name.
  const isDirect = host.jumps.length === 0 && host.proxyCommand === null;
  const known = isDirect ? CONNECT_ERRORS.find(([pattern]) => pattern.test(stderr))?.[1] : undefined;
  const why =
    stderr
      .trim()
      .split(/[\r\n]+/)
      .slice(-3)
      .join('; ') || 'ssh exited without an error message';
  return createConnectionFailure(host, 'connect', known ?? { kind: 'settings', why });
}

function classifyRefusal(host: ResolvedHost, stderr: string): ConnectionFailure {
  const [, user = host.user, address, methods] = /^(\S+)@(\S+): Permission denied \((.*)\)/m.exec(stderr) ?? [];
  const named = host.jumps.find((hop) => hop.address === address);
  const isOnTheWay = PROXY_ENDED.test(stderr);
  if (isOnTheWay && host.jumps.length === 0 && host.proxyCommand !== null)
    return createConnectionFailure(host, 'connect', { kind: 'proxy', command: host.proxyCommand, stderr });
  const jump = isOnTheWay ? (named ?? host.jumps.at(-1)) : address === host.address ? undefined : named;
  const tried = [methods === undefined ? 'ssh' : `ssh; the server accepts ${methods}`];
  const refusing = jump === undefined ? host : { ...jump, isJumpHost: true };
  return createConnectionFailure(refusing, 'auth', { kind: 'auth-refused', user, tried });
}

export function getLastLine(stderr: string): string {
  return stderr.trim().split(/\r?\n/).at(-1) ?? '';
}

/** Finds health check options that are invalid for the kind of check. */
import { type Address, getFamily, parseAddress } from '../../address.ts';
import type { CheckConfig } from '../health-check.ts';

type CheckProblem = readonly [message: string, expected: string];

/**
 * Returns a problem if the target options of a check, such as its address or port, are invalid for that check.
 * @param realserver - the address that is probed unless the check specifies another address
 */
export function findTargetProblem({ kind, target }: CheckConfig, realserver: Address): CheckProblem | undefined {
  const { address, port, from, mark } = target;
  const listSetKeys = (keys: Readonly<Record<string, boolean>>): string =>
    Object.keys(keys)
      .filter((key) => keys[key])
      .map((key) => `\`${key}\``)
      .join(', ');
  if (kind === 'file') {
    const ignoredKeys = listSetKeys({
      connect: address !== null,
      port: port !== null,
      from: from !== null,
      mark: mark !== null,
    });
    return ignoredKeys === ''
      ? undefined
      : [
          `${ignoredKeys} cannot be used in a file check, which only looks for a file on the director`,
          'only the `file` path and timing keys such as `interval`',
        ];
  }
  if (kind === 'script') {
    const ignoredKeys = listSetKeys({ port: port !== null, from: from !== null, mark: mark !== null });
    return ignoredKeys === ''
      ? undefined
      : [
          `${ignoredKeys} cannot be used in a script check, because the script opens its own connections`,
          'a script check without these keys; pass their values as arguments of the command instead',
        ];
  }
  if (kind === 'ping' && (port !== null || (from !== null && from.port !== 0)))
    return ['a ping check cannot have a port', 'a ping check without `port`'];
  const probed = address ?? realserver;
  if (from === null || from.address === null || getFamily(from.address) === getFamily(probed)) return undefined;
  return [
    `cannot probe ${probed} from ${from.address}: the address families differ`,
    'source and destination addresses of the same family',
  ];
}

/** Returns a problem if no reply of a realserver can satisfy the options of a check. */
export function findExpectationProblem(check: CheckConfig): CheckProblem | undefined {
  return findHeadBodyProblem(check) ?? findReplyLengthProblem(check) ?? findDnsExpectProblem(check);
}

function findHeadBodyProblem(check: CheckConfig): CheckProblem | undefined {
  if ((check.kind !== 'http' && check.kind !== 'https') || check.method !== 'HEAD') return undefined;
  const { md5, sha256, body, notBody = null } = check;
  const [key] = Object.entries({ md5, sha256, body, not_body: notBody }).find(([, value]) => value !== null) ?? [];
  if (key === undefined) return undefined;
  return [`\`${key}\` cannot be checked, because the response to a HEAD request has no body`, 'method: GET'];
}

function findReplyLengthProblem(check: CheckConfig): CheckProblem | undefined {
  if (check.kind !== 'udp' || check.maxReplyLength === undefined) return undefined;
  const min = check.minReplyLength ?? (check.expectHex ?? '').length / 2;
  if (min <= check.maxReplyLength) return undefined;
  const key = check.minReplyLength === undefined ? 'expect' : 'min_reply_length';
  return [
    `the check can never pass, because \`${key}\` requires a reply of at least ${min} bytes`,
    `a \`max_reply_length\` of at least ${min}`,
  ];
}

/** Returns a problem if a DNS check expects a value (`expect`) that an A or AAAA record can never contain. */
function findDnsExpectProblem(check: CheckConfig): CheckProblem | undefined {
  if (check.kind !== 'dns' || check.expect === null || (check.type !== 'A' && check.type !== 'AAAA')) return undefined;
  const family = check.type === 'A' ? 4 : 6;
  const found = parseAddress(check.expect);
  if (found !== undefined && getFamily(found) === family) return undefined;
  const other = check.type === 'A' ? 'AAAA' : 'A';
  return [
    `a DNS record of type ${check.type} cannot contain '${check.expect}'`,
    `an IPv${family} address${found === undefined ? '' : `, or type: ${other}`}`,
  ];
}

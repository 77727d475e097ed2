/** Finds health check options that are invalid for the kind of check. */
import { type Address, getFamily, parseAddress } from '../../address.ts';
import type { CheckConfig } from '../virtual-service.ts';

type CheckProblem = readonly [message: string, expected: string];

/** @param realserver - the address to probe unless the check specifies another one */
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
      : [`a file is looked at on the director: ${ignoredKeys} would do nothing`, 'the path and the timing'];
  }
  if (kind === 'script') {
    const ignoredKeys = listSetKeys({ port: port !== null, from: from !== null, mark: mark !== null });
    return ignoredKeys === ''
      ? undefined
      : [`a script makes its own connections: ${ignoredKeys} would do nothing`, 'arguments of the command'];
  }
  if (kind === 'ping' && (port !== null || (from !== null && from.port !== 0)))
    return ['an echo request has no port', 'no port'];
  const probed = address ?? realserver;
  if (from === null || from.address === null || getFamily(from.address) === getFamily(probed)) return undefined;
  return [`${probed} cannot be probed from ${from.address}: it is of the other family`, 'addresses of one family'];
}

/** Rejects an `expect` value that an A or AAAA record can never contain. */
export function findDnsExpectProblem(check: CheckConfig): CheckProblem | undefined {
  if (check.kind !== 'dns' || check.expect === null || (check.type !== 'A' && check.type !== 'AAAA')) return undefined;
  const family = check.type === 'A' ? 4 : 6;
  const found = parseAddress(check.expect);
  if (found !== undefined && getFamily(found) === family) return undefined;
  const other = check.type === 'A' ? 'AAAA' : 'A';
  return [
    `a record of type ${check.type} never holds '${check.expect}'`,
    `an IPv${family} address${found === undefined ? '' : `, or type: ${other}`}`,
  ];
}

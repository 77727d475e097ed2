/** Reads and checks the networks on the command line of `lvsctl block` and `lvsctl unblock`. */

import { getFamily } from '../../../model/address.ts';
import { findBlockObjections, MAX_BLOCKS } from '../../../model/config/block-policy.ts';
import {
  type ClientNetwork,
  describeInvalidNetwork,
  formatClientNetwork,
  parseClientNetwork,
} from '../../../model/config/client-network.ts';
import type { Config } from '../../../model/config/config.ts';
import { getServiceFamily } from '../../../model/config/listeners.ts';
import { EXIT } from '../../output/exit-code.ts';
import { Failure } from '../../output/expected-error.ts';
import type { Output } from '../../output/output.ts';

/**
 * Returns the networks without duplicates, and tells the user about each one that is written differently from now on.
 * @throws Failure (bad input) that lists every invalid argument
 */
export function requireNetworks(texts: readonly string[], output: Output): ClientNetwork[] {
  const problems = texts.filter((text) => parseClientNetwork(text) === undefined).map(describeInvalidNetwork);
  if (problems.length > 0) throw new Failure(EXIT.badInput, problems.join('; '));
  const networks = new Map<string, ClientNetwork>();
  for (const text of texts) {
    const network = parseClientNetwork(text);
    if (network === undefined) continue;
    const canonical = formatClientNetwork(network);
    if (canonical !== text.replace(/\/(32|128)$/, '') && canonical !== text) output.note(`${text} means ${canonical}`);
    networks.set(canonical, network);
  }
  if (networks.size > MAX_BLOCKS)
    throw new Failure(EXIT.badInput, `expected at most ${MAX_BLOCKS} addresses, but there are ${networks.size}`);
  return [...networks.values()];
}

/**
 * @returns warnings about the networks
 * @throws Failure (policy) if a network must not be blocked
 */
export function checkNetworks(config: Config, networks: readonly ClientNetwork[], isForced: boolean): string[] {
  const objections = findBlockObjections(config, networks);
  const refusals = objections.filter(({ isForceable }) => !(isForced && isForceable));
  if (refusals.length > 0) {
    const hints = refusals.every(({ isForceable }) => isForceable) ? ['use --force to block anyway'] : [];
    throw new Failure(EXIT.policy, `nothing was blocked: ${refusals.map(({ message }) => message).join('; ')}`, hints);
  }
  const served = new Set(config.services.map(getServiceFamily));
  const unserved = new Set(networks.map(({ address }) => getFamily(address)).filter((family) => !served.has(family)));
  return [
    ...objections.map(({ message }) => message),
    ...[...unserved].map(
      (family) => `the topology has no IPv${family} service, so an IPv${family} block has no effect yet`,
    ),
  ];
}

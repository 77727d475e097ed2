/** Validation rules for tunnels. */
import type { Rule, RuleContext } from './rule.ts';

/**
 * Reports services that use different GRE checksum settings for the same realserver. A realserver has one GRE device
 * per address. The device accepts either packets with a checksum or packets without one, but not both.
 */
function checkGreChecksums({ config, report }: RuleContext): void {
  const first = new Map<string, { readonly service: string; readonly checksum: boolean }>();
  for (const { name: service, mode, tunnel, realservers } of config.services) {
    if (mode !== 'tun' || tunnel.type !== 'gre') continue;
    const other = realservers.find(({ name }) => (first.get(name)?.checksum ?? tunnel.checksum) !== tunnel.checksum);
    if (other !== undefined) {
      const message = `realserver ${other.name} is also in service ${first.get(other.name)?.service}, which uses GRE ${tunnel.checksum ? 'without' : 'with'} a checksum; a realserver cannot accept GRE packets both with and without a checksum`;
      report(['services', service, 'tunnel'], message, {
        expected: 'the same `checksum` in both services, or another tunnel `type`',
      });
    }
    for (const { name } of realservers) first.getOrInsert(name, { service, checksum: tunnel.checksum });
  }
}

export const TUNNEL_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: checkGreChecksums },
];

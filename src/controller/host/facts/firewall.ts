/** Reads the firewall rules of a host. */

import { type RuleKind, renderFirewallListing } from '../../../model/firewall/firewall-listing.ts';
import { type FirewallRules, parseFirewallListing } from '../../../model/firewall/parse-listing.ts';
import type { Fact } from './host-fact-interface.ts';

export const ALL_RULES: readonly RuleKind[] = ['filter', 'nat', 'mark'];

export const firewallFact: Fact<readonly RuleKind[], FirewallRules> = {
  name: 'firewall',
  script: renderFirewallListing,
  parse: parseFirewallListing,
};

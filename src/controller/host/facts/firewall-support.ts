/** Reads what a host lacks to load firewall rules, and whether a change of firewalld was interrupted. */
import { FIREWALLD_PENDING_FILE } from '../../../model/firewall-constants.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { modulesFact } from './kernel-modules.ts';

export interface FirewallSupport {
  readonly absentModules: readonly string[];
  readonly isFirewalldPending: boolean;
}

/** A module is tested only if it matters, because that starts processes. It needs a module folder. */
export const firewallSupportFact: Fact<{ readonly isDirector: boolean }, FirewallSupport> = {
  name: 'firewall support',
  script: ({ isDirector }) => `[ ! -e ${FIREWALLD_PENDING_FILE} ] || echo pending
${isDirector ? TEST_MODULES : ':'}`,
  parse: (printed) => ({
    absentModules: Object.entries(modulesFact.parse(printed)).flatMap(([name, state]) =>
      state === 'absent' ? [name] : [],
    ),
    isFirewalldPending: splitNonEmptyLines(printed).includes('pending'),
  }),
};

const TEST_MODULES = `read -r v </proc/sys/kernel/osrelease
[ -d "/lib/modules/$v" ] && ! command -v iptables-legacy-restore >/dev/null && {
${modulesFact.script(['nf_tables'])}
}
[ -d "/lib/modules/$v" ] && [ -d /run/firewalld ] && {
${modulesFact.script(['xt_CT', 'xt_addrtype', 'xt_u32'])}
[ ! -d /sys/module/nf_tables ] || { ${modulesFact.script(['nft_compat'])}; }
}
:`;

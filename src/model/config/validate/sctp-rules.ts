/** Validation rules for SCTP services. */
import type { Rule, RuleContext } from './rule.ts';

/**
 * SCTP looks up its route before it chooses a source address (net/sctp/protocol.c, sctp_v4_get_dst). The policy rule
 * for packets from the RIP therefore does not match, and replies bypass the director. Measured: the client aborts.
 */
function checkSctpWithNat({ config, report }: RuleContext): void {
  for (const { name, mode, listen } of config.services) {
    const index = listen.findIndex(({ protocol }) => protocol === 'sctp');
    if (mode !== 'nat' || index === -1) continue;
    report(
      ['services', name, 'listen', index],
      'SCTP does not work with NAT, because its replies bypass the director',
      {
        expected: 'mode: dr or tun',
      },
    );
  }
}

export const SCTP_RULES: readonly Rule[] = [{ needs: [], check: checkSctpWithNat }];

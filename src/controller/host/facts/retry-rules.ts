/** Reads the firewall rules of `retry_refused` (see ../desired/retry-script.ts). */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface RetryRuleFacts {
  /** The versions of the loaded rules. */
  readonly labels: readonly string[];
  /** Whether the host has neither nftables nor iptables with the necessary modules. */
  readonly isUnable: boolean;
}

/** The query is `RETRY_QUERY`, which shares its names with the rules. */
export const retryRulesFact: Fact<string, RetryRuleFacts> = {
  name: 'retry rules',
  script: (query) => query,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    return {
      labels: lines.flatMap((line) => /^label (.+)$/.exec(line)?.[1] ?? []),
      isUnable: lines.includes('unable'),
    };
  },
};

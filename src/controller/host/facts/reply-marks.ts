/** Reads the rules that route the NAT replies of published ports (see ../desired/reply-marks.ts). */
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface ReplyMarkFacts {
  /** Whether the host may pass requests on with a NAT rule, or has needed the rules before. */
  readonly isNeeded: boolean;
  readonly hasPolicyRule: boolean;
  /** The labels of the firewall rules. */
  readonly labels: readonly string[];
}

/** The query is the script from `renderReplyMarkQuery`, which shares its tests with the realserver's boot script. */
export const replyMarksFact: Fact<string, ReplyMarkFacts> = {
  name: 'reply marks',
  script: (query) => query,
  parse(printed) {
    const lines = splitNonEmptyLines(printed);
    const labels = lines.flatMap((line) => /^label (.+)$/.exec(line)?.[1] ?? []);
    return { isNeeded: lines.includes('needed'), hasPolicyRule: lines.includes('rule'), labels };
  },
};

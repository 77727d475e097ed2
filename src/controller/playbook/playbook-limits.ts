/** The limits on a playbook, in addition to those on every input file. See docs/reference/input-limits.md. */
import { INPUT_LIMITS } from '../../model/input-limits.ts';

export const PLAYBOOK_LIMITS = {
  /** Tasks in a playbook. A file that is included twice counts twice. */
  tasks: 20_000,
  /** Characters in a playbook together with the files that it loads. */
  totalCharacters: INPUT_LIMITS.fileBytes,
  /** Levels of blocks and includes. */
  taskNesting: 20,
  loopItems: 10_000,
  /** Characters in the source of one template. Its parsed form needs up to 100 bytes for each. */
  templateSource: 1024 * 1024,
  /** Levels of macro calls, and of variables that refer to other variables. */
  templateNesting: 100,
  /** Items in a list that a template computes. */
  listItems: 1_000_000,
  integerDigits: 4000,
  /** Processor time of one template or regular expression. It ends work that the count of steps underestimates. */
  processorMs: 1000,
} as const;

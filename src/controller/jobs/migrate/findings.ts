/** The result of one verification before a migration. */

export interface Findings {
  /** These block the migration. */
  readonly problems: readonly string[];
  /** These block the migration unless `--accept-loss` has their name. */
  readonly losses: readonly { readonly name: string; readonly message: string }[];
  readonly warnings: readonly string[];
}

/** Joins findings, and removes repeated messages. */
export function combineFindings(all: readonly Partial<Findings>[]): Findings {
  const losses = all.flatMap((findings) => findings.losses ?? []);
  return {
    problems: [...new Set(all.flatMap(({ problems = [] }) => problems))],
    losses: [...new Map(losses.map((loss) => [loss.message, loss])).values()],
    warnings: [...new Set(all.flatMap(({ warnings = [] }) => warnings))],
  };
}

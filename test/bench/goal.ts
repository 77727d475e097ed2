/** A performance goal, and whether the measurements met it. */
export interface Goal {
  readonly text: string;
  readonly met: boolean;
  /** Set for a promise of the manual, such as that no connection is lost. A slow machine is no excuse for it. */
  readonly isPromise?: true;
}

export function formatGoal({ text, met }: Goal): string {
  return `${met ? '✓' : '✗'} ${text}`;
}

/** Makes the benchmark exit with code 1 if it has broken a promise. */
export function enforcePromises(goals: readonly Goal[]): void {
  for (const { text } of goals.filter(({ met, isPromise }) => isPromise && !met)) {
    console.error(`broken promise: ${text}`);
    process.exitCode = 1;
  }
}

export function reportPromise(text: string, met: boolean): void {
  console.log(formatGoal({ text, met }));
  enforcePromises([{ text, met, isPromise: true }]);
}

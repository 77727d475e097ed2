/** A performance goal, and whether the measurements met it. */
export interface Goal {
  readonly text: string;
  readonly met: boolean;
}

export function formatGoal({ text, met }: Goal): string {
  return `${met ? '✓' : '✗'} ${text}`;
}

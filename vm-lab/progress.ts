/** Who is told what is going on; the subject is `image` or a machine. */
export interface ProgressReporter {
  update(subject: string, message: string): void;
  done(subject: string, message: string): void;
}

export const SILENT_PROGRESS: ProgressReporter = { update: () => {}, done: () => {} };

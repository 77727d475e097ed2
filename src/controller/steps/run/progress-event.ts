/** The progress events of a run. They are shown to the operator and stored in the run history. */
import type { Change } from '../../host/operations/host-operation-interface.ts';

export type RunEvent =
  /** A new stage starts. */
  | { readonly type: 'stage'; readonly name: string }
  | { readonly type: 'doing'; readonly host: string; readonly what: string }
  /** One step of the script that is running on the host has succeeded. A step can consist of several commands. */
  | {
      readonly type: 'step';
      readonly host: string;
      readonly what: string;
      readonly step: string;
      readonly done?: string;
    }
  | { readonly type: 'changed'; readonly host: string; readonly what: string; readonly changes: readonly Change[] }
  /** Something that the operator must attend to, although the run continues. */
  | { readonly type: 'warning'; readonly message: string }
  | { readonly type: 'failed'; readonly host: string; readonly message: string; readonly hints: readonly string[] };

/** What a run tells as it goes: shown to people, or one a line with --json. */
import type { ModuleResult } from '../definition/module.ts';

/** ignored: failed, and the playbook says to go on. */
export type TaskStatus = 'ok' | 'changed' | 'skipped' | 'failed' | 'ignored' | 'unreachable';

export type PlayEvent =
  | { readonly type: 'play'; readonly name: string; readonly hosts: readonly string[] }
  | { readonly type: 'task'; readonly name: string; readonly handler: boolean; readonly place: string }
  | {
      readonly type: 'result';
      readonly host: string;
      readonly task: string;
      readonly status: TaskStatus;
      /** Of a loop: one item's result; the whole task's has none. */
      readonly item?: string;
      /** null: the task says no_log. */
      readonly result: ModuleResult | null;
    }
  /** A host begins a task; others may still be at an earlier one. */
  | { readonly type: 'at'; readonly host: string; readonly task: string }
  | { readonly type: 'doing'; readonly host: string; readonly what: string }
  | { readonly type: 'note'; readonly text: string };

/** What is counted for PLAY RECAP. */
export interface RecapCounts {
  ok: number;
  changed: number;
  unreachable: number;
  failed: number;
  skipped: number;
  rescued: number;
  ignored: number;
}

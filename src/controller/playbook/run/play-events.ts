/** The events that a playbook run emits. They are rendered for the operator, or printed one per line with --json. */
import type { ModuleResult } from '../definition/module-result.ts';

/**
 * The status of a finished task on one host. `ignored` means that the task failed but the playbook ignores the failure.
 */
export type TaskStatus = 'ok' | 'changed' | 'skipped' | 'failed' | 'ignored' | 'unreachable';

export type PlayEvent =
  | { readonly type: 'play'; readonly name: string; readonly hosts: readonly string[] }
  | { readonly type: 'task'; readonly name: string; readonly handler: boolean; readonly place: string }
  | {
      readonly type: 'result';
      readonly host: string;
      readonly task: string;
      readonly status: TaskStatus;
      /** The label of the loop item that this result belongs to. Absent if the result is for the whole task. */
      readonly item?: string;
      /** The module's result. Null if the task has `no_log`. */
      readonly result: ModuleResult | null;
    }
  /** A host has started a task. Other hosts may still be running an earlier task. */
  | { readonly type: 'at'; readonly host: string; readonly task: string }
  | { readonly type: 'doing'; readonly host: string; readonly what: string }
  | { readonly type: 'note'; readonly text: string };

/** The per-host counters shown in PLAY RECAP. */
export interface RecapCounts {
  ok: number;
  changed: number;
  unreachable: number;
  failed: number;
  skipped: number;
  rescued: number;
  ignored: number;
}

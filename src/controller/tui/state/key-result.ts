/** What a key press causes: a change of the UI state, or a request that the caller must execute. */
import type { ClusterOperation } from './cluster-operation.ts';
import type { Action } from './ui-state.ts';

/** A pressed key: either a character, or the name of a special key such as `up`, `page-down`, `enter` or `ctrl-c`. */
export type Key = string;

export type Effect =
  | { readonly type: 'quit' }
  | { readonly type: 'interrupt' }
  | { readonly type: 'suspend' }
  | { readonly type: 'refresh' }
  | { readonly type: 'shell'; readonly host: string }
  | { readonly type: 'execute'; readonly operation: ClusterOperation };

export type KeyResult = Action | Effect;

export function isEffect(step: KeyResult): step is Effect {
  return ['quit', 'interrupt', 'suspend', 'refresh', 'shell', 'execute'].includes(step.type);
}

export function showNote(note: string): KeyResult[] {
  return [{ type: 'show-note', note }];
}

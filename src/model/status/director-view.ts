/** The result of asking one director for its state. */
import type { AgentState } from './agent-state.ts';
import type { UnmanagedDirector } from './keepalived-director-status.ts';

export interface ReadDirector {
  readonly director: string;
  readonly state: AgentState;
}

/** It has no `state`, so that no caller can take it for a director without roles, drains or connections. */
export interface UnreadDirector {
  readonly director: string;
  /** Why the state could not be read. */
  readonly silence: string;
  /** Set if the agent accepts a request, but does not answer it. */
  readonly isHung?: true;
  /** Set if the director runs keepalived instead of an agent. */
  readonly foreign?: UnmanagedDirector;
}

export type DirectorView = ReadDirector | UnreadDirector;

export function isRead(view: DirectorView): view is ReadDirector {
  return 'state' in view && view.state !== null;
}

export function isUnread(view: DirectorView): view is UnreadDirector {
  return !isRead(view);
}

/** Leaves out the unread directors. The caller must report them, or draw no conclusion from what is missing. */
export function listReadStates(views: readonly DirectorView[]): AgentState[] {
  return views.filter(isRead).map(({ state }) => state);
}

/** @returns null if the director was not read */
export function findReadState(views: readonly DirectorView[], director: string): AgentState | null {
  return views.filter(isRead).find((view) => view.director === director)?.state ?? null;
}

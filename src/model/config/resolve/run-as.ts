/** Converts the keys `user`, `group` and `unconfined` of a command. */
import type { RunAs } from '../run-as.ts';

interface RawRunAs {
  readonly user: string;
  readonly group: string | undefined;
  readonly unconfined: boolean;
}

export function resolveRunAs({ user, group, unconfined }: RawRunAs): RunAs {
  return { user, ...(group !== undefined && { group }), ...(unconfined && { unconfined }) };
}

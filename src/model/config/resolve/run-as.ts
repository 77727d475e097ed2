/** Converts the keys that say how a command runs. */

import type { NotifyOptions } from '../notify-options.ts';
import { DEFAULT_NOTIFY_TIMEOUT_MS } from '../notify-timeout.ts';
import type { RunAs } from '../run-as.ts';

interface RawRunAs {
  readonly user: string;
  readonly group: string | undefined;
  readonly unconfined: boolean;
}

export function resolveRunAs({ user, group, unconfined }: RawRunAs): RunAs {
  return { user, ...(group !== undefined && { group }), ...(unconfined && { unconfined }) };
}

export function resolveNotifyOptions({
  timeout,
  ...runAs
}: RawRunAs & { readonly timeout: number | 'none' }): NotifyOptions {
  if (timeout === DEFAULT_NOTIFY_TIMEOUT_MS) return resolveRunAs(runAs);
  return { ...resolveRunAs(runAs), ...(timeout === 'none' ? { timeout } : { timeoutMs: timeout }) };
}

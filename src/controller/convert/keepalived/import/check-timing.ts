/** Computes the timing that keepalived uses for a checker. */

import { type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import { formatDuration } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { MAX_TIMER_SECONDS, type NumberRule, readInteger, readSeconds, readWholeSeconds, UINT_MAX } from './numbers.ts';
import type { Statement } from './statement-parser.ts';

type TimingKey = 'interval' | 'timeout' | 'retries' | 'retry_delay' | 'warmup' | 'misc_timeout';
type Handler = (statement: Statement) => void;

/** The timing that keepalived.conf sets. A checker inherits it from its real_server and virtual_server. */
export type Timing = Readonly<Partial<Record<TimingKey, Entry | undefined>>>;

const MICROSECOND = 1e-6;
const DAY_SECONDS = 86_400;
const PAUSE: NumberRule = { range: [0, Number.MAX_SAFE_INTEGER], supported: [0, DAY_SECONDS] };

const DURATIONS: Readonly<Record<Exclude<TimingKey, 'retries' | 'misc_timeout'>, NumberRule>> = {
  interval: { range: [MICROSECOND, Number.MAX_SAFE_INTEGER], supported: [0.1, DAY_SECONDS] },
  timeout: { range: [MICROSECOND, MAX_TIMER_SECONDS], supported: [0.1, DAY_SECONDS] },
  retry_delay: PAUSE,
  warmup: PAUSE,
};

function createDurationHandler(state: { timing: Timing }, key: keyof typeof DURATIONS, notes: ImportNotes): Handler {
  return (statement) => {
    const ms = readSeconds(statement, DURATIONS[key], notes);
    if (ms !== undefined) state.timing = { ...state.timing, [key]: entry(key, formatDuration(ms), statement.at) };
  };
}

export function createScriptTimeoutHandler(state: { timing: Timing }, notes: ImportNotes): Handler {
  return (statement) => {
    const ms = readWholeSeconds(statement, { range: [0, MAX_TIMER_SECONDS] }, notes);
    if (ms === undefined) return;
    // 0 selects the default.
    const timeout = ms === 0 ? undefined : entry('misc_timeout', formatDuration(ms), statement.at);
    state.timing = { ...state.timing, misc_timeout: timeout };
  };
}

/** Returns the handlers for the timing keywords, which are valid in a virtual_server, a real_server and a checker. */
export function createTimingHandlers(
  state: { timing: Timing },
  place: 'checker' | 'server',
  notes: ImportNotes,
): Record<'delay_loop' | 'connect_timeout' | 'warmup' | 'delay_before_retry' | 'retry', Handler> {
  return {
    delay_loop: createDurationHandler(state, 'interval', notes),
    connect_timeout: createDurationHandler(state, 'timeout', notes),
    warmup: createDurationHandler(state, 'warmup', notes),
    delay_before_retry: createDurationHandler(state, 'retry_delay', notes),
    retry: (statement) => {
      if (place === 'server' && statement.words[1] === '0')
        return notes.add(
          'harmless',
          statement.at,
          'retry 0',
          'keepalived accepts 0 only in a checker, and ignores it here',
        );
      const rule =
        place === 'server' ? ({ range: [1, UINT_MAX], isStrict: true } as const) : ({ range: [0, UINT_MAX] } as const);
      const count = readInteger(statement, { ...rule, supported: [0, 100] }, notes);
      if (count !== undefined) state.timing = { ...state.timing, retries: entry('retries', count, statement.at) };
    },
  };
}

/** keepalived's defaults (check_data.c, check_api.c, check_http.c, check_dns.c and check_misc.c). */
const DEFAULT_INTERVAL = '1m';
const DEFAULT_TIMEOUT = '5s';
const DEFAULT_RETRIES: Readonly<Record<string, number>> = { DNS_CHECK: 3, MISC_CHECK: 0 };
const DEFAULT_RETRY_DELAYS: Readonly<Record<string, string>> = { HTTP_GET: '3s', SSL_GET: '3s' };

/** Returns the complete timing of a checker as topology entries. */
export function resolveTiming(checker: string, own: Timing, service: Timing, at: Origin): Entry[] {
  const interval = own.interval ?? entry('interval', DEFAULT_INTERVAL, at);
  // A script ignores connect_timeout. By default, it may run for the interval of its virtual_server.
  const scriptTimeout = (own.misc_timeout ?? service.interval)?.draft ?? DEFAULT_INTERVAL;
  const timeout = checker === 'MISC_CHECK' ? scriptTimeout : (own.timeout?.draft ?? DEFAULT_TIMEOUT);
  const retryDelay = checker === 'DNS_CHECK' ? interval.draft : (DEFAULT_RETRY_DELAYS[checker] ?? '1s');
  return [
    interval,
    entry('timeout', timeout, at),
    own.retries ?? entry('retries', DEFAULT_RETRIES[checker] ?? 1, at),
    own.retry_delay ?? entry('retry_delay', retryDelay, at),
    // In keepalived, one successful check is always enough.
    entry('rise', 1, at),
    entry('flap_damping', false, at),
    ...(own.warmup === undefined ? [] : [own.warmup]),
  ];
}

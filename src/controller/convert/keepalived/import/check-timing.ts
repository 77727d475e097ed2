/** Computes the timing that keepalived uses for a checker. */

import { formatDuration } from '../../../../model/config/duration.ts';
import { MAX_TIMER_SECONDS, type NumberRule, UINT_MAX } from '../../../../model/config/keywords/keyword-row.ts';
import { TIMING_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { type Entry, entry, type Origin } from '../../editable-yaml-tree.ts';
import type { KeywordHandlers } from './block-reader.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries, nestEntries } from './key-reader.ts';
import { readInteger, readWholeSeconds } from './numbers.ts';
import type { Statement } from './statement-parser.ts';

type Handler = (statement: Statement) => void;

export function createScriptTimeoutHandler(timing: KeyEntries, notes: ImportNotes): Handler {
  return (statement) => {
    const ms = readWholeSeconds(statement, { range: [0, MAX_TIMER_SECONDS] }, notes);
    // 0 selects the default.
    if (ms !== undefined)
      timing['misc_timeout'] = ms === 0 ? undefined : entry('misc_timeout', formatDuration(ms), statement.at);
  };
}

/** Returns the handlers for the timing keywords. A checker inherits them from its real_server and virtual_server. */
export function createTimingHandlers(
  timing: KeyEntries,
  place: 'checker' | 'server',
  notes: ImportNotes,
): KeywordHandlers & { readonly retry: Handler } {
  return {
    ...createKeyHandlers(TIMING_KEYWORDS, timing, notes),
    retry: (statement) => {
      const reason = 'keepalived accepts 0 only in a checker, and ignores it here';
      if (place === 'server' && statement.words[1] === '0')
        return notes.add('harmless', statement.at, 'retry 0', reason);
      const rule: NumberRule = place === 'server' ? { range: [1, UINT_MAX], isStrict: true } : { range: [0, UINT_MAX] };
      const count = readInteger(statement, { ...rule, supported: [0, 100] }, notes);
      if (count !== undefined) timing['retries'] = entry('retries', count, statement.at);
    },
  };
}

/** keepalived's defaults (check_data.c, check_api.c, check_http.c, check_dns.c and check_misc.c). */
const DEFAULT_INTERVAL = '1m';
const DEFAULT_TIMEOUT = '5s';
const DEFAULT_RETRIES: Readonly<Record<string, number>> = { DNS_CHECK: 3, MISC_CHECK: 0 };
const DEFAULT_RETRY_DELAYS: Readonly<Record<string, string>> = { HTTP_GET: '3s', SSL_GET: '3s' };

export function resolveTiming(checker: string, own: KeyEntries, service: KeyEntries, at: Origin): Entry[] {
  const interval = own['interval'] ?? entry('interval', DEFAULT_INTERVAL, at);
  // A script ignores connect_timeout. By default, it may run for the interval of its virtual_server.
  const scriptTimeout = (own['misc_timeout'] ?? service['interval'])?.draft ?? DEFAULT_INTERVAL;
  const timeout = checker === 'MISC_CHECK' ? scriptTimeout : (own['timeout']?.draft ?? DEFAULT_TIMEOUT);
  const retryDelay = checker === 'DNS_CHECK' ? interval.draft : (DEFAULT_RETRY_DELAYS[checker] ?? '1s');
  return nestEntries(TIMING_KEYWORDS, {
    retries: entry('retries', DEFAULT_RETRIES[checker] ?? 1, at),
    retry_delay: entry('retry_delay', retryDelay, at),
    ...own,
    interval,
    timeout: entry('timeout', timeout, at),
    // In keepalived, one successful check is always enough.
    rise: entry('rise', 1, at),
    flap_damping: entry('flap_damping', false, at),
  });
}

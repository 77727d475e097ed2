/** Compact formats for numbers and times. Does no I/O. */

/** Formats a count as `12`, `12345` or `1.2M`. Values below 100,000 are exact. */
export function formatCount(value: number): string {
  const whole = Math.round(value);
  return whole < 100_000 ? String(whole) : formatShortCount(whole);
}

/** Formats a count in at most four characters, as `999`, `1.2k` or `12M`. */
export function formatShortCount(value: number): string {
  const whole = Math.round(value);
  if (whole < 1_000) return String(whole);
  const unit = ['k', 'M', 'G', 'T', 'P'].find((_name, index) => whole < 1_000 ** (index + 2)) ?? 'P';
  const scaled = whole / 1_000 ** ('kMGTP'.indexOf(unit) + 1);
  return `${scaled < 9.95 ? scaled.toFixed(1) : Math.max(10, Math.floor(scaled))}${unit}`;
}

export function formatLatency(latencyMs: number | null): string {
  return latencyMs === null ? '-' : `${latencyMs.toFixed(latencyMs < 10 ? 1 : 0)}ms`;
}

/** A share above 0 is never shown as 0%. */
export function formatPercent(share: number): string {
  return share > 0 && share < 0.005 ? '<1%' : `${Math.round(share * 100)}%`;
}

export function formatRate(value: number | null): string {
  return value === null ? '-' : formatCount(value);
}

/** Formats the time of day in UTC, like all times in lvsctl. */
export function formatTime(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(11, 19);
}

export function formatDateTime(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, 19).replace('T', ' ');
}

/** Formats a time as `09:39:25`, or as `11-20 09:39:25` if it is not today. */
export function formatEventTime(epochMs: number, nowMs: number): string {
  const date = formatDateTime(epochMs);
  return date.startsWith(formatDateTime(nowMs).slice(0, 10)) ? formatTime(epochMs) : date.slice(5);
}

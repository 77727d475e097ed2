/** Returns the Unix time in fractional milliseconds, based on the monotonic clock. */
export function nowMs(): number {
  return performance.timeOrigin + performance.now();
}

/**
 * Reads a host's current time by adding the uptime to the boot time (proc_stat(5), proc_uptime(5)). This avoids
 * starting a `date` process.
 */
import type { Fact } from './host-fact-interface.ts';

/**
 * The host's time in milliseconds since the Unix epoch, or null if unknown. The actual time may be up to {@link
 * CLOCK_RESOLUTION_MS} later.
 */
export type ClockFact = number | null;

/** The largest error of a host's time. The kernel reports the boot time in whole seconds. */
export const CLOCK_RESOLUTION_MS = 1_010;

export const clockFact: Fact<{ readonly root?: string } | null, ClockFact> = {
  name: 'clock',
  script: (query) => {
    const root = query?.root ?? '';
    return `[ ! -r ${root}/proc/stat ] || [ ! -r ${root}/proc/uptime ] || {
  while read -r k v; do
    case $k in btime) echo "boot $v" ;; esac
  done <${root}/proc/stat
  read -r v k <${root}/proc/uptime && echo "up $v"
}
:`;
  },
  parse(printed) {
    const readNumber = (key: string): number =>
      Number(new RegExp(`^${key} ([\\d.]+)$`, 'm').exec(printed)?.[1] ?? 'none');
    const ms = Math.round((readNumber('boot') + readNumber('up')) * 1000);
    return Number.isFinite(ms) ? ms : null;
  },
};

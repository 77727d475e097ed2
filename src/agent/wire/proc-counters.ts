/** Parses the counters of CPU time and dropped packets in /proc (proc(5)). An empty text has no counters. */

export interface CoreTime {
  readonly busy: number;
  readonly total: number;
}

/** Parses /proc/stat. Time that the hypervisor has taken counts as busy, because the director could not use it. */
export function parseCoreTimes(text: string): CoreTime[] {
  return (text.match(/^cpu\d+ .*/gm) ?? []).map((line) => {
    // The later columns are the times of guests, which the first ones include.
    const times = line.split(/ +/).slice(1, 9).map(Number);
    const [, , , idle = 0, waiting = 0] = times;
    const total = times.reduce((sum, time) => sum + time, 0);
    return { busy: total - idle - waiting, total };
  });
}

/** Parses /proc/net/dev. A packet with an error counts as dropped. */
export function parseInterfaceDrops(text: string): Map<string, Record<'receive' | 'send', number>> {
  return new Map(
    [...text.matchAll(/^ *([^\s:]+): *(\d.*)/gm)].map(([, name = '', counters = '']) => {
      const at = (column: number): number => Number(counters.split(/ +/)[column] ?? 0);
      return [name, { receive: at(2) + at(3), send: at(10) + at(11) }];
    }),
  );
}

/** Parses /proc/net/softnet_stat. */
export function parseBacklogDrops(text: string): number | undefined {
  return sumHexColumn(text.trim().split('\n'), 1);
}

/** Parses /proc/net/stat/nf_conntrack. */
export function parseConntrackDrops(text: string): number | undefined {
  const [titles = '', ...cores] = text.trim().split('\n');
  return sumHexColumn(cores, titles.split(/ +/).indexOf('drop'));
}

function sumHexColumn(lines: readonly string[], column: number): number | undefined {
  const sum = lines.reduce((all, line) => all + Number.parseInt(line.split(/ +/)[column] ?? '', 16), 0);
  return lines.length === 0 || Number.isNaN(sum) ? undefined : sum;
}

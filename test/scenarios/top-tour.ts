/**
 * A key sequence that visits every view and read-only key of `lvsctl top`. It assumes directors lb1 and lb2, and one
 * service `http` with realservers web1 and web2.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Steps of keys to press and the expected screen. Each step continues from the previous one. */
export type Tour = readonly (readonly [keys: readonly string[], seen: RegExp])[];

export const TOUR: Tour = [
  [['1'], /─ Services ─[\s\S]*─ VIPs ─.*─ Share of http ─[\s\S]*─ Events ─/],
  [['o'], /^sync {2}eth1 {2}lb1 (?:● sends and receives|✗ misses lb2) {2}lb2 /m],
  [['j', 'j'], /^3\/3 /m],
  [['k'], /^2\/3 /m],
  [['G'], /^3\/3 /m],
  [['g'], /^1\/3 /m],
  [['Down', 'NPage'], /^3\/3 /m],
  [['PPage', 'Up'], /^1\/3 /m],
  [['End'], /^3\/3 /m],
  [['Home'], /^1\/3 /m],
  [['Tab'], /counters: lb1/],
  [['Tab', 'Tab'], /lb1:Weight .* lb2:Weight/],
  [['Tab'], /counters: serving director/],
  [['/', 'w', 'e', 'b', '2', 'Enter'], /http.*\n(?!.*web1).*web2[\s\S]*\/web2/],
  [['Escape'], /web1/],
  [['/', '!', 'w', 'e', 'b', '2', 'Enter'], /http.*\n.*web1.*\n(?!.*web2)/],
  [['Escape', '>', '>', '>'], /Weight▼/],
  [['r'], /Weight▲/],
  [['r', '<', '<', '<'], /Weight {2}/],
  [['j', 'Space', 'Space'], /2 marked/],
  [['Escape'], /^3\/3 {2}\?/m],
  [['p'], /PAUSED/],
  [['p', '+'], /every 2s/],
  [['-'], /every 1s/],
  [['o'], /─ Checks of web2 ─/],
  [['a'], /^(?:no alarms|[▲?] {2}\S)/m],
  [['Escape', '?'], /services: virtual services .*[\s\S]*PgUp PgDn/],
  [['Escape', 'g', 'j', 'd'], /Realserver {2}web1[\s\S]*http .*: up for/],
  [['Escape', 'Enter'], /Checks of web1/],
  [['Escape'], /─ Services ─.*\n.*Scheduler/],
  [['2'], /CPS +InPPS +OutPPS +InBPS +OutBPS/],
  [['3'], /Realserver +Service +Director +Health.*\n.*web1 +http +lb1 +● up/],
  [['4', 'd'], /Instance +public, VRID 51/],
  [['Escape', '5', 'C-r'], /Connections {3}lb1: \d+ .* lb2: \d+ /],
  [['6'], /Time \(UTC\) +Director/],
  [['7'], /^ {2}Runs$/m],
  [['8'], /no blocks, manual weights or drains/],
  [['c'], /Director +CPU +Busiest core +Drops\/s/],
  [['1', 'g', 'Left'], /PAST +was[\s\S]*\ds ago {2}/],
  [['Escape'], /lb1 ● live/],
  [[':', 'v', 'r', 'Enter'], /VRRP instances/],
  [[':', 'x', 'Enter'], /unknown view x; available views: services, rates,/],
];

/**
 * Writes a playbook that changes nothing, to fill the runs view.
 * @returns its path
 */
export function writeIdlePlaybook(folder: string): string {
  const path = join(folder, 'idle.yaml');
  writeFileSync(path, '- hosts: lb1\n  gather_facts: false\n  tasks:\n    - debug: { msg: hello }\n');
  return path;
}

/** The expected content of the runs view after that playbook has run. */
export const IDLE_RUN = /lvsctl play +ended.*\n +lb1 +● ok /;

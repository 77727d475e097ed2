/** Reads whether systemd units are active, enabled, or running with an outdated unit file. */
import { quote } from '../../transport/shell/quote.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';

export interface UnitFacts {
  readonly active: boolean;
  readonly enabled: boolean;
  /** True if the unit file has changed since the service was started. */
  readonly stale: boolean;
}

export interface UnitQuery {
  readonly name: string;
  /** Before systemd 236, the age of this socket shows whether the process has an older unit file. */
  readonly socket: string | null;
}

const UNIT_FOLDER = '/etc/systemd/system';

/**
 * Reads the state of systemd units, normally without `systemctl`. Since version 236, systemd keeps a link in
 * /run/systemd/units for each active unit, including RemainAfterExit units. `systemctl` is used only if that folder
 * does not exist, because it takes 100 ms on a slow host.
 */
export const unitsFact: Fact<readonly UnitQuery[], Readonly<Record<string, UnitFacts>>> = {
  name: 'units',
  script: (units) => `${units.map(renderUnitQuery).join('\n')}
:`,
  parse(printed) {
    const rows = splitNonEmptyLines(printed).map((line) => line.split(' '));
    const names = new Set(rows.flatMap(([, name]) => (name === undefined ? [] : [name])));
    const has = (flag: string, name: string) => rows.some(([rowFlag, unit]) => rowFlag === flag && unit === name);
    return Object.fromEntries(
      [...names].map((name) => [
        name,
        { active: has('active', name), enabled: has('enabled', name), stale: has('stale', name) },
      ]),
    );
  },
};

function renderUnitQuery({ name, socket }: UnitQuery): string {
  const file = `${UNIT_FOLDER}/${name}`;
  const link = `/run/systemd/units/invocation:${name}`;
  const state = `if [ -d /run/systemd/units ]; then [ ! -L '${link}' ] || echo 'active ${name}'
elif systemctl is-active -q ${name} 2>/dev/null; then echo 'active ${name}'; fi
for f in ${UNIT_FOLDER}/*.wants/${name}; do [ ! -L "$f" ] || echo 'enabled ${name}'; done`;
  if (socket === null) return state;
  // A reload renews the socket, but not the link. The link has no target, so -nt cannot read its time.
  return `${state}
if [ -L '${link}' ]; then [ -z "$(find ${file} -newer '${link}' 2>/dev/null)" ]
else [ ! ${file} -nt ${quote(socket)} ]; fi || echo 'stale ${name}'`;
}

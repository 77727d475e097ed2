/**
 * Implements `gateway.scope: host`, which sends all of a realserver's off-link traffic through the director. It adds
 * two /1 routes, which take precedence over the host's default route. The default route stays unchanged, so deleting
 * the two routes reverts the change.
 *
 * A broken gateway would also cut off SSH. The host therefore deletes the routes by itself unless lvsctl confirms them
 * over a new SSH connection.
 */
import { type Address, type Family, getFamily } from '../../../model/address.ts';

export const HALF_DEFAULT_ROUTES: Readonly<Record<Family, readonly [string, string]>> = {
  4: ['0.0.0.0/1', '128.0.0.0/1'],
  6: ['::/1', '8000::/1'],
};

/** This file exists while the new routes are waiting for confirmation. */
export const ROUTE_TRIAL_FILE = '/run/lvs-default-route';
/** The delay before the routes change. It lets the SSH command that requested the change finish first. */
const TRIAL_START_DELAY_SECONDS = 3;
export const ROUTE_TRIAL_SECONDS = 40;

/**
 * Returns the shell functions that try out, confirm and revert the routes through the gateway `via`.
 * @param confirmedFile - the file that stores the last confirmed gateway; at boot, only that gateway may be used
 */
export function renderHostRouteFunctions(via: Address, confirmedFile: string): string {
  const family = getFamily(via);
  const halves = HALF_DEFAULT_ROUTES[family].join(' ');
  return `abroad() { # GATEWAY: routes all off-link traffic through it. An empty value restores the host's own default route.
  for half in ${halves}; do
    if [ -n "$1" ]; then ip -${family} route replace "$half" via "$1"; else ip -${family} route del "$half" 2>/dev/null; fi
  done
}
trial() { # SECONDS: switches to the new gateway, and reverts after this time unless the change is confirmed.
  rm -f ${ROUTE_TRIAL_FILE}.*
  : >${ROUTE_TRIAL_FILE}
  sleep ${TRIAL_START_DELAY_SECONDS}
  abroad ${via} && : >${ROUTE_TRIAL_FILE}.begun
  sleep "\${1:-${ROUTE_TRIAL_SECONDS}}"
  ! mv ${ROUTE_TRIAL_FILE} ${ROUTE_TRIAL_FILE}.over 2>/dev/null || abroad "$(cat ${confirmedFile} 2>/dev/null)"
}
begun() {
  [ -e ${ROUTE_TRIAL_FILE}.begun ]
}
confirm() {
  begun && mv ${ROUTE_TRIAL_FILE} ${ROUTE_TRIAL_FILE}.confirmed && echo ${via} >${confirmedFile}
}
`;
}

/** The boot script routes off-link traffic through `via` only if lvsctl has confirmed that it works. */
export function renderHostRouteStart(via: Address, confirmedFile: string): string[] {
  return [`[ "$(cat ${confirmedFile} 2>/dev/null)" != ${via} ] || abroad ${via} || return 1`];
}

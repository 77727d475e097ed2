/**
 * `gateway.scope: host`: everything that a realserver sends abroad goes through the director. Two routes for half of all addresses each
 * go before the host's own default route, which stays as it is: taking them away is the way back. If the new way leads nowhere,
 * SSH is gone with it; so the host takes them back by itself unless somebody who has come by them confirms them.
 */
import { type Address, type Family, getFamily } from '../../../model/address.ts';

export const HALF_DEFAULT_ROUTES: Readonly<Record<Family, readonly [string, string]>> = {
  4: ['0.0.0.0/1', '128.0.0.0/1'],
  6: ['::/1', '8000::/1'],
};

/** While the routes are on trial. */
export const ROUTE_TRIAL_FILE = '/run/lvs-default-route';
/** So long the shell that begins it has to end its work. */
const TRIAL_START_DELAY_SECONDS = 3;
export const ROUTE_TRIAL_SECONDS = 40;

/** @param confirmed file with the gateway that was found to work, which is the one that a boot may set */
export function renderHostRouteFunctions(via: Address, confirmedFile: string): string {
  const family = getFamily(via);
  const halves = HALF_DEFAULT_ROUTES[family].join(' ');
  return `abroad() { # GATEWAY; none: by the host's own default route again
  for half in ${halves}; do
    if [ -n "$1" ]; then ip -${family} route replace "$half" via "$1"; else ip -${family} route del "$half" 2>/dev/null; fi
  done
}
trial() { # SECONDS: the new gateway, and the former one after that unless it is confirmed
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

/** At boot: only what has worked before. */
export function renderHostRouteStart(via: Address, confirmedFile: string): string[] {
  return [`[ "$(cat ${confirmedFile} 2>/dev/null)" != ${via} ] || abroad ${via} || return 1`];
}

/**
 * `gateway.scope: host`: everything that a realserver sends abroad goes through the director. Two routes for half of all addresses each
 * go before the host's own default route, which stays as it is: taking them away is the way back. If the new way leads nowhere,
 * SSH is gone with it; so the host takes them back by itself unless somebody who has come by them confirms them.
 */
import { type Address, type Family, familyOf } from '../../../model/address.ts';

export const HALVES: Readonly<Record<Family, readonly [string, string]>> = {
  4: ['0.0.0.0/1', '128.0.0.0/1'],
  6: ['::/1', '8000::/1'],
};

/** While the routes are on trial. */
export const TRIAL = '/run/lvs-default-route';
/** So long the shell that begins it has to end its work. */
const BEGINS_AFTER_SECONDS = 3;
export const TRIAL_SECONDS = 40;

/** @param confirmed file with the gateway that was found to work, which is the one that a boot may set */
export function hostRouteFunctions(via: Address, confirmed: string): string {
  const family = familyOf(via);
  const halves = HALVES[family].join(' ');
  return `abroad() { # GATEWAY; none: by the host's own default route again
  for half in ${halves}; do
    if [ -n "$1" ]; then ip -${family} route replace "$half" via "$1"; else ip -${family} route del "$half" 2>/dev/null; fi
  done
}
trial() { # SECONDS: the new gateway, and the former one after that unless it is confirmed
  rm -f ${TRIAL}.*
  : >${TRIAL}
  sleep ${BEGINS_AFTER_SECONDS}
  abroad ${via} && : >${TRIAL}.begun
  sleep "\${1:-${TRIAL_SECONDS}}"
  ! mv ${TRIAL} ${TRIAL}.over 2>/dev/null || abroad "$(cat ${confirmed} 2>/dev/null)"
}
begun() {
  [ -e ${TRIAL}.begun ]
}
confirm() {
  begun && mv ${TRIAL} ${TRIAL}.confirmed && echo ${via} >${confirmed}
}
`;
}

/** At boot: only what has worked before. */
export function hostRouteStart(via: Address, confirmed: string): string[] {
  return [`[ "$(cat ${confirmed} 2>/dev/null)" != ${via} ] || abroad ${via} || return 1`];
}

/**
 * Older releases worded causes, faults and wait reasons differently. Recordings contain these texts and a replay compares
 * them exactly, so they are translated when a recording is read. Add a row whenever such a text changes.
 */

/** The old phrase and its current form. A phrase may be part of a longer text, and must not match any current text. */
const REWORDINGS: readonly (readonly [string | RegExp, string])[] = [
  ['nobody else advertises', 'no advertisements from another MASTER'],
  [' is not heard any more', ' stopped advertising'],
  [/([\da-f]) hands over/g, '$1 handed over'],
  [' handed over the MASTER role', ' handed over'],
  [' is also giving up the MASTER role', ' is also handing over'],
  [' is pre-empted', ' was preempted (lower priority)'],
  [' rises as a whole', ' takes over together'],
  ['owner of the addresses (priority 255)', 'address owner (priority 255)'],
  ['started, addresses left over', 'started with VIPs left by the previous process'],
  ['adopted: its addresses were renewed just before', 'adopted the VIPs after a restart or reconfiguration'],
  ['no longer in the configuration', 'removed from the configuration'],
  ['stalled: nothing was sent for ', 'VRRP process stalled: no advertisement sent for '],
  [', ours is ', ', local priority is '],
  [' advertises (hmac-', ' advertises (packet dropped: hmac-'],
  ['given away on request', 'manual or automatic failover'],
  [' gives the role away, too', ' is also handing over'],
  ['nobody else speaks for it', 'there is no peer to take over'],
  ['nobody took it over within', 'no peer took over within'],
  [' is whole again, and nobody has taken it over', ' recovered before a peer took over'],
  ['mended: ', 'recovered; the fault was: '],
  [' is in fault: ', ' has a fault: '],
  [/interface (\S+), which has the virtual MAC, is not there/g, 'virtual MAC interface $1 does not exist'],
  [/interface (\S+) is not there/g, 'interface $1 does not exist'],
  [/interface (\S+), which has addresses of it, is down/g, 'VIP interface $1 is down'],
  ['a neighbour that does not tell its MAC', 'a host with an unknown MAC'],
  [
    / in use by ([^,]+), which answers for (?:it|them) and is no director/g,
    ' already in use by $1, which is not a director',
  ],
  [/interface (\S+) up for /g, 'interface $1 to be up for '],
  ['the first verdicts of the checks', 'the first health check results'],
  ['what neighbours answer to probes for its addresses', 'the duplicate address check of its VIPs'],
];

export function updateWording(text: string): string {
  return REWORDINGS.reduce((result, [before, after]) => result.replaceAll(before, after), text);
}

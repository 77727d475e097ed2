/** Tests which member of a sync group breaks a tie between two MASTERs. */
import { expect, it } from 'vitest';
import { resolveSetups } from '../../../../src/agent/vrrp/protocol/resolve-setups.ts';
import { address, configuration, instance, vip } from './config-fixtures.ts';
import { RouterDriver } from './router-driver.ts';

const OWN = address('10.9.0.2');
const MEMBERS = [instance(), instance({ name: 'second', vrid: 52, vips: [vip('10.9.0.101')] })];
const syncGroups = [{ name: 'both', members: ['public', 'second'], notify: MEMBERS[0].notify, alert: true }];

/** Returns the state of a MASTER's member after each advertisement from a higher address. */
function contest(name, priority, times) {
  const host = [{ interface: 'eth1', address: OWN, prefixLength: 24 }];
  const { instances: setups } = resolveSetups(configuration(MEMBERS, { syncGroups }), 'b', host);
  const driver = new RouterDriver()
    .dispatch({ type: 'interfaces', interfaces: { eth1: { up: true, addresses: [OWN] } } })
    .dispatch({ type: 'config', setups, found: { public: 'fresh', second: 'fresh' } });
  const { vrid, advertised: addresses } = setups.find((setup) => setup.name === name);
  const advertisement = { version: 3, vrid, priority, addresses, advertIntervalMs: 1000, authentication: null };
  const event = { type: 'advertisement', instance: name, advertisement, source: address('10.9.0.3') };
  return times.map((atMs) => driver.until(atMs).dispatch(event).router.instances[name].state).join(' ');
}

it.each([
  ['the leading member loses a tie at once', 'public', 100, [500], 'BACKUP'],
  ['another member loses a tie after two intervals', 'second', 100, [500, 1500, 2500], 'MASTER MASTER BACKUP'],
  ['a tie of an earlier contest does not count', 'second', 100, [500, 9000, 11_000], 'MASTER MASTER BACKUP'],
  ['every member gives way to a higher priority at once', 'second', 101, [500], 'BACKUP'],
])('%s', (_, name, priority, times, states) => expect(contest(name, priority, times)).toBe(states));

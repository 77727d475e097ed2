/** The machines and addresses of the simulated site. A topology may give a machine any name. */

/** The host number of each machine that can be a realserver. The last three are spare. */
const NUMBERS = { web1: 21, web2: 22, web3: 23, api1: 24, low: 11, high: 31, sorry: 40 };

/** The IPv6 addresses sort in the opposite order, so that nothing can rely on one order for both families. */
export const MACHINES = Object.fromEntries(
  Object.entries(NUMBERS).map(([name, number]) => [name, [`10.9.1.${number}`, `fd09:1::${99 - number}`]]),
);
export const [VIP, SECOND_VIP, GATEWAY, ROUTED_VIP] = ['10.9.0.100', '10.9.0.101', '10.9.1.100', '10.9.9.100'];
export const [VIP6, ROUTED_VIP6] = ['fd09::100', 'fd09:9::100'];

export const CLIENT = '198.51.100.7';
/** How long a machine is away when it reboots. */
export const REBOOT_MS = 12_000;

/** A check, a script or a process fails if its settings contain this word. */
export const TYPO = 'typo';
export const [CLOSED_PORT, ROLE_PORT] = [9, 8_008];
export const NOBODY = '10.9.1.99';
/** The weight that a check with `sets_weight` reports. */
export const REPORTED_WEIGHT = 2;

const byAddress = new Map(Object.entries(MACHINES).flatMap(([name, all]) => all.map((address) => [address, name])));

/** Returns undefined for the director itself, and for an address that nobody has. */
export const toMachine = (address) => byAddress.get(address);

export function hasTypo(settings) {
  return (
    settings.target?.port === CLOSED_PORT ||
    settings.target?.address === NOBODY ||
    JSON.stringify(settings).includes(TYPO)
  );
}

/**
 * The BGP router of a scale-out lab. BIRD runs in the client's network namespace, so the client's own routing table
 * spreads its flows over the directors, by a hash of the addresses and ports.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PackageRequirements } from './host-packages.ts';
import { ALL_MACHINES, getAddress, getAddress6, isDirector, type Machine } from './hosts-and-addresses.ts';
import { runInLab } from './namespace.ts';
import type { Lab } from './open-running-lab.ts';

export const ROUTER_PACKAGES: PackageRequirements = { bird: 'bird2', sysctl: 'procps' };

const ROUTER_ASN = 64_512;
const DIRECTOR_ASN = 64_513;

export async function startRouter(lab: Lab): Promise<void> {
  await writeFile(getConfigPath(lab), renderRouterConfig(''));
  const hashPorts = 'sysctl -qw net.ipv4.fib_multipath_hash_policy=1 net.ipv6.fib_multipath_hash_policy=1';
  const script = `${hashPorts} && bird -c "$1" -s "$2"`;
  await runInLab(lab.namespace, ['sh', '-c', script, 'sh', getConfigPath(lab), getSocketPath(lab)]);
}

/** @param sessionOptions - BIRD statements to add to every session, such as a password */
export async function reconfigureRouter(lab: Lab, sessionOptions: string): Promise<void> {
  await loadRouterConfig(lab, renderRouterConfig(sessionOptions));
}

/** Replaces the router's whole configuration. */
export async function loadRouterConfig(lab: Lab, text: string): Promise<void> {
  await writeFile(getConfigPath(lab), text);
  await askRouter(lab, 'configure');
}

/** Runs a command of birdc, such as `show protocols`. */
export function askRouter(lab: Lab, command: string): Promise<string> {
  return runInLab(lab.namespace, ['birdc', '-s', getSocketPath(lab), command]);
}

function getConfigPath({ paths }: Lab): string {
  return join(paths.folder, 'bird.conf');
}

function getSocketPath({ paths }: Lab): string {
  return join(paths.folder, 'bird.ctl');
}

function renderRouterConfig(sessionOptions: string): string {
  const renderSession = (director: Machine, family: 4 | 6): string => {
    const addressOf = family === 4 ? getAddress : getAddress6;
    return `protocol bgp ${director}_v${family} {
  local ${addressOf('client', 'front')} as ${ROUTER_ASN};
  neighbor ${addressOf(director, 'front')} as ${DIRECTOR_ASN};
  bfd on;
  error wait time 1, 5;
  ${sessionOptions}
  ipv${family} { import all; export none; };
}
`;
  };
  const sessions = ALL_MACHINES.filter(isDirector).flatMap((name) => [renderSession(name, 4), renderSession(name, 6)]);
  return `router id ${getAddress('client', 'front')};
protocol device {}
protocol bfd { interface "*" { interval 100 ms; multiplier 3; }; }
protocol kernel { ipv4 { export all; }; merge paths on; }
protocol kernel { ipv6 { export all; }; merge paths on; }
${sessions.join('')}`;
}

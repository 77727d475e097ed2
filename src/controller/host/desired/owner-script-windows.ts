/**
 * The PowerShell script for the owner of an unmanaged Windows realserver. The settings for direct routing are those
 * that Microsoft gives for the same technique in "Azure Load Balancer Floating IP configuration": the VIP on the
 * loopback interface, and the weak host model (RFC 1122 section 3.3.4.2). No test runs this script on Windows.
 */
import { type Address, type Family, getFamily } from '../../../model/address.ts';
import type { ReturnRoute } from './desired-host.ts';
import { type OwnerSetup, renderOwnerComment } from './owner-setup.ts';

const USAGE = [
  'UNTESTED: the lvsctl project has not run this script on Windows. Read it before you run it.',
  'Run it in PowerShell as an administrator with one of these arguments. You can repeat each of them.',
  '  start   applies the settings; Windows keeps them after a reboot (default)',
  '  stop    removes the VIPs and routes, and keeps the weak host settings',
];

interface Commands {
  readonly start: readonly string[];
  readonly stop: readonly string[];
}

/** Whether a service sends its requests through a tunnel, for which lvsctl knows no Windows settings. */
export function needsTunnel({ placed: { tunnel, tunnel6, gre } }: OwnerSetup): boolean {
  return tunnel || tunnel6 || gre !== null;
}

export function renderWindowsOwnerScript(setup: OwnerSetup): string {
  if (!setup.hasSettings) return `${renderOwnerComment(setup, ['This host needs no VIP, tunnel or route.'])}\n`;
  const { placed, rips } = setup;
  const vips = [...new Set(placed.vips.map(({ address }) => address))];
  const parts = [
    ...rips.map((rip) =>
      buildVipCommands(
        rip,
        vips.filter((vip) => getFamily(vip) === getFamily(rip)),
      ),
    ),
    ...(placed.returnRoute === null ? [] : [buildRouteCommands(placed.returnRoute)]),
  ];
  const indent = (lines: readonly string[]): string => lines.map((line) => `  ${line}\n`).join('');
  return `${renderOwnerComment(setup, USAGE)}
param([ValidateSet('start', 'stop')] [string] $Action = 'start')
$ErrorActionPreference = 'Stop'

function Invoke-Netsh {
  netsh @args
  if ($LASTEXITCODE -ne 0) { throw "netsh $args failed" }
}
function Find-Address($Address) {
  Get-NetIPAddress -IPAddress $Address -ErrorAction SilentlyContinue
}

$loopback = (Get-NetIPAddress -IPAddress 127.0.0.1).InterfaceIndex
if ($Action -eq 'start') {
${indent(parts.flatMap(({ start }) => start))}} else {
${indent(parts.flatMap(({ stop }) => stop))}}
`;
}

function buildVipCommands(rip: Address, vips: readonly Address[]): Commands {
  if (vips.length === 0) return { start: [], stop: [] };
  const netsh = `Invoke-Netsh interface ipv${getFamily(rip)}`;
  const withMask = (vip: Address): string => (getFamily(vip) === 4 ? `'${vip}' '255.255.255.255'` : `'${vip}/128'`);
  return {
    start: [
      '# Accept requests for the VIPs on the network interface, and answer them from the loopback interface.',
      findInterface(rip),
      `${netsh} set interface $nic weakhostreceive=enabled`,
      `${netsh} set interface $loopback weakhostreceive=enabled weakhostsend=enabled`,
      ...vips.map((vip) => `if (-not (Find-Address '${vip}')) { ${netsh} add address $loopback ${withMask(vip)} }`),
    ],
    stop: vips.map((vip) => `if (Find-Address '${vip}') { ${netsh} delete address $loopback '${vip}' }`),
  };
}

const DEFAULT_PREFIXES: Readonly<Record<Family, string>> = { 4: '0.0.0.0/0', 6: '::/0' };

function buildRouteCommands({ rip, via }: ReturnRoute): Commands {
  const route = `-DestinationPrefix '${DEFAULT_PREFIXES[getFamily(via)]}' -InterfaceIndex $nic -NextHop '${via}'`;
  const find = `Get-NetRoute ${route} -ErrorAction SilentlyContinue`;
  return {
    start: [
      '# NAT replies must return through the director. This adds a default route, which also carries the other traffic',
      '# of this interface and can end your remote session. Remove any other default gateway of the interface.',
      findInterface(rip),
      `if (-not (${find})) {`,
      `  New-NetRoute ${route} -RouteMetric 0`,
      '}',
    ],
    stop: [findInterface(rip), `${find} | Remove-NetRoute -Confirm:$false`],
  };
}

function findInterface(rip: Address): string {
  return `$nic = (Get-NetIPAddress -IPAddress '${rip}').InterfaceIndex`;
}

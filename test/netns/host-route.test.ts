/**
 * Tests moving a realserver's default route to a new gateway while a remote client depends on that route. With an
 * unreachable gateway, the host is cut off until the trial period ends. A working gateway is kept once it is confirmed.
 */
// @module-tag root

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { EMPTY_REALSERVER_NETWORK } from '../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../src/controller/host/desired/managed-file.ts';
import { renderRealserverScript } from '../../src/controller/host/desired/realserver-boot-script.ts';
import type { Address } from '../../src/model/address.ts';

const folder = mkdtempSync(join(tmpdir(), 'host-route-'));
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Sets up host 10.9.0.2 and one router with the addresses .1 and .3. `check_ping` pings the host from 198.51.100.1,
 * behind the router.
 */
const SETUP_SCRIPT = `mount -t tmpfs none /run
mount -t tmpfs none /usr/local/lib
mkdir /usr/local/lib/lvsctl
ip link set lo up
unshare -n sleep 120 &
router=$!
trap 'kill $router' EXIT
until [ "$(readlink /proc/$router/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.1; done
on_router() { nsenter -t $router -n "$@"; }
ip link add eth0 type veth peer name eth0 netns $router
ip addr add 10.9.0.2/24 dev eth0
ip link set eth0 up
on_router ip link set lo up
on_router ip link set eth0 up
for address in 10.9.0.1/24 10.9.0.3/24; do on_router ip addr add $address dev eth0; done
on_router ip addr add 198.51.100.1/32 dev lo
ip route add default via 10.9.0.1
check_ping() { on_router ping -q -c 1 -W 1 -I 198.51.100.1 10.9.0.2 >/dev/null && echo "$1: reached" || echo "$1: lost"; }
show_gateway() { ip -o route get 198.51.100.1 | sed 's/.* via \\([^ ]*\\) .*/\\1/'; }
wait_for_trial() { until "$1" begun; do sleep 0.1; done; }
`;

function writeScript(via: string): string {
  const path = join(folder, `by-${via}`);
  const returnRoute = { rip: '10.9.0.2' as Address, via: via as Address, direct: [], hostWide: true as const };
  writeFileSync(path, renderRealserverScript({ ...EMPTY_REALSERVER_NETWORK, returnRoute }, {}), { mode: 0o755 });
  return path;
}

function runOnHost(text: string): string[] {
  const { stdout, stderr, status } = spawnSync('unshare', ['-n', '-m', 'sh', '-euc', `${SETUP_SCRIPT}${text}`], {
    encoding: 'utf8',
    timeout: 50_000,
  });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout.trim().split('\n');
}

it('reverts an unreachable gateway automatically, and does not retry it at boot', () => {
  const dead = writeScript('10.9.0.99');
  const output = runOnHost(`check_ping before
${dead} trial 3 &
trial=$!
wait_for_trial ${dead}
check_ping meanwhile
wait $trial
check_ping after
${dead} start
show_gateway`);
  expect(output).toEqual(['before: reached', 'meanwhile: lost', 'after: reached', '10.9.0.1']);
});

it('keeps a confirmed gateway, also across a reboot, until the script is stopped', () => {
  const good = writeScript('10.9.0.3');
  const output = runOnHost(`${good} confirm && echo 'confirmed too early'
${good} trial 1 &
trial=$!
wait_for_trial ${good}
check_ping meanwhile
${good} confirm
wait $trial
show_gateway
ip route del 0.0.0.0/1; ip route del 128.0.0.0/1
${good} start
show_gateway
${good} stop
show_gateway
cat ${MANAGED_PATHS.hostRoute}`);
  expect(output).toEqual(['meanwhile: reached', '10.9.0.3', '10.9.0.3', '10.9.0.1', '10.9.0.3']);
});

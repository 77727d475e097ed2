/**
 * Tests `gateway.scope: host` with an unreachable gateway, from a controller behind a router. SSH is lost during the
 * trial period and recovers without intervention. sshd and the routes are real. Only systemd-run is faked, because the
 * namespace has no systemd.
 */
// @module-tag root
// @module-tag sshd

import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { ROUTE_TRIAL_SECONDS } from '../../src/controller/host/desired/default-route-script.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../../src/controller/host/desired/desired-host.ts';
import { MANAGED_PATHS } from '../../src/controller/host/desired/managed-file.ts';
import { renderRealserverScript } from '../../src/controller/host/desired/realserver-boot-script.ts';
import { switchDefaultRoute } from '../../src/controller/jobs/apply/default-route.ts';
import type { HostRun, Run } from '../../src/controller/steps/run/run.ts';
import { createConnect } from '../../src/controller/transport/ssh/connect.ts';
import type { Address } from '../../src/model/address.ts';
import { freshFacts } from '../controller/host/operations/host-facts-fixture.ts';
import { startSshd } from '../controller/transport/ssh/sshd-fixture.ts';
import { signalGroup } from '../signal-process.ts';

const RETURN_ROUTE = { rip: '10.9.0.2' as Address, via: '10.9.0.99' as Address, direct: [], hostWide: true as const };

/** Returns a script that sets up the realserver: its sshd, and a router with the controller's address behind it. */
function buildSetupScript(folder: string): string {
  return `mount -t tmpfs none /run; mkdir /run/sshd
mount -t tmpfs none /usr/local/lib; mkdir /usr/local/lib/lvsctl
install -m 755 ${folder}/realserver ${MANAGED_PATHS.realserverScript}
printf '%s\\n' '#!/bin/sh' 'while [ "\${1#--}" != "$1" ]; do shift; done' 'setsid "$@" </dev/null >/dev/null 2>&1 &' >/run/starter
chmod 755 /run/starter; mount --bind /run/starter "$(command -v systemd-run)"
ip link set lo up
unshare -n sleep 200 & router=$!
until [ "$(readlink /proc/$router/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.1; done
ip link add eth0 type veth peer name eth0 netns $router
ip addr add 10.9.0.2/24 dev eth0; ip link set eth0 up; ip route add default via 10.9.0.1 2>/dev/null
on_router() { nsenter -t $router -n "$@"; }
on_router ip link set lo up; on_router ip link set eth0 up; on_router ip addr add 10.9.0.1/24 dev eth0
on_router ip addr add 198.51.100.1/32 dev lo
/usr/sbin/sshd -D -e -f ${folder}/sshd_config -o ListenAddress=10.9.0.2 &
echo $router >${folder}/router
wait`;
}

it('restores SSH access within a minute after a switch to an unreachable gateway', { timeout: 240_000 }, async () => {
  expect(ROUTE_TRIAL_SECONDS).toBeLessThan(55);
  const sshd = await startSshd();
  writeFileSync(
    join(sshd.folder, 'realserver'),
    renderRealserverScript({ ...EMPTY_REALSERVER_NETWORK, returnRoute: RETURN_ROUTE }, {}),
  );
  const host = spawn('unshare', ['-n', '-m', 'sh', '-c', buildSetupScript(sshd.folder)], {
    detached: true,
    stdio: 'ignore',
  });
  try {
    const router = await vi.waitFor(() => readFileSync(join(sshd.folder, 'router'), 'utf8').trim(), 20_000);
    const proxyCommand = `nsenter -t ${router} -n socat - TCP:10.9.0.2:${sshd.port},bind=198.51.100.1`;
    const target = { ...sshd.host, proxyCommand };
    const connect = createConnect();
    const connection = await vi.waitFor(() => connect(target), { timeout: 20_000, interval: 200 });
    const lists = { modules: [], serves: [], inbound: [], stillOpen: [], onLink: [] };
    const placed = { ...EMPTY_REALSERVER_NETWORK, returnRoute: RETURN_ROUTE };
    const wanted: DesiredHost = {
      host: 'web1',
      cluster: 'a',
      director: null,
      sysctls: {},
      placed,
      opens: false,
      ...lists,
    };
    const hostRun: HostRun = {
      target: { wanted, connection: target },
      connection,
      facts: freshFacts(),
      ok: 0,
      changed: 0,
      failure: null,
      activity: '',
    };
    const run = { hosts: [hostRun], absent: [], emit: () => {}, stopping: () => false, connect };
    const startedMs = performance.now();
    const isMoved = await switchDefaultRoute(
      { ...run, shared: { releases: { x64: {} }, pins: [] } } as unknown as Run,
      hostRun,
    );
    expect(isMoved).toBe(false);
    expect(hostRun.failure?.message).toMatch(/unreachable with the default route via 10\.9\.0\.99/);
    // The host reverts the route without the controller. The trial period has ended by now, or is about to.
    const newConnection = await vi.waitFor(() => connect(target, { connectTimeoutMs: 3_000 }), {
      timeout: 60_000,
      interval: 200,
    });
    expect(performance.now() - startedMs).toBeLessThan(60_000);
    const { steps } = await newConnection.runScript([{ name: 'route', text: 'ip -o route get 198.51.100.1' }]);
    expect(steps[0]?.stdout).toContain('via 10.9.0.1 ');
    await Promise.all([newConnection.close(), connection.close()]);
  } finally {
    signalGroup(host.pid, 'SIGKILL');
    await sshd.stop();
  }
});

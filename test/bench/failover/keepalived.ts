/**
 * Runs Debian's keepalived for the comparison, in its usual setup without real-time priority. Its closest equivalent of
 * `lvsctl failover` is to reload the BACKUP with preemption and a higher priority, so that it takes over before the
 * MASTER releases the VIP.
 */
import { run, runScript } from '../../../vm-lab/exec.ts';
import { type KeepalivedOptions, renderKeepalivedConfig } from './cluster.ts';
import { clearIpvs, waitForVipOn, waitForVipRelease } from './directors.ts';
import type { Peer, Testbed } from './peer.ts';
import { type Director, PRIORITIES } from './plan.ts';

const CONF = '/etc/keepalived/keepalived.conf';
const HAND_OVER_PRIORITY = Math.max(...Object.values(PRIORITIES)) + 40;

/** Writes keepalived.conf and returns whether it changed. */
async function configure(
  { lab, setting }: Testbed,
  director: Director,
  options: KeepalivedOptions = {},
): Promise<boolean> {
  const write = `umask 077; cat >${CONF}.new; cmp -s ${CONF}.new ${CONF} && echo same; mv ${CONF}.new ${CONF}`;
  return (await run(lab, director, ['sh', '-c', write], renderKeepalivedConfig(setting, director, options))) !== 'same';
}

export const keepalived: Peer = {
  name: 'keepalived',
  async install(testbed) {
    for (const director of ['lb1', 'lb2'] as const) await configure(testbed, director);
    await runScript(testbed.lab, 'lb1', 'systemctl enable --quiet --now keepalived');
    await waitForVipOn(testbed.lab, 'lb1');
    await runScript(testbed.lab, 'lb2', 'systemctl enable --quiet --now keepalived');
  },
  async remove({ lab }) {
    for (const director of ['lb2', 'lb1'] as const) {
      await runScript(lab, director, 'systemctl disable --quiet --now keepalived');
      await clearIpvs(lab, director);
    }
    await waitForVipRelease(lab);
  },
  stateScript: 'systemctl is-active keepalived',
  isReady: (output) => output.trim() === 'active',
  stop: async ({ lab }, director) => {
    await runScript(lab, director, 'systemctl stop keepalived');
  },
  restore: async (testbed, director) => {
    const verb = (await configure(testbed, director)) ? 'reload-or-restart' : 'start';
    await runScript(testbed.lab, director, `systemctl ${verb} keepalived`);
  },
  handOver: async (testbed, _from, to) => {
    await configure(testbed, to, { priority: HAND_OVER_PRIORITY, preempts: true });
    await runScript(testbed.lab, to, 'systemctl reload keepalived');
  },
};

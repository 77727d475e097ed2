/** Runs lvsctl in the failover benchmark: `lvsctl apply`, `lvsctl failover`, and lvs-agent on the directors. */

import { execa } from 'execa';
import { runScript } from '../../../vm-lab/exec.ts';
import { getSubjectPath } from '../subject-path.ts';
import { clearIpvs, waitForVipOn, waitForVipRelease } from './directors.ts';
import type { Peer, Testbed } from './peer.ts';
import { usesNamespaceRealservers } from './realservers.ts';

const LVSCTL = getSubjectPath('bin/lvsctl');

/** With a longer wait, the load generator would start reusing source ports. */
const SYNC_TIMEOUT = '15s';
/** Exit code 3 means that the new MASTER does not know all connections yet. The agents keep relaying in that case. */
const SUCCESS_EXIT_CODES = [0, 3];

const CURL = 'curl -s --max-time 2 --unix-socket /run/lvs-agent/control.sock';

/** Ends relaying and lame-duck mode. No clients remain, but the agents would otherwise wait for minutes. */
const END_HAND_OVER_SCRIPT = ['outside', 'inside']
  .flatMap((instance) =>
    ['relay', 'lame-duck'].map(
      (action) => `${CURL} -o /dev/null -d '{"instance":"${instance}"}' http://localhost/v1/${action}/end || :`,
    ),
  )
  .join('\n');

interface StateView {
  readonly vrrp?: { readonly instances: readonly { readonly state: string; readonly waitingFor: string | null }[] };
  readonly ipvs?: { readonly inSync: boolean };
}

export const lvsctl: Peer = {
  name: 'lvsctl',
  /**
   * The apply also sets the sysctls and, in TUN mode, configures the realservers. The keepalived rounds rely on both.
   */
  async install(testbed) {
    const limit = usesNamespaceRealservers(testbed.setting.mode) ? ['--limit', 'lb1,lb2'] : [];
    await runLvsctl(testbed, ['apply', testbed.topology, '--yes', ...limit]);
    await waitForVipOn(testbed.lab, 'lb1', 'lb2');
  },
  async remove({ lab }) {
    for (const director of ['lb2', 'lb1'] as const) {
      await runScript(lab, director, 'systemctl disable --quiet --now lvs-agent');
      await clearIpvs(lab, director);
    }
    await waitForVipRelease(lab);
  },
  stateScript: `${CURL} http://localhost/v1/state`,
  isReady(output) {
    const { vrrp, ipvs } = parseState(output);
    const isEligible = vrrp?.instances.every(({ state, waitingFor }) => /^(MASTER|BACKUP)$/.test(state) && !waitingFor);
    return isEligible === true && vrrp !== undefined && vrrp.instances.length > 0 && ipvs?.inSync === true;
  },
  stop: async ({ lab }, director) => {
    await runScript(lab, director, 'systemctl stop lvs-agent');
  },
  restore: async ({ lab }, director) => {
    await runScript(lab, director, `systemctl start lvs-agent\n${END_HAND_OVER_SCRIPT}`);
  },
  handOver: async (testbed, _from, to, shouldWait) => {
    const wait = shouldWait ? ['--timeout', SYNC_TIMEOUT] : ['--no-wait'];
    await runLvsctl(testbed, ['failover', '--to', to, '--yes', ...wait, '-t', testbed.topology], SUCCESS_EXIT_CODES);
  },
};

/** @throws Error with lvsctl's stderr if the exit code is not in `codes` */
async function runLvsctl({ lab }: Testbed, args: readonly string[], codes: readonly number[] = [0]): Promise<void> {
  const options = { stdin: 'ignore', timeout: 240_000, reject: false } as const;
  const { exitCode, stderr } = await execa(LVSCTL, [...args, '-i', lab.paths.inventory], options);
  if (exitCode === undefined || !codes.includes(exitCode))
    throw new Error(`lvsctl ${args[0]} exited with code ${exitCode}: ${stderr}`);
}

function parseState(output: string): StateView {
  try {
    return JSON.parse(output);
  } catch {
    return {};
  }
}

/** Measurements on a lab director with a large IPVS table. */
import { execa } from 'execa';
import { renderConfigChanges, serializeConfigChanges } from '../../../src/controller/host/desired/agent-config.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { run, runScript } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { FIRST_PORT, renderLargeTopology, VIP } from '../../lab/large-site/services.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';

const SEND = '/opt/lvs-agent/current/stdio /run/lvs-agent/control.sock';

/** Returns the peak memory of the supervisor in MB, and its idle CPU in % of a core, with its child processes. */
export async function measureSupervisor(lab: Lab, director: 'lb1' | 'lb2', idleSeconds: number) {
  const printed = await runScript(
    lab,
    director,
    `pid=$(systemctl show -p MainPID --value lvs-agent)
ticks() { awk '{ print $14 + $15 + $16 + $17 }' /proc/$pid/stat; }
before=$(ticks); sleep ${idleSeconds}
echo $(($(ticks) - before)) $(awk '/^VmHWM/ { print $2 }' /proc/$pid/status)`,
  );
  const [ticks = Number.NaN, peakKib = Number.NaN] = printed.split(' ').map(Number);
  return { cpuPercent: ticks / idleSeconds, peakMb: (peakKib * 1024) / 1e6 };
}

/** Runs `trigger` on lb2, and returns the seconds until the first service has this scheduler in the kernel. */
async function timeUntilInKernel(lab: Lab, trigger: string, scheduler: string): Promise<number> {
  const printed = await runScript(
    lab,
    'lb2',
    `start=$(date +%s%N)
${trigger} >/dev/null &
timeout 300 sh -c 'until ipvsadm -Ln -t ${VIP}:${FIRST_PORT} | grep -q ":${FIRST_PORT} ${scheduler}"; do sleep 0.1; done'
echo $((($(date +%s%N) - start) / 1000000))
wait`,
  );
  return Number(printed) / 1000;
}

function loadConfig(services: number, scheduler: string) {
  const loaded = loadTopology(renderLargeTopology(services, scheduler), 'topology.yaml');
  if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
  return loaded.config;
}

/** Sends the agent on lb2 the request of `lvsctl apply` for each scheduler in turn. It must run with `wrr`. */
export async function timeAgentChanges(lab: Lab, services: number, schedulers: readonly string[]): Promise<number[]> {
  const state = await runScript(lab, 'lb2', 'tail -c 200 /var/lib/lvs-agent/config.json');
  const [, generation = '', first = ''] = /"generation":(\d+),"hash":"(\w+)"/.exec(state) ?? [];
  let [base, running] = [first, loadConfig(services, 'wrr')];
  const seconds = [];
  for (const scheduler of schedulers) {
    const [config, hash] = [loadConfig(services, scheduler), scheduler === 'wrr' ? first : scheduler];
    const body = renderConfigChanges({ base, hash, text: serializeConfigChanges(config, running) }, 'lb2', +generation);
    const request = `PUT /v1/config HTTP/1.0\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    await run(lab, 'lb2', ['sh', '-c', 'cat >/run/request'], request);
    seconds.push(await timeUntilInKernel(lab, `${SEND} </run/request`, scheduler));
    [base, running] = [hash, config];
  }
  return seconds;
}

/**
 * Replaces the agent on lb2 by keepalived, and reloads it with each scheduler in turn. keepalived gets no checks, which
 * is its best case. It would run one for each destination, and then needs minutes for a reload.
 */
export async function timeKeepalivedReloads(lab: Lab, topology: string, schedulers: readonly string[]) {
  const { stdout } = await execa(LVSCTL, ['export', 'keepalived', topology, '--director', 'lb2']);
  const text = stdout
    .slice(stdout.indexOf('virtual_server_group'))
    .replaceAll(/ *TCP_CHECK \{[^}]*\}\n/g, '')
    .replaceAll(/^ *alpha\n/gm, '');
  await run(lab, 'lb2', ['sh', '-c', 'cat >/run/keepalived.conf'], text);
  const waitUntilIdle = `pid=$(cat /run/checkers.pid); old=
for _ in $(seq 300); do
  now=$(cut -d ' ' -f 14,15 /proc/$pid/stat | tr ' ' +); [ "$(($now - \${old:-0}))" -gt 20 ] || [ -z "$old" ] || exit 0
  old=$(($now)); sleep 2
done; exit 1`;
  await runScript(
    lab,
    'lb2',
    `systemctl stop lvs-agent; ipvsadm -C
systemd-run -q -u peer keepalived --dont-fork --check -f /run/keepalived.conf -c /run/checkers.pid
timeout 300 sh -c 'until ipvsadm -Ln -t ${VIP}:${FIRST_PORT} >/dev/null 2>&1; do sleep 1; done'
${waitUntilIdle}`,
  );
  const seconds = [];
  for (const scheduler of schedulers) {
    await runScript(lab, 'lb2', `sed -i '0,/lvs_sched .*/s//lvs_sched ${scheduler}/' /run/keepalived.conf`);
    seconds.push(await timeUntilInKernel(lab, 'systemctl kill --kill-whom=main -s HUP peer', scheduler));
    await runScript(lab, 'lb2', waitUntilIdle);
  }
  const peakKib = await runScript(lab, 'lb2', `awk '/^VmHWM/ { print $2 }' /proc/$(cat /run/checkers.pid)/status`);
  await runScript(lab, 'lb2', 'systemctl stop peer');
  return { seconds, peakMb: (Number(peakKib) * 1024) / 1e6 };
}

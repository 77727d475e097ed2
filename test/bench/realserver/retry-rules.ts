/** Gives the realservers in namespaces the rules of `retry_refused`, which lvsctl cannot install there, and times them. */
import { hash } from 'node:crypto';
import { listRestartRecords, readRetrySettings } from '../../../src/controller/host/desired/restart-settings.ts';
import { renderRetryScript } from '../../../src/controller/host/desired/retry-script.ts';
import { run } from '../../../vm-lab/exec.ts';
import { runInLab } from '../../../vm-lab/namespace.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { storedConfig } from '../../agent/stored-config-fixture.ts';
import { median } from '../statistics.ts';
import type { Realserver } from './pools.ts';

export async function runRetryScript(lab: Lab, topology: object, name: string, command: 'start' | 'stop') {
  const { config } = storedConfig(JSON.stringify(topology));
  const records = listRestartRecords(config, { ...config.realservers.find((own) => own.name === name) });
  const settings = readRetrySettings(records);
  if (settings === undefined) return;
  const input = renderRetryScript(settings, (text) => hash('sha256', text));
  await runInLab(lab.namespace, ['ip', 'netns', 'exec', name, 'sh', '-s', command], { input });
}

/** Downloads a file without offloads, so that each packet passes the rules. Returns the speeds in MB/s. */
export async function measureRuleCost(lab: Lab, topology: object, { name, address }: Realserver, rounds: number) {
  const speeds = { start: [], stop: [] };
  for (let round = 0; round < rounds; round++)
    for (const command of round % 2 === 0 ? (['start', 'stop'] as const) : (['stop', 'start'] as const)) {
      await runRetryScript(lab, topology, name, command);
      const curl = ['curl', '-sf', '-m', '60', '-o', '/dev/null', '-w', '%{speed_download}', `http://${address}/big`];
      speeds[command].push(Number(await run(lab, 'client', curl)) / 1e6);
    }
  await runRetryScript(lab, topology, name, 'stop');
  const spread = [Math.min(...speeds.stop), Math.max(...speeds.stop)];
  return { withRules: median(speeds.start), without: median(speeds.stop), spread };
}

import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { signalProcess } from '../../signal-process.ts';
import { waitUntil } from '../../wait.ts';
import { getAdvertSource, getHostAddress, type RouterConf, type RouterFactory } from './router.ts';

export const createKeepalivedRouter: RouterFactory = (lan, host, conf) => {
  const file = (name: string): string => join(lan.dir, `${host}-${name}`);
  const output: string[] = [];
  let child: ChildProcess | undefined;
  return {
    source: getAdvertSource(lan, host, conf),
    start: async () => {
      await waitUntil('the previous keepalived exits', () => child === undefined || child.exitCode !== null);
      output.length = 0;
      writeFileSync(file('weight'), '0\n');
      writeFileSync(file('keepalived.conf'), renderConf(host, conf, file('weight')));
      const pids = ['-p', file('keepalived.pid'), '-r', file('vrrp.pid')];
      child = lan.spawn(host, ['keepalived', '-n', '-l', '-P', '-f', file('keepalived.conf'), ...pids]);
      for (const stream of [child.stdout, child.stderr])
        stream?.on('data', (text: Buffer) => output.push(text.toString()));
      await waitUntil(
        () => `keepalived is BACKUP or MASTER; output: ${output.join('')}`,
        () => output.join('').includes('Entering BACKUP STATE'),
      );
    },
    // keepalived adds the number in a tracked file to the priority.
    setPriority: (priority) => writeFileSync(file('weight'), `${priority - conf.priority}\n`),
    stop: () => void child?.kill('SIGTERM'),
    // Stop the parent before killing the child. Otherwise the survivor would send priority 0 or restart the child.
    crash: async () => {
      const parent = child;
      const ended = new Promise<void>((done) => parent?.on('exit', () => done()));
      parent?.kill('SIGSTOP');
      signalProcess(readFileSync(file('vrrp.pid'), 'utf8'), 'SIGKILL');
      parent?.kill('SIGKILL');
      await ended;
    },
    holds: (address) => lan.hasAddress(host, address),
  };
};

function renderConf(host: string, conf: RouterConf, weightFile: string): string {
  const { version, family, transport, priority, preempt, intervalMs, vips, password, peer } = conf;
  const lines = [
    `version ${version}`,
    'state BACKUP',
    'interface eth1',
    'virtual_router_id 51',
    `priority ${priority}`,
    `advert_int ${intervalMs / 1000}`,
    preempt ? '' : 'nopreempt',
    password === null ? '' : `authentication {\n auth_type ${conf.usesAh ? 'AH' : 'PASS'}\n auth_pass ${password}\n }`,
    transport === 'unicast' ? `unicast_src_ip ${getHostAddress(host, family)}\n unicast_peer {\n ${peer}\n }` : '',
    'track_file {\n weight weight 1\n }',
    `virtual_ipaddress {\n ${vips.map((vip) => `${vip}/${family === 4 ? 32 : 128}`).join('\n ')}\n }`,
  ];
  return [
    `global_defs {\n router_id ${host}\n}`,
    `track_file weight {\n file ${weightFile}\n}`,
    `vrrp_instance V {\n ${lines.join('\n ')}\n}\n`,
  ].join('\n');
}

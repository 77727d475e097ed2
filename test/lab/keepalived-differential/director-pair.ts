/** Runs a keepalived.conf with keepalived on lb1, and the topology imported from it with the agent on lb2. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, vi } from 'vitest';
import { renderAgentConfigFile, serializeAgentConfig } from '../../../src/controller/host/desired/agent-config.ts';
import { resolveSecrets } from '../../../src/controller/load/resolve-secrets.ts';
import type { Config } from '../../../src/model/config/config.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { buildHostCommand, run, runScript } from '../../../vm-lab/exec.ts';
import type { Lab } from '../../../vm-lab/open-running-lab.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';
import { eventually } from '../../wait.ts';
import { lvsctl } from '../cluster-commands.ts';
import { Observer } from './observer.ts';

export const MACHINES = ['lb1', 'lb2'] as const;
const FOLDER = import.meta.dirname;

/** Both directors must agree for this long, so that a state on the way to another one does not count. */
const STABLE_MS = 1_000;
const TIMEOUT_MS = 25_000;

export class DirectorPair {
  readonly #lab: Lab;
  readonly #observers: Observer[] = [];
  #topology = '';
  #generation = 1_000;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  async prepare(): Promise<void> {
    const { stdout: archive } = await execa('tar', ['-cC', FOLDER, 'host-files', 'configurations'], {
      encoding: 'buffer',
    });
    const unpack = 'tar -xC /opt --no-same-owner --no-same-permissions && sh /opt/host-files/prepare.sh';
    await Promise.all(
      MACHINES.map((machine) => {
        const [file = '', ...args] = buildHostCommand(this.#lab, machine, ['sh', '-c', unpack]);
        return execa(file, args, { input: archive });
      }),
    );
    await runScript(this.#lab, 'lb1', 'cp -r /opt/configurations/. /etc/keepalived');
    const applied = await lvsctl(this.#lab, ['apply', join(FOLDER, 'agent.yaml'), '--yes']);
    expect(applied.exitCode, applied.stdout + applied.stderr).toBe(0);
    this.#observers.push(...MACHINES.map((machine) => new Observer(this.#lab, machine)));
    await Promise.all(this.#observers.map((observer) => observer.waitUntilListening()));
  }

  close(): void {
    for (const observer of this.#observers) observer.stop();
  }

  /**
   * Replaces the previous configuration on both directors.
   * @param options - more options for `lvsctl import`, which must exit with code 0 and so promise the same behaviour
   * @param secrets - the environment variables to which the imported topology refers
   */
  async start(name: string, options: readonly string[], secrets: Readonly<Record<string, string>>): Promise<void> {
    const [config] = await Promise.all([this.#import(name, options, secrets), this.#stopKeepalived()]);
    await this.#sendToAgent({ ...config, instances: [], syncGroups: [], scripts: [], services: [] });
    await eventually(
      () => this.#observe(),
      (sides) => sides.flat().every((line) => /^(advert|log) /.test(line)),
      TIMEOUT_MS,
    );
    await this.runOnBoth(': >/run/differential/log');
    for (const observer of this.#observers) observer.forgetAdverts();
    await Promise.all([
      runScript(this.#lab, 'lb1', `cd /etc/keepalived; cp ${name}.conf keepalived.conf; systemctl start keepalived`),
      this.#sendToAgent(config),
    ]);
  }

  async runOnBoth(script: string): Promise<void> {
    await Promise.all(MACHINES.map((machine) => runScript(this.#lab, machine, script)));
  }

  /**
   * Waits until keepalived is in the expected state and the agent is in exactly the same one.
   * @param expectState - throws if the lines do not describe the expected state
   */
  async expectAgreement(expectState: (lines: readonly string[]) => void): Promise<readonly string[]> {
    let last = { text: '', sinceMs: 0 };
    const compare = async (): Promise<readonly string[]> => {
      const [keepalived = [], agent = []] = await this.#observe();
      const text = JSON.stringify([keepalived, agent]);
      if (text !== last.text) last = { text, sinceMs: performance.now() };
      expectState(keepalived);
      expect(agent, 'the agent (received) differs from keepalived (expected)').toEqual(keepalived);
      expect(performance.now() - last.sinceMs, 'the state keeps changing').toBeGreaterThan(STABLE_MS);
      return keepalived;
    };
    return vi.waitFor(compare, { timeout: TIMEOUT_MS, interval: 250 });
  }

  async describeFailure(): Promise<string> {
    const sides = await this.#observe();
    const journal = 'journalctl -q -o cat -n 25 -u keepalived -u lvs-agent -u lvs-vrrp';
    const journals = await Promise.all(MACHINES.map((machine) => runScript(this.#lab, machine, journal)));
    const reports = MACHINES.map((machine, at) => [`--- ${machine}`, ...(sides[at] ?? []), journals[at]].join('\n'));
    return [this.#topology, ...reports].join('\n');
  }

  #observe(): Promise<string[][]> {
    return Promise.all(this.#observers.map((observer) => observer.observe()));
  }

  async #stopKeepalived(): Promise<void> {
    await runScript(this.#lab, 'lb1', 'systemctl stop keepalived; ipvsadm -C');
  }

  async #import(name: string, options: readonly string[], secrets: Readonly<Record<string, string>>): Promise<Config> {
    const file = `lb1=${join(FOLDER, 'configurations', `${name}.conf`)}`;
    const { exitCode, stdout, stderr } = await execa(LVSCTL, ['import', file, ...options], { reject: false });
    this.#topology = stdout;
    expect(exitCode, stderr).toBe(0);
    const loaded = loadTopology(stdout, 'topology.yaml');
    if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
    for (const [variable, value] of Object.entries(secrets)) vi.stubEnv(variable, value);
    return resolveSecrets(loaded.config).finally(() => vi.unstubAllEnvs());
  }

  /** Sends the request that `lvsctl apply` would send. A whole apply would also log in to the realservers. */
  async #sendToAgent(config: Config): Promise<void> {
    const text = serializeAgentConfig(config, 'lb1');
    const body = renderAgentConfigFile(text, createHash('sha256').update(text).digest('hex'), this.#generation++);
    const headers = `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}`;
    const request = `PUT /v1/config HTTP/1.0\r\n${headers}\r\n\r\n${body}`;
    expect(await run(this.#lab, 'lb2', ['lvs-agent', 'stdio'], request)).toMatch(/^HTTP\/1\.. 200 /);
  }
}

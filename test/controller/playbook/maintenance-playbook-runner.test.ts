/** Tests a playbook as maintenance work. All hosts are the local machine. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { HostSessions } from '../../../src/controller/jobs/maintain/host-sessions.ts';
import type { WorkContext } from '../../../src/controller/jobs/maintain/maintenance-task.ts';
import { createLocalFileFinder } from '../../../src/controller/playbook/local-files.ts';
import { createPlaybookWork } from '../../../src/controller/playbook/maintenance-playbook-runner.ts';
import { parsePlaybook } from '../../../src/controller/playbook/parse/parse-playbook.ts';
import { host, localConnection } from './local-hosts.ts';

const top = mkdtempSync(join(tmpdir(), 'lvsctl-playbook-work-'));
afterAll(() => rmSync(top, { recursive: true, force: true }));

const HOSTS = [host('web1'), host('web2')];

function createWork(tasks: string, extraVars: Readonly<Record<string, unknown>> = {}) {
  const read = parsePlaybook('/upgrade.yaml', {
    read: () => `- { hosts: all, gather_facts: false, tasks: [${tasks}] }\n`,
    list: () => [],
  });
  if ('problems' in read) throw new Error(JSON.stringify(read.problems));
  const connect = async (target: (typeof HOSTS)[number]['connection']) => localConnection(target, []);
  const targets = new Map(HOSTS.map(({ name, connection }) => [name, connection]));
  const playOptions = {
    connect,
    localFile: createLocalFileFinder('/upgrade.yaml'),
    environment: {},
    promptOperator: async () => null,
  };
  return createPlaybookWork(
    { playbook: read.playbook, hosts: HOSTS, extraVars, options: { ...playOptions, verbosity: 0 } },
    new HostSessions(targets, connect, join(top, 'memory')),
  );
}

const output: string[] = [];
const context: WorkContext = {
  timeoutMs: 60_000,
  signal: new AbortController().signal,
  doing: () => {},
  onOutput: (name, line) => output.push(`${name}| ${line}`),
  time: { now: () => performance.now(), pause: async () => {} },
};

describe('a playbook as maintenance work', () => {
  it('runs only on the given hosts, and counts as done until its record is deleted or its variables change', async () => {
    const work = createWork(`{ name: upgrade, command: 'true' }`);
    expect(await work.finished(['web1'])).toEqual(new Map());
    expect(await work.perform(['web1'], context)).toEqual(new Map([['web1', { outcome: 'done', note: null }]]));
    expect(output).toEqual(['web1| upgrade: changed']);
    expect(await work.finished(['web1'])).toEqual(new Map([['web1', expect.closeTo(Date.now(), -6)]]));
    expect(await createWork(`{ name: upgrade, command: 'true' }`, { version: 2 }).finished(['web1'])).toEqual(
      new Map(),
    );
    await work.forget(['web1']);
    expect(await work.finished(['web1'])).toEqual(new Map());
  });

  it('reports the host and task that failed', async () => {
    const work = createWork(`{ name: upgrade, command: 'false', when: "inventory_hostname == 'web2'" }`);
    const ends = await work.perform(['web1', 'web2'], context);
    expect(ends.get('web1')).toEqual({ outcome: 'done', note: null });
    expect(ends.get('web2')).toMatchObject({
      outcome: 'failed',
      failure: { message: 'web2: upgrade: the command exited with code 1' },
    });
  });
});

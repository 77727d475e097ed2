/** Tests which connection `remote_user`, `connection` and their variables choose, and the markers of handlers. */
import { describe, expect, it } from 'vitest';
import type { PlayOptions } from '../../../../src/controller/playbook/run/playbook-run-state.ts';
import type { HostConnection } from '../../../../src/controller/transport/ssh/connection.ts';
import { host, play } from '../local-hosts.ts';

/** Returns the login of each round trip with the names of its tasks, and the text of all steps. */
async function trace(text: string, vars: Readonly<Record<string, unknown>> = {}, extraVars = {}) {
  const [trips, scripts]: [string[], string[]] = [[], []];
  let open = 0;
  const connect: PlayOptions['connect'] = async (settings: HostConnection) => {
    open += 1;
    const login = settings.transport === 'local' ? 'local' : settings.user;
    return {
      host: settings,
      async close() {
        open -= 1;
      },
      async runScript(steps, { onStep } = {}) {
        const results = steps.map(({ name }) => ({ name, exitCode: 0, stdout: '', stderr: '' }));
        for (const [index, result] of results.entries()) onStep?.(result, index);
        const names = steps
          .map(({ name }) => name)
          .filter((name) => !['functions', 'notified handlers'].includes(name));
        trips.push(`${login}: ${names.join(', ')}`);
        scripts.push(...steps.map((step) => step.text));
        return { steps: results, failed: null };
      },
    } as Awaited<ReturnType<PlayOptions['connect']>>;
  };
  const { hosts } = await play(text, { hosts: [host('web1', ['web'], vars)], connect, extraVars });
  expect(open).toBe(0);
  return { trips, script: scripts.join('\n'), failure: hosts[0]?.failure };
}

describe('the connection of a task', () => {
  const PLAY = `
- hosts: web
  remote_user: "{{ 'ops' }}"
  tasks:
    - { name: one, command: "echo {{ ansible_kernel is defined }}" }
    - { name: two, command: id, remote_user: deploy }
    - { name: three, command: id, connection: local }`;

  it('follows remote_user and connection, also for the facts', async () => {
    expect((await trace(PLAY)).trips).toEqual(['ops: facts', 'ops: one', 'deploy: two', 'local: three']);
  });

  it("prefers the inventory's variables to the keywords", async () => {
    const { trips } = await trace(PLAY, { ansible_user: 'root', ansible_connection: 'ssh' });
    expect(trips).toEqual(['root: facts', 'root: one, two, three']);
  });

  it('prefers extra variables to the inventory', async () => {
    const { trips } = await trace(PLAY, { ansible_user: 'root' }, { ansible_user: 'me' });
    expect(trips).toEqual(['me: facts', 'me: one, two', 'local: three']);
  });

  it.each(['connection: local', 'vars: { ansible_connection: local }'])('never logs in with %s', async (keyword) => {
    const tasks = 'tasks: [{ command: id, notify: h }], handlers: [{ name: h, command: id }]';
    const { trips, script } = await trace(`- { hosts: web, ${keyword}, ${tasks} }`);
    expect(trips).toEqual(['local: command', 'local: h']);
    expect(script).not.toContain('mkdir -p /var/lib/lvsctl');
  });

  it('refuses to reboot this machine', async () => {
    const { trips, failure } = await trace('- { hosts: web, connection: local, tasks: [reboot: ] }');
    expect({ trips, failure }).toEqual({
      trips: [],
      failure: expect.stringMatching(/play.yml:1:\d+: reboot cannot use a local/),
    });
  });

  it('prefers ansible_become to the keyword', async () => {
    const text = '- { hosts: web, become: true, become_user: app, tasks: [command: id] }';
    expect((await trace(text)).script).toContain('su -s /bin/sh app');
    expect((await trace(text, { ansible_become_user: 'db' })).script).toContain('su -s /bin/sh db');
    expect((await trace(text, { ansible_become: 'no' })).script).not.toContain('su -s');
  });
});

it('gathers the facts again in each play', async () => {
  const { trips } = await trace('- { hosts: web, tasks: [debug: { var: ansible_kernel }] }\n'.repeat(2));
  expect(trips).toEqual(['root: facts', 'root: facts']);
});

it('leaves no handler due after a command that changed nothing', { tags: ['root'] }, async () => {
  const name = `restart ${process.pid}`;
  const text = `- { hosts: web, tasks: [{ command: id, changed_when: false, notify: ${name} }], handlers: [{ name: ${name}, command: id }] }`;
  await play(text);
  expect((await play(text)).results).toEqual(['command web1 ok']);
});

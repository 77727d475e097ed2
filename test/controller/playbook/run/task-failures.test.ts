/** Tests which tasks still run after a failure or after a play has ended. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { host, play } from '../local-hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'play-'));
afterAll(() => rmSync(folder, { recursive: true }));

const hosts = [host('web1'), host('web2')];
const head = (more = '') => `- hosts: web\n  gather_facts: false\n${more}  tasks:\n`;
const ON_WEB1 = `when: "inventory_hostname == 'web1'"`;

describe('no further task runs after', () => {
  it.each([
    ['a loop with a failed item', '{ command: "test {{ item }} = b", loop: [a, b] }'],
    ['a condition that cannot be evaluated', '{ command: "true", changed_when: nothing.rc == 0 }'],
    [
      'a task that runs out of retries',
      '{ command: "false", register: r, until: r.rc == 0, retries: 1, delay: 0, failed_when: false }',
    ],
    ['an environment variable name that contains a command', '{ command: id, environment: { "a;id;b": 1 } }'],
    ['a meta task whose condition cannot be evaluated', '{ meta: end_host, when: nothing.rc == 0 }'],
  ])('%s', async (name, task) => {
    const ran = await play(`${head()}    - ${task}\n    - copy: { content: x, dest: "${folder}/${name}" }\n`);
    expect(ran.hosts).toMatchObject([{ outcome: 'failed' }]);
    expect(existsSync(join(folder, name))).toBe(false);
  });

  it('end_play, including on hosts in later batches', async () => {
    const { results } = await play(`${head('  serial: 1\n')}    - debug: { msg: a }\n    - meta: end_play\n`, {
      hosts,
    });
    expect(results).toEqual(['debug web1 ok']);
  });
});

describe('any_errors_fatal', () => {
  const fatal = head('  any_errors_fatal: true\n');
  const after = '    - { name: after, debug: { msg: a } }\n';
  const block = (part: string) =>
    `${fatal}    - block: [{ fail: { msg: a }, ${ON_WEB1} }]\n      ${part}: [{ name: back, debug: { msg: a } }]\n${after}`;

  it('does not treat end_host as an error', async () => {
    const { results } = await play(`${fatal}    - { meta: end_host, ${ON_WEB1} }\n${after}`, { hosts });
    expect(results).toEqual(['after web2 ok']);
  });

  it('runs the always section on every host', async () => {
    const { results } = await play(block('always'), { hosts });
    expect(results.slice(2).sort()).toEqual(['back web1 ok', 'back web2 ok']);
  });

  it('runs the rescue section on all hosts and then continues', async () => {
    const { results } = await play(block('rescue'), { hosts });
    expect(results.slice(2).sort()).toEqual(['after web1 ok', 'after web2 ok', 'back web1 ok', 'back web2 ok']);
  });
});

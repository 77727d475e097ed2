/** Tests the modules that run on the controller, and the template module, which renders there. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createLocalFileFinder } from '../../../../src/controller/playbook/local-files.ts';
import { host, play } from '../local-hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'templates-'));
afterAll(() => rmSync(folder, { recursive: true }));
const head = '- hosts: web\n  gather_facts: false\n  tasks:\n';

it('set_fact sets variables, assert checks conditions, and fail stops the host', async () => {
  const { events } = await play(`${head}
    - set_fact: { port: "{{ 80 + 1 }}", on: "yes", who: "{{ inventory_hostname }}" }
    - assert:
        that: [port == 81, on is true, who == 'web1']
    - { assert: { that: port > 100, fail_msg: "port {{ port }}" }, ignore_errors: true }
    - { assert: { that: [nope == 1] }, ignore_errors: true }
    - fail: { msg: "{{ who }} stops" }
`);
  expect(events.filter(({ type }) => type === 'result')).toMatchObject([
    { status: 'ok' },
    { status: 'ok', result: { msg: 'All assertions passed' } },
    { status: 'ignored', result: { msg: 'port 81', assertion: 'port > 100' } },
    { status: 'ignored', result: { msg: expect.stringContaining("'nope' is not defined") } },
    { status: 'failed', result: { msg: 'web1 stops' } },
  ]);
});

it('pause prompts once for all hosts', async () => {
  const prompts: string[] = [];
  const { events } = await play(
    `${head}    - { pause: { prompt: "Go on?" }, register: answer }\n    - debug: { var: answer.user_input }\n`,
    {
      hosts: [host('web1'), host('web2')],
      promptOperator: async (question) => String(prompts.push(question)),
    },
  );
  expect(prompts).toEqual(['Go on?']);
  expect(events.slice(-2)).toMatchObject([
    { result: { shown: { 'answer.user_input': '1' } } },
    { result: { shown: { 'answer.user_input': '1' } } },
  ]);
});

it('template reports the line and column of an error', async () => {
  writeFileSync(
    join(folder, 'good.j2'),
    '# {{ ansible_managed }}\n{% for one in [1, 2] %}\nn={{ one }}\n{% endfor %}\n',
  );
  writeFileSync(join(folder, 'bad.j2'), 'a\nb {{ nope }}\n');
  const text = `${head}
    - template: { src: good.j2, dest: "${folder}/out", mode: "0600" }
    - template: { src: bad.j2, dest: "${folder}/out" }
`;
  const { events } = await play(text, { localFile: createLocalFileFinder(join(folder, 'play.yml')) });
  expect(readFileSync(join(folder, 'out'), 'utf8')).toBe('# Ansible managed\nn=1\nn=2\n');
  expect(events.at(-1)).toMatchObject({
    status: 'failed',
    result: { msg: `${folder}/bad.j2:2:6: 'nope' is not defined` },
  });
});

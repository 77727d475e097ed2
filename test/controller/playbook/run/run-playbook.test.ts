/** Runs whole playbooks against hosts that are simulated on this machine. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { splitIntoBatches } from '../../../../src/controller/playbook/run/serial-host-batches.ts';
import type { HostConnection } from '../../../../src/controller/transport/ssh/connection.ts';
import { host, play } from '../local-hosts.ts';

const folder = mkdtempSync(join(tmpdir(), 'play-'));
afterAll(() => rmSync(folder, { recursive: true }));

const [web1, web2, web3] = [host('web1'), host('web2'), host('web3')] as const;
const head = (more = '') => `- hosts: web\n  gather_facts: false\n${more}  tasks:\n`;

describe('tasks', () => {
  it('share a round trip unless they need the result of an earlier task', async () => {
    const { roundTrips, results } = await play(`${head()}
    - { name: a, copy: { content: 1, dest: "${folder}/a" } }
    - { name: b, copy: { content: 2, dest: "${folder}/b" }, register: b }
    - { name: c, copy: { content: "{{ b.changed }}", dest: "${folder}/c" } }
    - { name: d, copy: { content: 4, dest: "${folder}/d" } }
`);
    expect(roundTrips).toEqual(['web1: functions, notified handlers, a, b', 'web1: c, d']);
    expect(results).toEqual(['a web1 changed', 'b web1 changed', 'c web1 changed', 'd web1 changed']);
    expect(readFileSync(join(folder, 'c'), 'utf8')).toBe('True');
  });

  it('expand their names with the current variables, or keep them as written', async () => {
    const { events } = await play(`${head()}
    - { name: "on {{ inventory_hostname }}", set_fact: { app: shop } }
    - { name: "start {{ app }}", command: echo 1, register: started }
    - { name: "got {{ started.stdout }}", command: "true" }
    - { name: "once {{ app }}", command: "true", run_once: true }
    - { name: "each {{ item }}", command: "true", loop: [1] }
    - { name: "hide {{ app }}", command: "true", no_log: true }
`);
    const names = ['on web1', 'start shop', 'got 1', 'once shop', 'each {{ item }}', 'hide {{ app }}'];
    expect(events.flatMap((event) => (event.type === 'task' ? event.name : []))).toEqual(names);
    expect([...new Set(events.flatMap((event) => (event.type === 'result' ? event.task : [])))]).toEqual(names);
  });

  it('wait for all hosts when other hosts might see their effect', async () => {
    const log = join(folder, 'order');
    const line = (what: string) => `sh -c 'echo ${what} >>${log}'`;
    await play(
      `${head()}    - command: ${line('stop')}\n    - { command: "${line('migrate')}", when: inventory_hostname == "web2" }\n    - command: ${line('start')}\n`,
      { hosts: [web1, web2, web3] },
    );
    expect(readFileSync(log, 'utf8').split('\n').join(' ').trim()).toBe('stop stop stop migrate start start start');
  });

  it('support loops with a label and register one result per item', async () => {
    const { results, events } = await play(`${head()}
    - name: echo
      command: echo {{ item.n }}
      loop: [{ n: 1 }, { n: 2 }, { n: 3 }]
      loop_control: { label: "no. {{ item.n }}", index_var: at }
      when: at != 1
      register: all
    - debug: { msg: "{{ all.results | map(attribute='stdout', default='-') | join(' ') }}" }
`);
    expect(results.slice(0, 4)).toEqual([
      'echo web1 changed no. 1',
      'echo web1 skipped no. 2',
      'echo web1 changed no. 3',
      'echo web1 changed',
    ]);
    expect(events.at(-1)).toMatchObject({ result: { msg: '1 - 3' } });
  });

  it('retry with until, and apply changed_when and failed_when', async () => {
    const { events, hosts } = await play(`${head()}
    - command: sh -c 'echo x >>${folder}/tries; wc -l <${folder}/tries'
      register: tries
      until: tries.stdout | int == 3
      retries: 5
      delay: 0
      changed_when: tries.stdout | int > 5
    - { command: "false", register: no, failed_when: no.rc > 1, changed_when: false }
`);
    expect(events.filter(({ type }) => type === 'result')).toMatchObject([
      { status: 'ok', result: { attempts: 3 } },
      { status: 'ok', result: { rc: 1, failed: false } },
    ]);
    expect(hosts).toMatchObject([{ outcome: 'done', counts: { ok: 2, changed: 0 } }]);
  });

  it('only report what would run in check mode, unless check_mode is false', async () => {
    const { events } = await play(
      `${head()}    - command: touch ${folder}/never\n    - { command: echo look, check_mode: false, changed_when: false }\n`,
      { check: true },
    );
    expect(existsSync(join(folder, 'never'))).toBe(false);
    expect(events.filter(({ type }) => type === 'result')).toMatchObject([
      { status: 'changed', result: { msg: 'would run' } },
      { status: 'ok', result: { stdout: 'look' } },
    ]);
  });

  it('hide their output with no_log', async () => {
    const ran = await play(`${head()}
    - { command: echo s3cret, no_log: true }
    - { command: "echo {{ item }}", loop: [s3cret], no_log: true }
    - { fail: { msg: s3cret }, no_log: true }
`);
    expect(ran.hosts).toMatchObject([{ outcome: 'failed', failure: 'fail: failed (hidden: no_log)' }]);
    expect(JSON.stringify(ran)).not.toContain('s3cret');
  });
});

describe('variables', () => {
  it('come only from the exact file that vars_files names', async () => {
    const text = `${head('  vars_files: ["{{ stage }}.vars"]\n')}    - assert: { that: db == stage }\n`;
    const prod = { 'prod.vars': 'db: prod' };
    const alike = await play(text, { files: { 'preprod.vars': 'db: preprod', ...prod }, extraVars: { stage: 'prod' } });
    expect(alike.results).toEqual(['assert web1 ok']);
    const other = await play(text, { files: prod, extraVars: { stage: 'test' } });
    expect(other.hosts[0]?.failure).toContain('vars_files: cannot find the file test.vars');
  });

  it('can be used in the name of a handler', async () => {
    const handlers = '  handlers: [{ name: "restart {{ app }}", debug: { msg: a } }]\n';
    const text = `${head(handlers)}    - { debug: { msg: a }, changed_when: true, notify: "restart {{ app }}" }\n`;
    expect((await play(text, { extraVars: { app: 'shop' } })).results.at(-1)).toMatch(/^restart .* web1 ok$/);
  });

  it('set by a run_once task are set on all hosts', async () => {
    const text = `${head()}    - { set_fact: { a: 1 }, run_once: true }\n    - assert: { that: a == 1 }\n`;
    expect((await play(text, { hosts: [web1, web2] })).hosts).toMatchObject([{ outcome: 'done' }, { outcome: 'done' }]);
  });

  it("follow Ansible's precedence: -e, task, vars_files, play, inventory", async () => {
    const text = `- hosts: web
  gather_facts: false
  vars: { a: play, b: play, c: play, d: "{{ a }}+{{ e }}" }
  vars_files: [more.yml]
  tasks:
    - debug: { msg: "{{ a }} {{ b }} {{ c }} {{ d }} {{ x }}" }
      vars: { a: task }
`;
    const files = { 'more.yml': 'b: file\nc: file\n' };
    const hosts = [host('web1', ['web'], { a: 'host', e: 'host', x: 'host' })];
    const { events } = await play(text, { files, hosts, extraVars: { c: 'extra' } });
    expect(events.at(-1)).toMatchObject({ result: { msg: 'task file extra task+host host' } });
  });

  it('fail the task with a position when undefined, and command output is never expanded as a template', async () => {
    const { events } = await play(`${head()}
    - { command: "echo '{{ '{{' }} 1 + 1 }}'", register: echoed }
    - debug: { msg: "{{ echoed.stdout }}" }
    - debug: { msg: "x {{ nope }}" }
`);
    expect(events.filter(({ type }) => type === 'result').slice(1)).toMatchObject([
      { result: { msg: '{{ 1 + 1 }}' } },
      { status: 'failed', result: { msg: "/books/play.yml:7:21: 'nope' is not defined" } },
    ]);
  });
});

describe('a host that fails', () => {
  it('stops while the others continue, can be rescued, and still runs the always section', async () => {
    const { results, hosts } = await play(
      `${head()}
    - block:
        - { name: one, command: "false", when: inventory_hostname != "web3" }
        - { name: two, command: "true" }
      rescue:
        - { name: recover, command: "test {{ inventory_hostname }} = web1" }
      always:
        - { name: end, command: "true" }
    - { name: after, command: "true" }
`,
      { hosts: [web1, web2, web3] },
    );
    const end = results.slice(results.findIndex((line) => line.startsWith('recover'))).sort();
    expect(end).toEqual([
      'after web1 changed',
      'after web3 changed',
      'end web1 changed',
      'end web2 changed',
      'end web3 changed',
      'recover web1 changed',
      'recover web2 failed',
    ]);
    expect(hosts.map(({ outcome }) => outcome)).toEqual(['done', 'failed', 'done']);
    expect(hosts[0]?.counts).toMatchObject({ rescued: 1, failed: 0 });
  });

  it('aborts a serial play above max_fail_percentage, counting unreachable hosts', async () => {
    const text = `${head('  serial: 1\n  max_fail_percentage: 30\n')}    - command: "true"\n`;
    const { ended, hosts } = await play(text, { hosts: [web1, web2, web3], unreachable: ['web1'] });
    expect(ended).toBe('policy');
    expect(hosts).toMatchObject([{ host: 'web1', outcome: 'unreachable' }]);
  });

  it.each([
    ['as the last host of its play', '', [web1]],
    ['under any_errors_fatal', '  any_errors_fatal: true\n', [web1, web2]],
  ])('%s prevents later plays from starting', async (_title, more, hosts) => {
    const text = `${head(more)}    - { name: one, command: "test {{ inventory_hostname }} != web1" }\n    - { name: two, command: "true" }
- { hosts: db, tasks: [{ name: later, command: "true" }] }\n`;
    const { ended, results } = await play(text, { hosts: [...hosts, host('db1', ['db'])] });
    expect(ended).toBe('deserted');
    expect(results.filter((line) => !line.startsWith('one'))).toEqual([]);
    expect((await play(text, { hosts: [web2, host('db1', ['db'])] })).results).toContain('later db1 changed');
  });

  it('keeps its notified handlers for the next play that defines them', { tags: ['root'] }, async () => {
    const text = (fails: boolean) => `${head()}
    - { name: write, copy: { content: x, dest: "${folder}/conf" }, notify: restart }
    - { name: break, command: "${fails ? 'false' : 'true'}", changed_when: false }
  handlers:
    - { name: restart, command: "true" }
`;
    expect((await play(text(true))).results).toEqual(['write web1 changed', 'break web1 failed']);
    expect((await play(text(false))).results).toEqual(['write web1 ok', 'break web1 ok', 'restart web1 changed']);
    expect((await play(text(false))).results).toEqual(['write web1 ok', 'break web1 ok']);
  });
});

describe('plays', () => {
  it('split their hosts into batches and repeat the last size', () => {
    const hosts = [1, 2, 3, 4, 5, 6, 7];
    const sizes = (serial: Parameters<typeof splitIntoBatches>[0]) =>
      splitIntoBatches(serial, hosts).map((item) => item.length);
    expect(sizes([])).toEqual([7]);
    expect(sizes([{ count: 3 }])).toEqual([3, 3, 1]);
    expect(sizes([{ count: 1 }, { percent: 50 }])).toEqual([1, 3, 3]);
    expect(sizes([{ percent: 10 }])).toEqual([1, 1, 1, 1, 1, 1, 1]);
  });

  it('run only the tasks selected by tags, and include a different file per host', async () => {
    const text = `${head()}
    - { name: plain, command: "true" }
    - { name: config, command: "true", tags: [config] }
    - { name: ever, command: "true", tags: [always] }
    - { name: rare, command: "true", tags: [never, debug] }
    - { include_tasks: "{{ kind }}.yml", tags: [config], vars: { word: "{{ kind }}!" } }
`;
    const files = {
      'a.yml': '- { name: in a, debug: { msg: "{{ word }}" }, tags: [config] }\n',
      'b.yml': '- { name: in b, command: "true", tags: [config] }\n',
    };
    const hosts = [host('web1', ['web'], { kind: 'a' }), host('web2', ['web'], { kind: 'b' })];
    const names = async (options: Parameters<typeof play>[1]) => [
      ...new Set((await play(text, { files, hosts, ...options })).results.map((line) => line.replace(/ web.*/, ''))),
    ];
    expect(await names({ tags: ['config'] })).toEqual(['config', 'ever', 'in a', 'in b']);
    expect(await names({ tags: ['debug'] })).toEqual(['ever', 'rare']);
    expect(await names({ skipTags: ['config'] })).toEqual(['plain', 'ever']);
  });

  it('support run_once and delegate_to', async () => {
    const { roundTrips, events } = await play(
      `${head()}
    - { name: once, command: "echo {{ inventory_hostname }}", run_once: true, register: who }
    - { name: there, command: "echo {{ inventory_hostname }}", delegate_to: web1, register: there }
    - { name: say, debug: { msg: "{{ who.stdout }} {{ there.stdout }}" } }
`,
      { hosts: [web1, web2] },
    );
    expect(roundTrips.every((line) => line.startsWith('web1'))).toBe(true);
    expect(events.slice(-2)).toMatchObject([{ result: { msg: 'web1 web1' } }, { result: { msg: 'web1 web2' } }]);
  });

  it('delegate each loop item separately, and support the implicit localhost', async () => {
    const connection = { name: 'localhost', user: 'ops', become: 'none' } as HostConnection;
    const here = { name: 'localhost', groups: [], vars: {}, connection };
    const { roundTrips, results, hosts } = await play(
      `- hosts: all
  gather_facts: false
  tasks:
    - { name: each, command: "true", delegate_to: "{{ item }}", loop: [web2, localhost], when: inventory_hostname == "web1" }
- { hosts: localhost, tasks: [{ name: own, command: "true" }] }
- { hosts: all, tasks: [{ name: root, command: "true", delegate_to: localhost, become: true }] }
`,
      { hosts: [web1, web2], here },
    );
    const names = roundTrips.map((line) => line.replace('functions, notified handlers, ', ''));
    expect(names).toEqual(['web2: each', 'localhost: each', 'localhost: own']);
    expect(results).toContain('own localhost changed');
    const message =
      'root: cannot become root on localhost: tasks there run as ops without privilege escalation; set become: false';
    expect(hosts.map(({ failure }) => failure)).toEqual([message, message, null]);
  });
});

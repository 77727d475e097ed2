/** The parser must report every error in a playbook, with its position, before any task runs. */
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import { parsePlaybook } from '../../../../src/controller/playbook/parse/parse-playbook.ts';
import { formatProblem } from '../../../../src/model/config/validation-problem.ts';
import { withByteEdits, withLineChanges } from '../../../model/config/text-mutations.ts';

function problems(files: Readonly<Record<string, string>>): string[] {
  const list = () => Object.keys(files);
  const result = parsePlaybook('/b/play.yml', { read: (path) => files[path.slice('/b/'.length)] ?? null, list });
  return 'problems' in result ? result.problems.map((problem) => formatProblem(problem).replace('/b/', '')) : [];
}

const TASKS = `- hosts: web
  tasks:
`;

describe('parsePlaybook', () => {
  it('reports all errors at once, each with its position and a hint', () => {
    const found = problems({
      'play.yml': `- hosts: web
  serial: [1, 30%, few]
  roles: [nginx]
  taks: []
  tasks:
    - comand: uptime
    - copy: { src: a, content: b, dst: /x, mode: 644 }
      when: a = b
    - debug: { msg: "{{ x | nofilter }}" }
      become: maybe
    - include_tasks: missing.yml
    - command: ls
      copy: { content: a, dest: /a }
`,
    });
    expect(found).toEqual([
      "play.yml:2:20: [0].serial[2]: 'few' is not valid here (expected a number of hosts such as 2, a percentage such as 25%, or a list of these)",
      expect.stringMatching(/^play.yml:3:3: .*'roles' is not supported: load .* lvsctl maintain HOSTS --local '/),
      "play.yml:4:3: [0].taks: unknown keyword or module 'taks' (did you mean 'tags'?)",
      "play.yml:6:7: [0].tasks[0].comand: unknown keyword or module 'comand' (did you mean 'command'?)",
      "play.yml:7:7: [0].tasks[1].copy: copy requires 'dest'",
      'play.yml:7:7: [0].tasks[1].copy: copy requires exactly one of src and content',
      expect.stringMatching(/^play.yml:7:35: .*copy does not support the argument 'dst' .*did you mean 'dest'\?\)$/),
      "play.yml:7:50: [0].tasks[1].copy.mode: mode 644 has no leading zero, so it is read as decimal instead of octal (expected '0644')",
      "play.yml:8:15: [0].tasks[1].when: expected the end of the expression but found '=' (in 'a = b')",
      "play.yml:9:27: [0].tasks[2].debug.msg: unknown filter 'nofilter' (in '{{ x | nofilter }}')",
      "play.yml:10:15: [0].tasks[2].become: 'maybe' is not valid here (expected true or false)",
      'play.yml:11:22: [0].tasks[3].include_tasks: cannot read the file /b/missing.yml',
      'play.yml:12:7: [0].tasks[4]: this task has more than one module: command and copy (expected exactly one)',
    ]);
  });

  it('validates included files, including every file that a templated name could match', () => {
    const found = problems({
      'play.yml': `${TASKS}    - include_tasks: "os-{{ ansible_os_family }}.yml"\n    - import_tasks: loop.yml\n`,
      'os-Debian.yml': '- command: ls\n  retires: 3\n',
      'os-RedHat.yml': '- nosuch: {}\n',
      'loop.yml': '- import_tasks: loop.yml\n',
    });
    expect(found).toEqual([
      expect.stringMatching(/^os-Debian.yml:2:3: .*did you mean 'retries'/),
      expect.stringMatching(/^os-RedHat.yml:1:3: .*unknown keyword or module 'nosuch'/),
      expect.stringMatching(/^loop.yml:1:17: .*includes itself$/),
    ]);
  });

  it('suggests a replacement for an unsupported module', () => {
    const tasks = '    - community.general.apk: { name: nginx }\n    - community.general.ini_file: { path: /x }\n';
    expect(problems({ 'play.yml': TASKS + tasks })).toEqual([
      expect.stringMatching(/^play.yml:3:7: .*apk' is not supported: use the package module; or use Ansible itself/),
      expect.stringMatching(/^play.yml:4:7: .* is not supported: use the lineinfile, copy or template module;/),
    ]);
  });

  it('validates template files and regular expressions', () => {
    const found = problems({
      'play.yml': `${TASKS}    - template: { src: a.j2, dest: /a }\n    - lineinfile: { path: /a, regexp: "^a(?!b)", line: a }\n`,
      'templates/a.j2': 'fine\n{% if x %}{{ y | nofilter }}{% endif %}\n',
    });
    expect(found).toEqual([
      expect.stringMatching(/^play.yml:4:39: .*'\(\?' is not supported by grep and sed on the hosts\)$/),
      expect.stringMatching(/^templates\/a.j2:2:1\d: .*unknown filter 'nofilter'/),
    ]);
  });

  it('accepts free-form and key=value arguments', () => {
    const text = `${TASKS}    - command: make install chdir=/src creates=/usr/bin/x\n    - copy: content=a dest=/a mode=0600\n    - debug: var=x.y\n`;
    expect(problems({ 'play.yml': text })).toEqual([]);
  });
});

const VALID_PLAYBOOKS = [
  `- name: site
  hosts: "{{ target | default('web') }}"
  serial: [1, 50%]
  vars: { port: 80, sites: [a, b] }
  vars_prompt: [{ name: secret, prompt: Secret, private: yes }]
  pre_tasks:
    - { name: look, command: uptime, changed_when: false, register: up, tags: [always] }
  tasks:
    - block:
        - name: "write {{ item }}"
          copy: { content: "port={{ port }}\\n", dest: "/etc/{{ item }}.conf", mode: "0644" }
          loop: "{{ sites }}"
          loop_control: { label: "{{ item }}", index_var: at }
          notify: [reload]
      rescue:
        - debug: { var: ansible_failed_result }
      when: up.rc == 0 and port is defined
    - command: test -f /ready
      until: ready.rc == 0
      retries: 3
      register: ready
      ignore_errors: yes
  handlers:
    - { name: reload, command: systemctl reload x, listen: all }
`,
];

describe('mutated playbooks', () => {
  const expectLocatedProblems = (text: string): void => {
    for (const line of problems({ 'play.yml': text })) {
      expect(line).toMatch(/^play\\.yml:\\d+:\\d+: |^play\.yml:\d+:\d+: /);
      expect(line).not.toMatch(/undefined|\[object|NaN|at .*\.ts:/);
    }
  };
  const numRuns = inject('soak') ? 10_000 : 500;

  it('are either parsed or rejected with a position, and never crash the parser', async () => {
    expectLocatedProblems(VALID_PLAYBOOKS[0] ?? '');
    expect(problems({ 'play.yml': VALID_PLAYBOOKS[0] ?? '' })).toEqual([]);
    await fc.assert(fc.property(withByteEdits(VALID_PLAYBOOKS), expectLocatedProblems), { numRuns });
    await fc.assert(fc.property(withLineChanges(VALID_PLAYBOOKS), expectLocatedProblems), { numRuns });
  }, 300_000);
});

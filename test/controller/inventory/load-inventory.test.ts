import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, inject, it } from 'vitest';
import type { Inventory } from '../../../src/controller/inventory/host.ts';
import { matchHosts } from '../../../src/controller/inventory/host-pattern.ts';
import { expandRange } from '../../../src/controller/inventory/host-range.ts';
import { parseSshArguments } from '../../../src/controller/inventory/ssh-arguments.ts';
import { formatProblem } from '../../../src/model/config/validation-problem.ts';
import { splitCommandLine } from '../../../src/model/split-command-line.ts';
import { loadCases } from '../../model/config/validation-cases.ts';
import { expectSameAsAnsible } from './ansible-golden.ts';
import { loadInventory } from './load-single-file.ts';

function loadOrThrow(text: string): Inventory {
  const loaded = loadInventory(text, 'hosts');
  if ('problems' in loaded) throw new Error(loaded.problems.map(formatProblem).join('\n'));
  return loaded.inventory;
}

describe('loadInventories reports errors with their line and column', () => {
  const cases = ['yaml', 'ini'].flatMap((kind) =>
    loadCases(`cases/*.${kind}`, import.meta.dirname).map((item) => [item.title, kind, item] as const),
  );
  it.each(cases)('%s', (_title, kind, { text, expected }) => {
    const loaded = loadInventory(text, `t.${kind}`);
    const problems = 'problems' in loaded ? loaded.problems : loaded.warnings;
    expect(problems.map((problem) => formatProblem(problem).replace(/^t\.\w+:/, ''))).toEqual(expected);
  });
});

describe('loadInventories gives the same result as Ansible 2.14', () => {
  const folder = resolve(import.meta.dirname, 'golden');

  it.each([
    ['groups.yaml', 'groups.json'],
    ['hosts.ini', 'hosts.json'],
  ])('%s', (name, expected) => {
    const loaded = loadInventory(readFileSync(resolve(folder, name), 'utf8'), name);
    if ('problems' in loaded) throw new Error(loaded.problems.map(formatProblem).join('\n'));
    expectSameAsAnsible(loaded.inventory, resolve(folder, expected));
  });
});

describe('matchHosts selects the same hosts as Ansible 2.14', () => {
  const folder = resolve(import.meta.dirname, 'golden');
  const { groups } = loadOrThrow(readFileSync(resolve(folder, 'hosts.ini'), 'utf8'));
  const [, ...lines] = readFileSync(resolve(folder, 'patterns.tsv'), 'utf8').trim().split('\n');

  it.each(lines.map((line) => line.split('\t')))('%s', (pattern = '', hosts = '') => {
    expect(matchHosts(pattern, groups)).toEqual({ hosts: hosts.split(' ') });
  });
});

describe('groups and variables', () => {
  it('applies the precedence all < parent < child < host regardless of file order', () => {
    const { hosts } = loadOrThrow(`
all:
  children:
    child: { hosts: { web1: { d: host } }, vars: { c: child, d: child } }
    parent: { children: { child: }, vars: { b: parent, c: parent, d: parent } }
  vars: { a: all, b: all, c: all, d: all }
`);
    expect(hosts.map(({ name, groups, vars }) => [name, groups, vars])).toEqual([
      ['web1', ['all', 'parent', 'child'], { a: 'all', b: 'parent', c: 'child', d: 'host' }],
    ]);
  });

  it('merges a group or a host that is defined in several places', () => {
    const { hosts } = loadOrThrow(`
web: { hosts: { web1: { x: 1 } }, vars: { color: red } }
eu: { children: { web: { hosts: { web2: } } }, vars: { region: eu } }
all: { hosts: { web1: { y: 2 }, alone: } }
`);
    expect(hosts.map(({ name, groups, vars }) => [name, groups, vars])).toEqual([
      ['web1', ['all', 'eu', 'web'], { region: 'eu', color: 'red', x: 1, y: 2 }],
      ['alone', ['all', 'ungrouped'], {}],
      ['web2', ['all', 'eu', 'web'], { region: 'eu', color: 'red' }],
    ]);
  });

  it('accepts any value for variables that are not connection variables', () => {
    const [host] = loadOrThrow('all: { hosts: { w: { list: [1, { a: ~ }], __proto__: x, text: "{{ y }}" } } }').hosts;
    expect(host?.vars['list']).toEqual([1, { a: null }]);
    expect(Object.hasOwn(host?.vars ?? {}, '__proto__')).toBe(true);
    expect(host?.vars['text']).toBe('{{ y }}');
  });

  it.each([
    ['lab', ['lb1', 'lb2', 'web1', 'web2', 'web3']],
    ['example', ['lb1', 'lb2', 'lb3', 'web1', 'web2', 'web3']],
  ])('loads the bundled %s inventory', (name, hosts) => {
    const text = readFileSync(resolve(import.meta.dirname, `../../../inventory/${name}.yaml`), 'utf8');
    expect(loadOrThrow(text).hosts.map((host) => host.name)).toEqual(hosts);
  });
});

describe('expandRange', () => {
  it.each([
    ['web1', ['web1']],
    ['web[1:3]', ['web1', 'web2', 'web3']],
    ['web[08:11].example.com', ['web08.example.com', 'web09.example.com', 'web10.example.com', 'web11.example.com']],
    ['db[a:c]', ['dba', 'dbb', 'dbc']],
    ['n[0:10:5]', ['n0', 'n5', 'n10']],
    ['r[1:2]n[a:b]', ['r1na', 'r1nb', 'r2na', 'r2nb']],
  ])('%s', (pattern, names) => expect(expandRange(pattern)).toEqual(names));
});

describe('ssh arguments', () => {
  it.each([
    ['-o ProxyCommand="ssh -W %h:%p b" -o Port=2222', { proxycommand: 'ssh -W %h:%p b', port: '2222' }],
    ['-oUser=a -o "StrictHostKeyChecking no" -J x,y', { user: 'a', stricthostkeychecking: 'no', proxyjump: 'x,y' }],
    ["-i '~/my keys/id' -p22 -l ops -C -q", { identityfile: '~/my keys/id', port: '22', user: 'ops' }],
    ['-o Port=1 -o Port=2', { port: '1' }],
    ['', {}],
  ])('%s', (text, options) => {
    const parsed = parseSshArguments(text);
    expect(Object.fromEntries(parsed.options)).toEqual(options);
    expect(parsed.problems).toEqual([]);
  });

  it('keeps the other options for ssh', () => {
    const { others } = parseSshArguments('-C4 -F /etc/other -o ControlPath=~/%h -oUser=a -I p11.so');
    expect(others).toEqual(['-4', '-F', '/etc/other', '-o', 'ControlPath=~/%h', '-I', 'p11.so']);
  });

  it('splits any shell-quoted words back into the original words', async () => {
    const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
    await fc.assert(
      fc.property(fc.array(fc.string()), (words) => {
        expect(splitCommandLine(words.map(quoted).join(' '))).toEqual(words);
      }),
    );
  });

  it('never throws', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...'-oJipl="\'\\ ax') }), (text) => {
        expect(parseSshArguments(text).options).toBeInstanceOf(Map);
      }),
    );
  });
});

describe('limits', () => {
  const lines = (count: number, format: (index: number) => string): string =>
    Array.from({ length: count }, (_, index) => format(index)).join('\n');

  it.each([
    ['100,000 hosts', () => 'web[0:99999999]'],
    ['100,000 hosts', () => 'a[1:60000]\nb[1:60000]'],
    ['300 characters', () => `${'x'.repeat(1000)}[1:99999]`],
    ['300,000 host entries', () => lines(1000, () => 'w[1:1000]')],
    ['20,000 groups', () => lines(20_000, (index) => `[g${index}]`)],
    ['64 levels of groups', () => `${lines(5000, (index) => `[g${index}:children]\ng${index + 1}`)}\n[g5000]`],
    ['1,000,000 group memberships', () => `[w]\nw[1:5000]\n${lines(300, (index) => `[g${index}:children]\nw`)}`],
    ['500,000 lines', () => '\n'.repeat(600_000)],
    ['65,536 characters in a line', () => `w a=${'x'.repeat(70_000)}`],
  ])('refuses more than %s', (limit, build) => {
    const loaded = loadInventory(build(), 'hosts.ini');
    expect('problems' in loaded && loaded.problems[0]?.message).toContain(`more than ${limit}, which is the limit`);
  });

  it('counts the hosts of a YAML file before it parses the file', () => {
    const loaded = loadInventory(`web:\n  hosts:\n${lines(100_001, (index) => `    h${index}:`)}\n  ]`, 'hosts.yml');
    expect('problems' in loaded && loaded.problems[0]?.message).toContain('more than 100,000 hosts');
  });

  it('stops after the first errors of a file that is no inventory', () => {
    const loaded = loadInventory('some words\n'.repeat(10_000), 'hosts.ini');
    expect('problems' in loaded && loaded.problems).toHaveLength(20);
  });
});

describe('a misplaced password', () => {
  it.each([
    ['ini', 'web1 ansible_password=two hunter2'],
    ['ini', 'web1 ansible_password = hunter2'],
    ['ini', 'ansible_password=hunter2[x]'],
    ['ini', '[web]\n[web:vars]\nansible_password: hunter2'],
    ['ini', '[web]\n[web:vars]\nansible_password hunter2'],
    ['ini', '[web:children]\nansible_password=hunter2'],
    ['ini', '[web] ansible_password=hunter2'],
    ['ini', '[web]\nansible_password: hunter2'],
    ['yml', 'web1 ansible_password=hunter2'],
    ['yml', 'all: { hosts: { web1: ansible_password=hunter2 } }'],
    ['yml', 'all: { hosts: web1 ansible_password=hunter2 }'],
    ['yml', 'all: { vars: ansible_password=hunter2 }'],
    ['yml', 'all: { ansible_password:hunter2 }'],
    ['yml', 'ansible_password: hunter2'],
    ['yml', 'all:\n  vars:\n    ansible_password: !hunter2'],
    ['yml', 'all:\n  vars:\n    ansible_password: *hunter2'],
    ['yml', 'all:\n  vars:\n    ansible_password: @hunter2'],
    ['yml', 'all:\n  vars:\n    ansible_password: |hunter2'],
    ['yml', 'all:\n  vars:\n    ansible_password: "a"hunter2'],
  ])('is reported but not printed: %s %j', (kind, text) => {
    const loaded = loadInventory(text, `t.${kind}`);
    const report = ('problems' in loaded ? loaded.problems : loaded.warnings).map(formatProblem).join('\n');
    expect(report).not.toBe('');
    expect(report).not.toContain('hunter2');
  });
});

describe('mutated inventories', () => {
  const pieces = [
    ...': [ ] { } & * << \t \n ~ 5 " \' = # \\ @'.split(' '),
    '',
    ' ',
    '[1:9]',
    '- ',
    '[a:vars]\n',
    'x=[',
  ];
  const read = (path: string): string => readFileSync(resolve(import.meta.dirname, path), 'utf8');

  it.each([
    ['yaml', read('../../../inventory/lab.yaml')],
    ['ini', read('golden/hosts.ini')],
  ])('%s: loading returns either hosts or errors with a position', async (kind, text) => {
    const edit = fc.tuple(fc.nat(text.length), fc.nat(8), fc.constantFrom(...pieces));
    await fc.assert(
      fc.property(fc.array(edit, { minLength: 1, maxLength: 3 }), (edits) => {
        const broken = edits.reduce((now, [at, cut, put]) => now.slice(0, at) + put + now.slice(at + cut), text);
        const loaded = loadInventory(broken, `t.${kind}`);
        if ('inventory' in loaded) return;
        expect(loaded.problems.length).toBeGreaterThan(0);
        for (const problem of loaded.problems) expect(formatProblem(problem)).toMatch(/^t\.\w+:\d+:\d+: /);
      }),
      { numRuns: inject('soak') ? 10_000 : 500 },
    );
  });
});

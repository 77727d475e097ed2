import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { listExecutedFiles } from '../../../src/model/config/command-executable-paths.ts';
import { describeConfig } from '../../../src/model/config/describe/describe-config.ts';
import { formatFlow } from '../../../src/model/config/describe/format-yaml.ts';
import { toYamlTree } from '../../../src/model/config/describe/settings-to-yaml.ts';
import { loadTopology } from '../../../src/model/config/load-topology.ts';
import { appendArguments, toShellCommand } from '../../../src/model/config/shell-command.ts';

const load = (run: string) =>
  loadTopology(
    `cluster: a
directors: { lb1: { dip: { eth1: 10.0.0.1 } } }
scripts: { s: { run: ${run} } }
vrrp: { v: { vrid: 1, vips: [10.0.0.9], prefer: [lb1], track: { scripts: [s] } } }
`,
    't',
  );

describe('a command in the topology', () => {
  it.each([
    ['[killall, "-0", nginx]', ['killall', '-0', 'nginx'], '[killall, "-0", nginx]'],
    ['"</dev/tcp/127.0.0.1/80"', toShellCommand('</dev/tcp/127.0.0.1/80'), '"</dev/tcp/127.0.0.1/80"'],
    [`"ping \${A} $\${B}"`, toShellCommand(`ping \${A} \${B}`), `"ping $\${A} $\${B}"`],
    ['[/bin/bash, -c, date]', ['/bin/bash', '-c', 'date'], '[/bin/bash, "-c", date]'],
  ])('%s is resolved, and described in the same form', (text, run, described) => {
    const loaded = load(text);
    if ('problems' in loaded) throw new Error(JSON.stringify(loaded.problems));
    expect(loaded.config.scripts[0]?.run).toEqual(run);
    expect(formatFlow(toYamlTree(describeConfig(loaded.config)))).toContain(`run: ${described},`);
  });

  it.each(['" "', '"-x true"', `"curl \${env:TOKEN}"`, '[./check]', '[""]', 'true'])('%s is rejected', (text) => {
    expect(load(text)).toHaveProperty('problems');
  });
});

describe('appended arguments', () => {
  const runWithArguments = (command: readonly string[]): string => {
    const [program = '', ...args] = appendArguments(command, ['a b', '$(echo x);*']);
    return execFileSync(program, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
  };
  const BOTH = '[a b][$(echo x);*]';

  it.each([
    ['printf [%s] first', `[first]${BOTH}`],
    ['cd / && printf [%s] 2>&1 # uses $1\n', BOTH],
    ["printf [%s] '$1' \\$2;", `[$1][$2]${BOTH}`],
    ['printf [%s] &', BOTH],
    ['printf [%s] "$2"', '[$(echo x);*]'],
    [`printf [%s] "it's $1'"`, "[it's a b']"],
    ['if true; then printf done; fi', 'done'],
    ['{ printf done; } 2>&1', 'done'],
    ['(printf done)', 'done'],
    ['printf done; a=1', 'done'],
    ['printf done; exit 0', 'done'],
    ['printf done; [[ -d / && -d /etc ]]', 'done'],
    ['cat <<END\ndone\nEND\n', 'done\n'],
  ])('stay text in %j', (text, expected) => {
    expect(runWithArguments(toShellCommand(text))).toBe(expected);
  });

  it('start at $0 if the topology calls the shell itself', () => {
    expect(runWithArguments(['/bin/bash', '-c', 'printf [%s] "$0" "$@"'])).toBe(BOTH);
  });
});

/** A file that the command may not need is marked with `?`. */
it.each([
  ['/opt/a x', '/opt/a'],
  ['killall -0 nginx >/dev/null 2>&1 && "/opt/my check"', 'killall, /opt/my check?'],
  ['A=1 timeout 2 sh -e /opt/a | logger', 'timeout, sh?, /opt/a, logger?'],
  ['</dev/tcp/127.0.0.1/80', ''],
  ['[ -x /opt/a ] && exec /opt/a', '/opt/a?'],
  ['pidof a || /opt/b', 'pidof?, /opt/b?'],
  ['if /opt/a; then . /opt/b; else cat /opt/data; fi', '/opt/a?, /opt/b?, cat?'],
  ['cd /opt && ./a; cd "$HOME"; ./b', '/opt/a?'],
  ['test "$(/opt/a "x y")" = `/opt/b` # /opt/c', '/opt/a?, /opt/b?'],
  ["echo '$(/opt/a); /opt/b'", ''],
  ['for f in /opt/a; do "$f"; done', ''],
  ['PATH=/opt/bin a', 'a?'],
  ['f() { /opt/a; }; f', '/opt/a?, f?'],
  ['cat <<E\n/opt/a\nE\n/opt/b', 'cat, /opt/b?'],
  ["sh -c '/opt/a x'", 'sh, /opt/a'],
  ['sudo /opt/a; sudo -u app /opt/b', 'sudo, /opt/a, sudo?'],
  ['python3 -c "/x"; bash -o pipefail /opt/a', 'python3, bash?, /opt/a?'],
])('the shell string %j executes: %s', (text, expected) => {
  const [shell, ...files] = listExecutedFiles(toShellCommand(text));
  expect(shell?.file).toBe('/bin/bash');
  expect(files.map(({ file, isRequired }) => `${file}${isRequired ? '' : '?'}`).join(', ')).toBe(expected);
});

it('reads an unbalanced shell string without delay', () => {
  for (const piece of ['"$(a)', '$(', '`', '"\\', '[[ ', '<<a '])
    expect(listExecutedFiles(toShellCommand(piece.repeat(300)))[0]?.file).toBe('/bin/bash');
});

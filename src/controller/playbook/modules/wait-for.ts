/**
 * The `wait_for` module waits on the host until a port is open, is closed or has no connections. It can also wait until
 * a file, or a pattern in a file, appears or disappears.
 */
import { joinShellLines, type ShellText } from '../../transport/shell/sh-template.ts';
import { defineHostModule } from '../definition/module.ts';
import { toGrepArguments } from '../definition/posix-regex.ts';
import { parseStepOutput } from '../host-scripts/shell-functions.ts';
import { assignVariables, parseFailure } from '../host-scripts/write-file.ts';

export const waitFor = defineHostModule({
  name: 'wait_for',
  arguments: {
    host: { type: 'str', default: '127.0.0.1' },
    port: { type: 'int' },
    path: { type: 'str' },
    search_regex: { type: 'regex' },
    /**
     * The state to wait for. The value `drained` means that the port has no connections, and requires the `ss` program
     * on the host.
     */
    state: { type: 'str', choices: ['started', 'present', 'stopped', 'absent', 'drained'], default: 'started' },
    delay: { type: 'int', default: 0 },
    sleep: { type: 'int', default: 1 },
    timeout: { type: 'int', default: 300 },
    connect_timeout: { type: 'int', default: 5 },
    msg: { type: 'str' },
  },
  conflict(written) {
    if (written.has('port') && written.has('path')) return 'accepts port or path, but not both';
    return written.has('search_regex') && !written.has('path') ? 'requires path when search_regex is set' : null;
  },
  step({ search_regex, msg, ...args }, { check }) {
    if (check) return { shell: 'print_field elapsed 0' };
    const [options = '', pattern = ''] = search_regex === undefined ? [] : toGrepArguments(search_regex);
    const target = args.path ?? `${args.host}:${args.port}`;
    if (args.state === 'drained' && args.port === undefined) return "state: drained requires 'port'";
    const isGone = args.state === 'stopped' || args.state === 'absent' || args.state === 'drained';
    const text = msg ?? `Timeout when waiting for ${target}${isGone ? ` to be ${args.state}` : ''}`;
    return joinShellLines(assignVariables({ ...args, isgone: isGone, options, pattern, msg: text }), SCRIPT);
  },
  result: (output, { state, port, path }) => ({
    changed: false,
    elapsed: Number(parseStepOutput(output.stdout).get('elapsed') ?? 0),
    state,
    port: port ?? null,
    path: path ?? null,
    ...parseFailure(output),
  }),
  timeoutMs: ({ delay, timeout, connect_timeout }) => (delay + timeout + connect_timeout + 60) * 1000,
});

const SCRIPT: ShellText = {
  shell: `
if [ -z "$port$path" ]; then
  sleep "$((delay + timeout))"
  print_field elapsed "$((delay + timeout))"
  exit 0
fi
command -v bash >/dev/null || command -v nc >/dev/null || [ -n "$path" ] || fail 'wait_for requires bash or nc on the host to test a port'
[ "$state" != drained ] || command -v ss >/dev/null || fail 'state: drained requires the ss command on the host'
of=''
case $host in 0.0.0.0 | ::) ;; *) of=" and src $host" ;; esac
probe() {
  if [ "$state" = drained ]; then [ -n "$(ss -Htn state connected "( sport = :$port$of )")" ]
  elif [ -n "$pattern" ]; then grep -qE$options -e "$pattern" -- "$path" 2>/dev/null
  elif [ -n "$path" ]; then [ -e "$path" ]
  elif command -v bash >/dev/null; then
    timeout "$connect_timeout" bash -c ': <>"/dev/tcp/$1/$2"' bash "$host" "$port" 2>/dev/null
  else nc -z -w "$connect_timeout" "$host" "$port" >/dev/null 2>&1
  fi
}
began=$(date +%s)
sleep "$delay"
while :; do
  probe
  lvs_rc=$?
  now=$(($(date +%s) - began))
  print_field elapsed "$now"
  if [ "$isgone" = 1 ] && [ "$lvs_rc" != 0 ]; then exit 0; fi
  if [ "$isgone" = 0 ] && [ "$lvs_rc" = 0 ]; then exit 0; fi
  [ "$now" -lt "$((delay + timeout))" ] || fail "$msg"
  sleep "$sleep"
done`,
};

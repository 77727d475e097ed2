/** Reads the journal of units that did not start, so that the error can quote the cause. */
import type { Command } from '../../transport/shell/command.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

/** A unit that crashes at start-up repeats its messages, so more lines are read than are quoted. */
const READ_LINES = 60;
const QUOTED_LINES = 12;
const MAX_LINE_LENGTH = 200;
const READ_TIMEOUT_MS = 15_000;

/** Returns the unit that a command starts, or null if it is another kind of command. */
export function findStartedUnit(command: Command | undefined): string | null {
  if (command?.kind !== 'run') return null;
  const [program, verb, unit] = command.argv;
  const isStart = program === 'systemctl' && (verb === 'start' || verb === 'restart' || verb === 'reload');
  return isStart && typeof unit === 'string' ? unit : null;
}

/** Returns hints that quote the last messages of the units. If the journal cannot be read, they name the command. */
export async function quoteJournal(connection: Connection, units: readonly string[]): Promise<string[]> {
  const selection = units.flatMap((unit) => ['-u', unit]);
  const argv = ['journalctl', ...selection, '-b', '-n', String(READ_LINES), '-o', 'cat', '-q', '--no-pager'];
  const printed = await connection
    .runScript([{ name: 'journal', commands: [{ kind: 'run', argv }] }], { timeoutMs: READ_TIMEOUT_MS })
    .then(
      ({ steps }) => steps[0]?.stdout ?? '',
      () => '',
    );
  const lines = selectJournalLines(printed);
  return [
    ...(lines.length === 0 ? [] : [['the journal ends with:', ...lines].join('\n    ')]),
    `for details, run on the host: journalctl ${selection.join(' ')}`,
  ];
}

/** Selects the last distinct messages. Lines that differ only in numbers, such as restart counters, count as equal. */
export function selectJournalLines(printed: string): string[] {
  const lines = printed
    .split('\n')
    .map((line) => line.replace(/\p{Cc}/gu, ' ').trim())
    .filter((line) => /\p{L}/u.test(line) && !isStackFrame(line));
  const distinct = new Map(lines.map((line) => [line.replace(/\d+/g, ''), line]));
  return [...distinct.values()].slice(-QUOTED_LINES).map((line) => line.slice(0, MAX_LINE_LENGTH));
}

/** Node prints a native stack trace after a fatal error, which would push the cause out of the quoted lines. */
function isStackFrame(line: string): boolean {
  return /^(?:\d+: 0x[0-9a-f]+|#\d+ +0x[0-9a-f]+|at .*:\d+:\d+\)?$)/.test(line);
}

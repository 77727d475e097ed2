import { EventEmitter } from 'node:events';
import headless from '@xterm/headless';
import { describe, expect, it } from 'vitest';
import { Failure } from '../../../src/controller/output/expected-error.ts';
import { createOutput, type GlobalOptions, type OutputStreams } from '../../../src/controller/output/output.ts';
import { createProgress } from '../../../src/controller/output/progress.ts';
import { isExpectedError, reportError } from '../../../src/controller/output/report-error.ts';
import type { Sink } from '../../../src/controller/system.ts';

class FakeSink extends EventEmitter implements Sink {
  written = '';
  readonly isTTY: boolean;
  readonly rows = 6;

  constructor(isTTY: boolean) {
    super();
    this.isTTY = isTTY;
  }

  write(text: string): boolean {
    this.written += text;
    return true;
  }
}

function streams(isTTY = false, env: Record<string, string> = {}): OutputStreams & { out: FakeSink; err: FakeSink } {
  return { out: new FakeSink(isTTY), err: new FakeSink(isTTY), env };
}

function writeEveryKind(options: GlobalOptions, to = streams()): { out: string; err: string } {
  const output = createOutput(options, to);
  output.text('text');
  output.document({ a: 1 });
  output.event({ b: 2 });
  output.note('note');
  output.detail('detail');
  output.warn('warn');
  output.error('error');
  return { out: to.out.written, err: to.err.written };
}

describe('output', () => {
  it('puts data on stdout and messages on stderr', () => {
    expect(writeEveryKind({})).toEqual({ out: 'text\n', err: 'note\nwarning: warn\nerror: error\n' });
  });

  it('puts JSON and nothing else on stdout with --json', () => {
    expect(writeEveryKind({ json: true }).out).toBe('{\n  "a": 1\n}\n{"b":2}\n');
  });

  it('prints less with -q and more with -v', () => {
    expect(writeEveryKind({ quiet: true }).err).toBe('warning: warn\nerror: error\n');
    expect(writeEveryKind({ verbose: 1 }).err).toBe('note\ndetail\nwarning: warn\nerror: error\n');
  });

  it.each([
    ['a terminal', {}, streams(true), true],
    ['a pipe', {}, streams(false), false],
    ['--no-color', { color: false }, streams(true), false],
    ['NO_COLOR', {}, streams(true, { NO_COLOR: '1' }), false],
    ['an empty NO_COLOR', {}, streams(true, { NO_COLOR: '' }), true],
    ['a dumb terminal', {}, streams(true, { TERM: 'dumb' }), false],
  ])('decides whether to use colour for %s', (_what, options, to, coloured) => {
    expect(createOutput(options, to).style.bad('x') !== 'x').toBe(coloured);
    expect(writeEveryKind(options, to).err.includes('\x1b')).toBe(coloured);
  });

  it('escapes terminal control sequences in messages', () => {
    const to = streams();
    createOutput({}, to).error('lb1: \x1b[2J\x07 a\tb\nc \u202e');
    expect(to.err.written).toBe('error: lb1: \\x1b[2J\\x07 a\tb\nc \\u202e\n');
  });

  it('silently stops writing to stdout after EPIPE', () => {
    const to = streams();
    const output = createOutput({}, to);
    output.text('one');
    to.out.emit('error', Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
    output.text('two');
    createOutput({}, to).text('three');
    output.note('still here');
    expect([to.out.written, to.err.written]).toEqual(['one\n', 'still here\n']);
  });
});

describe('error reporting', () => {
  const captureReport = (error: unknown, options: GlobalOptions = {}): { code: number; text: string } => {
    const to = streams();
    const code = reportError(error, createOutput(options, to));
    return { code, text: to.err.written };
  };

  it('prints the message and hints, and returns the exit code', () => {
    expect(captureReport(new Failure(6, 'locked by ann', ['Wait.', 'Or: lvsctl lock release']))).toEqual({
      code: 6,
      text: 'error: locked by ann\n  Wait.\n  Or: lvsctl lock release\n',
    });
  });

  it('recognises expected errors by their code and hints', () => {
    expect(isExpectedError(Object.assign(new Error('x'), { code: 4, hints: [] }))).toBe(true);
    expect(isExpectedError(Object.assign(new Error('x'), { code: 'ENOENT', hints: [] }))).toBe(false);
    expect(isExpectedError(Object.assign(new Error('x'), { code: 99, hints: [] }))).toBe(false);
  });

  it('prints one line for an unexpected error, and the stack only with -vv', () => {
    const error = new TypeError('x is not a function\nsecond line');
    expect(captureReport(error)).toEqual({
      code: 1,
      text: 'error: unexpected: x is not a function (use -vv for a stack trace)\n',
    });
    expect(captureReport(error, { verbose: 2 }).text).toContain('output.test.ts');
    expect(captureReport('a string').code).toBe(1);
    expect(captureReport(undefined).code).toBe(1);
  });

  it('maps AbortError to exit code 130', () => {
    expect(captureReport(new DOMException('stop', 'AbortError')).code).toBe(130);
  });
});

describe('progress', () => {
  const run = (to: ReturnType<typeof streams>, options: GlobalOptions = {}): string => {
    const progress = createProgress(createOutput(options, to), { now: () => new Date('2030-01-01T10:20:30Z') });
    progress.doing('web1', 'reading facts');
    progress.doing('web2', 'reading facts');
    progress.done('web1', '3 changes', 'changed');
    progress.line('directors');
    progress.done('web2', 'disk full', 'bad');
    progress.end();
    return to.err.written;
  };

  it('prints timestamped lines if stderr is not a terminal', () => {
    expect(run(streams())).toBe(
      [
        '10:20:30 web1: reading facts',
        '10:20:30 web2: reading facts',
        '10:20:30 web1: 3 changes',
        '10:20:30 directors',
        '10:20:30 web2: FAILED: disk full',
        '',
      ].join('\n'),
    );
  });

  it('prints only failures with -q or --json', () => {
    expect(run(streams(), { quiet: true })).toBe('error: web2: disk full\n');
    expect(run(streams(true), { json: true, color: false })).toBe('error: web2: disk full\n');
  });

  it('keeps finished lines on a terminal and erases the live lines', async () => {
    const terminal = new headless.Terminal({ cols: 40, rows: 6, allowProposedApi: true });
    await new Promise<void>((resolve) => terminal.write(run(streams(true)).replaceAll('\n', '\r\n'), resolve));
    const lines = Array.from({ length: 6 }, (_, row) => terminal.buffer.active.getLine(row)?.translateToString(true));
    expect(lines).toEqual(['changed web1: 3 changes', 'directors', 'failed  web2: disk full', '', '', '']);
  });

  it('never draws more lines than the terminal has', () => {
    const to = streams(true);
    const progress = createProgress(createOutput({ color: false }, to));
    for (let host = 0; host < 50; host += 1) progress.doing(`h${host}`, 'x');
    const [last = ''] = to.err.written.split('\x1b[J').slice(-1);
    expect(last.split('\n').length - 1).toBe(5);
    expect(last).toContain('… and 46 more');
  });
});

import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { quote, quoteProgram, UnquotableError } from '../../../../src/controller/transport/shell/quote.ts';

describe('quote', () => {
  it.each([
    ['plain', 'plain'],
    ['/etc/sysctl.d/50-x.conf', '/etc/sysctl.d/50-x.conf'],
    ['net.ipv4.ip_forward=1', 'net.ipv4.ip_forward=1'],
    ['', "''"],
    ['a b', "'a b'"],
    ["it's", String.raw`'it'\''s'`],
    ['$HOME', "'$HOME'"],
    ['~', "'~'"],
    ['=x', "'=x'"],
    ['a\nb', "'a\nb'"],
    ['*', "'*'"],
  ])('quotes %j as %s', (text, quoted) => {
    expect(quote(text)).toBe(quoted);
  });

  it('quotes a program name that looks like an assignment', () => {
    expect(quoteProgram('a=b')).toBe("'a=b'");
    expect(quoteProgram('ip')).toBe('ip');
  });

  it('rejects NUL', () => {
    expect(() => quote('a\0b')).toThrow(UnquotableError);
  });

  it.each(['dash', 'bash'])('round-trips arbitrary text through %s', { tags: ['dash'] }, async (shell) => {
    const texts = (await fc.sample(fc.string({ unit: 'binary', maxLength: 12 }), { numRuns: 300 })).map((text) =>
      text.replaceAll('\0', ''),
    );
    const script = texts.map((text) => `printf '%s\\0' ${quote(text)}`).join('\n');
    const out = execFileSync(shell, { input: script, encoding: 'utf8' });
    // Lone surrogates become U+FFFD when they are encoded as UTF-8.
    expect(out.split('\0').slice(0, -1)).toEqual(texts.map((text) => text.toWellFormed()));
  });
});

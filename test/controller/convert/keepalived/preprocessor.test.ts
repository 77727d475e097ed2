import { describe, expect, it } from 'vitest';
import { formatImportNote, ImportNotes } from '../../../../src/controller/convert/keepalived/import/import-notes.ts';
import { preprocess } from '../../../../src/controller/convert/keepalived/import/preprocessor.ts';
import { splitQuotedWords, splitWords } from '../../../../src/controller/convert/keepalived/import/tokenizer.ts';

function expand(text) {
  const notes = new ImportNotes();
  const include = (pattern) => (pattern === 'lb1.inc' ? [{ name: pattern, text: '$B=2\nincluded $A' }] : []);
  const lines = preprocess({ name: 'k.conf', text }, { include, hostName: 'lb1' }, notes);
  return {
    lines: lines.map((line) => line.text),
    notes: notes.all.map((note) => `${note.kind}: ${formatImportNote(note)}`),
  };
}

describe('the preprocessor', () => {
  it.each([
    ['comments', 'a#b\nc ! d\ne "f # g"\nh \\# i\r\n', ['a', 'c', 'e "f # g"', 'h # i']],
    ['conditions', '@lb1 a\n@lb2 b\n@^lb1 c\n@^lb2 d', ['a', 'd']],
    ['parameters', '$A=1\n$B=${A}0\nx $A ${B}y $B', ['x 1 10y 10']],
    ['undefined and unterminated names', '$A=1\nx $C $A.b', ['x $C $A.b']],
    ['a parameter that is resolved when it is used', '$B=$A\n$A=1\nx $B\n$A=2\nx $B', ['x 1', 'x 2']],
    ['a conditional definition', '@lb1 $P=110\n@lb2 $P=100\npriority $P', ['priority 110']],
    ['a definition of several lines', '$M= \\\n a { \\\n @lb2 b \\\n @lb1 c \\\n }\n$M\nd', ['a {', 'c', '}', 'd']],
    ['includes', '$A=1\ninclude ${_INSTANCE}.inc\nx $B', ['included 1', 'x 2']],
    ['~SEQ', '~SEQ(n, 2) a $n\n~SEQ(n, 5, 4) b $n\n~SEQ(n, 1, 4, 6) c $n', ['a 1', 'a 2', 'b 5', 'b 4', 'c 1', 'c 5']],
    ['~SEQx', '$END=0x10\n~SEQx(n, 15, $END) ::${n}', ['::f', '::10']],
    ['nested sequences', '~SEQ(a, 2) ~SEQ(b, $a) ${a}.${b}', ['1.1', '2.1', '2.2']],
    ['~LST', '~LST(a, x, y) $a\n~LST({a, b}, {1, 2}, {3}) ${a}:${b}', ['x', 'y', '1:2', '3:']],
  ])('expands %s', (_what, text, lines) => {
    expect(expand(text)).toEqual({ lines, notes: [] });
  });

  it.each([
    ['@main priority 100', /^lost: k.conf:1: @main: no condition names the director lb1/],
    ['x ${_RANDOM 1 9}', /^wrong: k.conf:1: .* only the running keepalived knows/],
    ['~SEQ(n, 1, -1, 3) x', /^wrong: k.conf:1: .* a step that leads from START to END/],
    ['~LST(a) x', /^wrong: k.conf:1: .* expected ~LST/],
    ['$A=x $A\ny $A', /^wrong: k.conf:2: .* refer to themselves/],
    ['$A=$A $A $A $A\ny $A', /^wrong: k.conf:2: .* too long/],
    ['~SEQ(n, 99999999999) $A=1', /^wrong: k.conf:1: .* too many lines/],
    ['auth_pass "s3cret', /^wrong: k.conf:1: auth_pass …: missing closing quote$/],
  ])('reports %j', (text, note) => {
    expect(expand(text).notes).toEqual([expect.stringMatching(note)]);
  });
});

it('keeps single quotes and backslashes in an ordinary statement', () => {
  expect(splitWords(String.raw`auth_pass a'b\c "d e"`)).toEqual(['auth_pass', String.raw`a'b\c`, 'd e']);
});

it('resolves quotes and escapes in a command', () => {
  expect(splitQuotedWords(String.raw`a' 'b "c\"d" \x41\101\t ''`)).toEqual(['a b', 'c"d', 'AA\t', '']);
  expect(splitQuotedWords("a 'b")).toBeUndefined();
});

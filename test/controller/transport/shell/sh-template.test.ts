import { describe, expect, it } from 'vitest';
import { joinShellLines, sh } from '../../../../src/controller/transport/shell/sh-template.ts';

describe('sh', () => {
  it('quotes each value and list item, inserts ShellText unchanged, and skips null', () => {
    expect(sh`[ -e ${"it's"} ] || mkdir ${['a b', 'c', 'd=e']} ${7}`.shell).toBe(
      String.raw`[ -e 'it'\''s' ] || mkdir 'a b' c 'd=e' 7`,
    );
    expect(sh`if ${sh`test ${'$x'}`}; then :; fi${null}`.shell).toBe("if test '$x'; then :; fi");
  });

  it('passes backslashes to the shell unchanged', () => {
    expect(sh`printf '%s\n' ${'\\'}`.shell).toBe(String.raw`printf '%s\n' '\'`);
  });

  it('joins texts with newlines and skips null', () => {
    expect(joinShellLines(sh`a`, null, sh`b`).shell).toBe('a\nb');
  });
});

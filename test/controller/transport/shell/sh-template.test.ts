import { describe, expect, it } from 'vitest';
import { joinShellLines, sh } from '../../../../src/controller/transport/shell/sh-template.ts';

describe('sh', () => {
  it('quotes every value, words one by one, and takes texts and nothing as they are', () => {
    expect(sh`[ -e ${"it's"} ] || mkdir ${['a b', 'c', 'd=e']} ${7}`.shell).toBe(
      String.raw`[ -e 'it'\''s' ] || mkdir 'a b' c 'd=e' 7`,
    );
    expect(sh`if ${sh`test ${'$x'}`}; then :; fi${null}`.shell).toBe("if test '$x'; then :; fi");
  });

  it('leaves backslashes to the shell', () => {
    expect(sh`printf '%s\n' ${'\\'}`.shell).toBe(String.raw`printf '%s\n' '\'`);
  });

  it('joins texts as lines, without those that are not there', () => {
    expect(joinShellLines(sh`a`, null, sh`b`).shell).toBe('a\nb');
  });
});

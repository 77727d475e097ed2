import { execa } from 'execa';
import { expect, it } from 'vitest';
import { listCommandHelp, readRootHelp } from '../../bin/reference/command-help.ts';
import { renderManPage } from '../../bin/reference/man-page.ts';

const removeSpaces = (text) => text.replaceAll(/\s/g, '');

it('man prints the whole help of every command unchanged, without a warning', { tags: ['man'] }, async () => {
  const options = { input: await renderManPage('1.2.3'), env: { LC_ALL: 'C.UTF-8', MANWIDTH: '80' } };
  const { stdout, stderr } = await execa('man', ['--warnings', '--local-file', '-'], options);
  const page = removeSpaces(stdout);
  const texts = [readRootHelp(), ...(await listCommandHelp())].flatMap(Object.values).flat(2);
  expect(texts.filter((text) => !page.includes(removeSpaces(text)))).toEqual([]);
  expect(stdout).toMatch(/--template <name>.*lvsctl lab up.*lvsctl 1\.2\.3/s);
  expect(stderr).toBe('');
});

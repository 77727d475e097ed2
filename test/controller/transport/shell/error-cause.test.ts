import { describe, expect, it } from 'vitest';
import { extractErrorCause, suggestRemedy } from '../../../../src/controller/transport/shell/error-cause.ts';

// Output from GNU tar 1.34, coreutils 9.1 and kmod 30 on Debian 12.
describe('error cause', () => {
  it.each([
    [
      'tar: node: Wrote only 4608 of 10240 bytes\ntar: ./node: Cannot write: No space left on device\ntar: Exiting with failure status due to previous errors\n',
      'tar: ./node: Cannot write: No space left on device',
    ],
    [
      "modprobe: WARNING: x\nmodprobe: ERROR: could not insert 'ip_vs': Operation not permitted",
      "modprobe: ERROR: could not insert 'ip_vs': Operation not permitted",
    ],
    ['one\n  two  \n', 'two'],
    ['', ''],
  ])('of %j is %j', (stderr, cause) => {
    expect(extractErrorCause(stderr)).toBe(cause);
  });

  it.each([
    ['cat: write error: No space left on device', /space/],
    ['sh: 3: cannot create /etc/x: Read-only file system', /dmesg/],
  ])('%s has a remedy', (cause, words) => {
    expect(suggestRemedy(cause)).toMatch(words);
  });

  it('has no remedy for other errors', () => {
    expect(suggestRemedy('tar: bad header')).toBeNull();
  });
});

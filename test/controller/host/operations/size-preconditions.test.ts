import { expect, it } from 'vitest';
import { checkDirectorSize, checkFileSizes } from '../../../../src/controller/host/operations/size-preconditions.ts';
import { messagesOf } from '../../../finding-messages.ts';

const MIB = 1024 * 1024;

it.each([
  [4, 1, 200, []],
  [36_800, 16, 1024, []],
  [36_800, 16, 512, [/36,800 destinations need 831 MiB of memory, but this director has 512 MiB/]],
  [150_000, 64, 65_536, [/would take 65 MiB, but the limit is 64 MiB/]],
])('judges %d destinations in %d MiB on a director with %d MiB', (destinationCount, configMib, memoryMib, expected) => {
  const director = { destinationCount, configText: ' '.repeat(configMib * MIB) };
  expect(messagesOf(checkDirectorSize(director, { memoryKib: memoryMib * 1024 }))).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

it('does not refuse a size that the director already runs', () => {
  const agent = { state: { ipvs: { services: [{ destinations: { length: 9600 } }] } } };
  const judge = (destinationCount) =>
    messagesOf(checkDirectorSize({ destinationCount, configText: '' }, { memoryKib: 1, agent }));
  expect([judge(9600).length, judge(9601).length]).toEqual([0, 1]);
});

it('refuses a managed file that could not be read back', () => {
  const files = [MIB, MIB + 1].map((bytes) => ({ path: `/${bytes}`, content: ' '.repeat(bytes) }));
  expect(messagesOf(checkFileSizes(files))).toEqual([expect.stringMatching(/^\/1048577 would be larger than 1 MiB/)]);
});

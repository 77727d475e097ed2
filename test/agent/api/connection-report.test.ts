import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { reportConnections } from '../../../src/agent/api/connection-report.ts';

const folder = mkdtempSync(join(tmpdir(), 'conn-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** In the format of Linux 6.1. */
const TABLE = `Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData
TCP 0A4D01FE D2F0 0A4D0164 0050 0A4D0115 0050 ESTABLISHED     899
TCP 0A4D01FE D2F2 0A4D0164 0050 0A4D0115 0050 FIN_WAIT        101
UDP 0A4D01FD D2F2 0A4D0164 0035 0A4D0116 0035 UDP             299
TCP 2001:0db8:0000:0000:0000:0000:0000:0005 D2F2 2001:0db8:0000:0000:0000:0000:0000:0100 0050 2001:0db8:0000:0000:0000:0000:0000:0021 0050 ESTABLISHED     899
`;

it('groups connections by client, busiest first, and flags a truncated report', async () => {
  const path = join(folder, 'ip_vs_conn');
  writeFileSync(path, TABLE);
  const whole = await reportConnections(path, 5);
  expect(whole).toMatchObject({ schema: 1, at: 5, read: 4, isWhole: true });
  expect(whole.states).toEqual({ ESTABLISHED: 2, FIN_WAIT: 1, UDP: 1 });
  expect(whole.groups[0]).toEqual({
    protocol: 'tcp',
    client: '10.77.1.254',
    listener: '10.77.1.100:80',
    realserver: '10.77.1.21:80',
    connections: 2,
    states: { ESTABLISHED: 1, FIN_WAIT: 1 },
  });
  expect(whole.groups.map(({ client, listener }) => `${client} ${listener}`)).toContain(
    '2001:db8::5 [2001:db8::100]:80',
  );
  expect(await reportConnections(path, 5, 2)).toMatchObject({ read: 2, isWhole: false });
  await expect(reportConnections(join(path, 'below-a-file'), 5)).rejects.toThrow('ENOTDIR');
  expect(await reportConnections(join(folder, 'none'), 5)).toMatchObject({ read: 0, isWhole: true, groups: [] });
});

it('does not count persistence templates as connections', async () => {
  const path = join(folder, 'with-templates');
  const templates = `TCP 0A4D01FE 0000 0A4D0164 0050 0A4D0115 0050 ASSURED         590
UDP 0A4D01FD 0000 0A4D0164 0035 0A4D0116 0035 UDP             590
IP  0A4D01FE 0000 00000007 0000 0A4D0115 0000 NONE             50
`;
  writeFileSync(path, TABLE + templates);
  const { read, groups } = await reportConnections(path, 5);
  expect([read, groups.map(({ connections }) => connections)]).toEqual([4, [2, 1, 1]]);
});

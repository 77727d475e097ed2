import { expect, it } from 'vitest';
import { listVrrpSubjects } from '../../../../src/agent/notify/instances-and-sync-groups.ts';
import { buildNotifyCommands } from '../../../../src/agent/notify/scripts/notify-command.ts';
import type { StateChange } from '../../../../src/agent/notify/state-changes.ts';
import { configuration, instance } from '../../vrrp/protocol/config-fixtures.ts';

const notify = { master: ['/m', 'up'], backup: null, fault: null, stop: ['/s'], any: ['/any', 'x'], user: 'joe' };
const group = { name: 'g', members: ['public'], notify: { ...notify, any: null }, alert: false };
const subjects = listVrrpSubjects(configuration([instance({ notify })], { syncGroups: [group] }), 'a');
const change: StateChange = {
  subject: subjects[0]!,
  to: 'MASTER',
  cause: 'a\n\0b',
  priority: 110,
  at: 0,
  seen: 'transition',
};
const origin = { cluster: 'shop', director: 'lb1' };

it("runs the state's command unchanged, then `any` with keepalived's four arguments", () => {
  const commands = buildNotifyCommands(change, 'BACKUP', origin);
  expect(commands.map(({ name, program }) => [name, program.run, program.user])).toEqual([
    ['master', ['/m', 'up'], 'joe'],
    ['any', ['/any', 'x', 'INSTANCE', 'public', 'MASTER', '110'], 'joe'],
  ]);
  expect(commands[0]?.program.environment).toEqual({
    LVS_CLUSTER: 'shop',
    LVS_DIRECTOR: 'lb1',
    LVS_TYPE: 'INSTANCE',
    LVS_NAME: 'public',
    LVS_STATE: 'MASTER',
    LVS_FROM: 'BACKUP',
    LVS_PRIORITY: '110',
    LVS_CAUSE: 'a b',
    LVS_TIME: '1970-01-01T00:00:00.000Z',
    LVS_VIPS: '10.9.0.100',
  });
});

it('runs only the commands that are configured', () => {
  expect(buildNotifyCommands({ ...change, to: 'BACKUP' }, null, origin).map(({ name }) => name)).toEqual(['any']);
  const groupChange = { ...change, subject: subjects[1]! };
  expect(buildNotifyCommands({ ...groupChange, to: 'FAULT' }, null, origin)).toEqual([]);
  expect(buildNotifyCommands({ ...groupChange, to: 'STOP' }, null, origin)[0]?.program.environment).toMatchObject({
    LVS_TYPE: 'GROUP',
    LVS_FROM: '',
  });
});

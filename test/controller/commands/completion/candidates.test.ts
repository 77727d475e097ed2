import { expect, it } from 'vitest';
import { CATALOGUE } from '../../../../src/controller/commands/command-list.ts';
import { findCompletions } from '../../../../src/controller/commands/completion/candidates.ts';

const names = async () => ({
  directors: ['lb1', 'lb2'],
  realservers: ['web1', 'web2'],
  services: ['http'],
  instances: ['public'],
});

async function complete(line: string): Promise<string[]> {
  const typed = line.split(' ');
  const entry = CATALOGUE.find(({ name }) => typed.slice(0, -1).includes(name));
  const commands = CATALOGUE.map(({ name }) => name);
  return findCompletions(typed, { commands, command: (await entry?.load()) ?? null, names });
}

it.each([
  ['dr', ['drain']],
  ['--js', ['--json']],
  ['drain ', ['web1', 'web2']],
  ['drain web1 w', ['web1', 'web2']],
  ['drain web1 --service ', ['http']],
  ['drain --wa', ['--wait']],
  ['failover ', ['public']],
  ['failover public --to lb', ['lb1', 'lb2']],
  ['export k', ['keepalived']],
  ['export keepalived --director ', ['lb1', 'lb2']],
  ['schema st', ['status', 'state']],
  ['events --level w', ['warning']],
  ['status ', []],
])('completes "lvsctl %s"', async (line, expected) => expect(await complete(line)).toEqual(expected));

/** Schema of the keys that set the account, the privileges and the environment of a command. */

import { nameSchema } from '../field-schemas.ts';
import { withSchema } from '../parser/combinators.ts';
import { defaulted, optional } from '../parser/keys.ts';
import { derivePlainKeys, type Stored } from '../parser/record.ts';
import { flag, text, textOrNumber } from '../parser/scalars.ts';
import { textsOrSecrets } from '../parser/secrets-and-commands.ts';

const ACCOUNT_NAME = /^[A-Za-z_][A-Za-z0-9_.-]{0,31}$/;

export const userName = withSchema(text('a user name', ACCOUNT_NAME), nameSchema);

/** PATH is fixed, because the test of a program that runs as root relies on it. */
const variableName = text(
  'the name of an environment variable other than PATH, USER, LOGNAME and LVS_*',
  /^(?!(?:PATH|USER|LOGNAME)$|LVS_)[A-Za-z_][A-Za-z0-9_]*$/,
);

export const runAsFields = {
  user: defaulted(
    userName,
    'lvs-script',
    'The user that runs the command. A command may run as root only if no other user can modify the program or its parent folders.',
    'The default is an unprivileged user, because most commands need no privileges. `lvsctl apply` creates this user.',
    'lvs-script',
  ).storedAs('user'),
  group: optional(
    withSchema(text('a group name', ACCOUNT_NAME), nameSchema),
    'the primary group of `user`',
    'The group that runs the command.',
    'nogroup',
  ).storedIfSet('group'),
  unconfined: defaulted(
    flag,
    'false',
    "Runs the command outside the agent's sandbox, with all rights of its user. The command can then write under /etc, use sudo, and start programs that keep running after it exits.",
    'The sandbox is the default, because it limits the damage that a faulty command can do.',
    'true',
  ).storedIfSet('unconfined'),
  env: optional(
    textsOrSecrets(variableName, textOrNumber),
    'no other variables',
    'More environment variables for the command. A value that is a secret reference is masked in all output, also in that of the command. Literal text is not masked.',
    '{ API_TOKEN: "${env:API_TOKEN}" }',
  ).storedIfSet('env'),
};

const runAs = derivePlainKeys(runAsFields);
export type RunAs = Stored<typeof runAs.shape>;

/** Returns only the account, the privileges and the environment from the settings of a command. */
export function pickRunAs({ user, group, unconfined, env }: RunAs): RunAs {
  return { user, ...(group !== undefined && { group }), ...(unconfined && { unconfined }), ...(env && { env }) };
}

/** The socket of the service that runs unconfined commands for the agent. */
export const UNCONFINED_SOCKET = '/run/lvs-agent/unconfined.sock';

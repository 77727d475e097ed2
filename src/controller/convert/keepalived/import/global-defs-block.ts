/** Converts the `global_defs { … }` blocks. */

import { getFamily, isMulticast } from '../../../../model/address.ts';
import { formatDuration } from '../../../../model/config/duration.ts';
import { MAX_TIMER_SECONDS } from '../../../../model/config/keywords/keyword-row.ts';
import { INSTANCE_KEYWORDS } from '../../../../model/config/keywords/keyword-table.ts';
import { virtualInterfaceName } from '../../../../model/config/parser/network-values.ts';
import { type Entry, entry, map } from '../../editable-yaml-tree.ts';
import { getBlockStatements, type KeywordHandlers, parseAddressArgument, readBlock } from './block-reader.ts';
import { parseUser, SECURE_SCRIPT_USER } from './commands.ts';
import type { ImportNotes } from './import-notes.ts';
import { createKeyHandlers, type KeyEntries, raiseZero } from './key-reader.ts';
import { buildAlertsSection, createMailSwitchHandlers, isVrrpMailDefault, MAIL_KEYWORDS } from './mail-settings.ts';
import { readInteger, readSeconds, readSwitch, reportIgnored } from './numbers.ts';
import { SKIPPED_IN_GLOBAL_DEFS } from './skipped-keywords.ts';
import { formatStatement, type Statement } from './statement-parser.ts';
import { toSwitch } from './switches.ts';
import { checkText } from './text-values.ts';
import { MAX_NAME_LENGTH } from './use-vmac.ts';

interface GlobalState {
  routerId: string | null;
  version: 2 | 3;
  isStrict: boolean;
  vmacPrefix: string | null;
  /** The `v3_checksum_as_v2` statement, if it is on. */
  plainChecksum: Statement | null;
  /** The defaults of the instances. */
  readonly keys: KeyEntries;
  scriptUser: Entry;
  readonly multicastGroup: { 4: Entry | null; 6: Entry | null };
  /** The `lvs_sync_daemon` statement. It is converted later, because it may refer to an instance. */
  syncDaemon: Statement | null;
  /** The entries of the topology's `ipvs` section. */
  readonly ipvs: Map<string, Entry>;
}

export interface GlobalSettings extends Readonly<Omit<GlobalState, 'ipvs'>> {
  /** The topology sections `ipvs` and `alerts`. */
  readonly sections: readonly Entry[];
  readonly mailsAboutVrrp: boolean;
}

/**
 * @param statements - the whole configuration
 * @param scriptUser - the user of commands if the configuration names none
 */
export function parseGlobalDefs(
  statements: readonly Statement[],
  scriptUser: Entry,
  notes: ImportNotes,
): GlobalSettings {
  const state: GlobalState = {
    routerId: null,
    version: 2,
    isStrict: false,
    vmacPrefix: null,
    plainChecksum: null,
    keys: {},
    scriptUser,
    multicastGroup: { 4: null, 6: null },
    syncDaemon: null,
    ipvs: new Map(),
  };
  const settings = statements.filter(({ words }) => words[0] === 'global_defs').flatMap(getBlockStatements);
  const others = settings.filter(({ words }) => !MAIL_KEYWORDS.includes(words[0] ?? ''));
  if (settings.some(({ words }) => words[0] === 'enable_script_security')) state.scriptUser = SECURE_SCRIPT_USER;
  readBlock(others, createHandlers(state, notes), SKIPPED_IN_GLOBAL_DEFS, notes);
  const { 'garp.count': count, 'garp.again_after': delay } = state.keys;
  const ipvs = [...state.ipvs.values()];
  const ipvsSection = ipvs.length === 0 ? [] : [entry('ipvs', map(...ipvs), ipvs[0]?.at)];
  return {
    ...state,
    // The settings for a lower priority default to the global ones for a new MASTER, not to the instance's (vrrp.c).
    keys: { 'garp.lower_priority.count': count && raiseZero(count), 'garp.lower_priority.after': delay, ...state.keys },
    mailsAboutVrrp: isVrrpMailDefault(settings),
    sections: [...ipvsSection, ...buildAlertsSection(settings, statements, notes)],
  };
}

const STRICT_REASON =
  'imported as on, as keepalived 2.2 reads it; with 2.3 or later it is off, so remove vrrp_strict and import again';

function createHandlers(state: GlobalState, notes: ImportNotes): KeywordHandlers {
  const setMulticastGroup = (family: 4 | 6) => (statement: Statement) => {
    const address = parseAddressArgument(statement, notes);
    if (address === undefined) return;
    if (getFamily(address) !== family || !isMulticast(address))
      reportIgnored(statement, `it expects an IPv${family} multicast address`, notes);
    else state.multicastGroup[family] = entry('multicast_group', address, statement.at);
  };
  const timeouts = new Map<string, Entry>();
  const setFlush = (key: string) => (statement: Statement) => state.ipvs.set(key, entry(key, 'flush', statement.at));
  return {
    router_id: ({ words }) => {
      state.routerId = words[1] ?? null;
    },
    vrrp_version: (statement) => {
      state.version = (readInteger(statement, { range: [2, 3] }, notes) ?? state.version) === 3 ? 3 : 2;
    },
    vmac_prefix: (statement) => {
      const [, prefix = ''] = statement.words;
      if (state.vmacPrefix !== null) reportIgnored(statement, 'it uses only the first prefix', notes);
      else if (checkText(virtualInterfaceName, prefix.slice(0, MAX_NAME_LENGTH), statement, notes))
        state.vmacPrefix = prefix;
    },
    vrrp_strict: (statement) => {
      if (toSwitch(statement) !== true) notes.add('lost', statement.at, formatStatement(statement), STRICT_REASON);
      state.isStrict = true;
    },
    v3_checksum_as_v2: (statement) => {
      state.plainChecksum = readSwitch(statement, notes) ? statement : null;
    },
    vrrp_mcast_group4: setMulticastGroup(4),
    vrrp_mcast_group6: setMulticastGroup(6),
    script_user: ({ words, at }) => {
      state.scriptUser = parseUser(words.slice(1), at) ?? state.scriptUser;
    },
    lvs_sync_daemon: (statement) => {
      if (state.syncDaemon === null) state.syncDaemon = statement;
      else reportIgnored(statement, 'it uses only the first lvs_sync_daemon', notes);
    },
    lvs_timeouts: (statement) => {
      updateTimeouts(timeouts, statement, notes);
      if (timeouts.size === 0) state.ipvs.delete('timeouts');
      else state.ipvs.set('timeouts', entry('timeouts', map(...timeouts.values()), statement.at));
    },
    ...createMailSwitchHandlers(notes),
    lvs_flush: setFlush('on_start'),
    lvs_flush_on_stop: setFlush('on_stop'),
    lvs_flush_onstop: setFlush('on_stop'),
    ...createKeyHandlers(INSTANCE_KEYWORDS, state.keys, notes, 'vrrp_'),
    vrrp_garp_interval: (statement) => {
      const ms = readSeconds(statement, { range: [0, MAX_TIMER_SECONDS], supported: [0, 10] }, notes);
      if (ms !== undefined) state.keys['garp.interval'] = entry('interval', formatDuration(ms), statement.at);
    },
  };
}

const TIMEOUT_KEYS = new Map(Object.entries({ tcp: 'tcp', tcpfin: 'tcp_fin', udp: 'udp' }));

const DAY_SECONDS = 86_400;

function updateTimeouts(timeouts: Map<string, Entry>, statement: Statement, notes: ImportNotes): void {
  const { words, at } = statement;
  const rule = { range: [0, 31 * DAY_SECONDS], supported: [0, 24 * DAY_SECONDS], isStrict: true } as const;
  for (let index = 1; index < words.length; index++) {
    const key = TIMEOUT_KEYS.get(words[index] ?? '');
    if (key === undefined) {
      notes.add(
        'decide',
        at,
        `lvs_timeouts ${words[index]}`,
        'keepalived also ignores it; it expects tcp, tcpfin or udp',
      );
      continue;
    }
    const seconds = readInteger(statement, rule, notes, ++index);
    // With 0, the kernel keeps its timeout.
    if (seconds === 0) timeouts.delete(key);
    else if (seconds !== undefined) timeouts.set(key, entry(key, formatDuration(seconds * 1000), at));
  }
}

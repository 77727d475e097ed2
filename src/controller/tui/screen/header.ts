/** The lines above every view: the cluster, who is heard, who has which role, whether connections are synced, what is wrong. Pure. */
import type { AgentState } from '../../../model/status/agent-state.ts';
import { ageOf, alarmsIn, type LiveDirector } from '../data/live-cluster.ts';
import { clipped, oneLine, widthOf } from '../layout/text-width.ts';
import type { Tone } from '../layout/theme.ts';
import { ageText, timeText } from '../layout/value-format.ts';
import { type Model, seenIn } from '../state/model.ts';
import type { Seen } from '../views/view.ts';
import { vrrpStateText } from '../views/vrrp-view.ts';

interface Piece {
  readonly text: string;
  readonly tone: Tone;
}

export function headerLines(model: Model, width: number, rows: number): string[] {
  const seen = seenIn(model);
  const alarms = alarmsIn(seen.cluster, seen.nowMs, seen.everyMs);
  const most = Math.max(1, Math.floor(rows / 6));
  const instances = instanceLines(seen, width);
  const lines = [
    titleLine(model, seen),
    ...withRest(instances, most, (left) => [{ text: `${left} more instances (4)`, tone: 'dim' }]),
    ...syncLine(seen),
    ...withRest(
      alarms.map((alarm) => [{ text: `${seen.sign.alarm} ${alarm}`, tone: 'bad' } as Piece]),
      most,
      (left) => [{ text: `${seen.sign.alarm} ${left} more alarms (a shows all)`, tone: 'bad' }],
    ),
  ];
  return lines.map((pieces) => lineOf(pieces, width, model));
}

function titleLine({ ui, isReadonly }: Model, seen: Seen): Piece[] {
  const { cluster, everyMs } = seen;
  const newest = Math.max(0, ...cluster.directors.map(({ state }) => state?.at ?? 0));
  return [
    { text: cluster.name, tone: 'strong' },
    ...(ui.frozen === null ? [] : [{ text: 'PAUSED (p goes on)', tone: 'attention' } as const]),
    ...cluster.directors.map((one) => directorPiece(one, seen)),
    { text: newest === 0 ? '' : `${timeText(newest)} UTC`, tone: 'plain' },
    { text: `every ${everyMs / 1000}s`, tone: 'dim' },
    ...(isReadonly ? [{ text: 'read-only', tone: 'dim' } as const] : []),
  ];
}

/** Whether it is heard, else since when not. */
function directorPiece(one: LiveDirector, { nowMs, everyMs, sign }: Seen): Piece {
  if (one.foreign !== undefined)
    return { text: `${one.name} ${sign.backup} ${one.foreign.program}`, tone: 'attention' };
  const age = ageOf(one, nowMs, everyMs);
  if (age === null) return { text: `${one.name} ${sign.master} live`, tone: 'good' };
  if (one.state !== null) return { text: `${one.name} ${sign.fault} data ${ageText(age)} old`, tone: 'bad' };
  return one.silence === null
    ? { text: `${one.name} ${sign.unknown} connecting`, tone: 'attention' }
    : { text: `${one.name} ${sign.fault} not reached`, tone: 'bad' };
}

/** `public  10.77.1.100  lb1 ● MASTER 110  lb2 ○ BACKUP 100`; addresses are cut before roles are. */
function instanceLines({ cluster: { directors }, nowMs, everyMs, sign }: Seen, width: number): Piece[][] {
  const names = new Set(directors.flatMap(({ state }) => state?.vrrp.instances.map(({ name }) => name) ?? []));
  return [...names].map((name) => {
    const on = directors.map((director) => ({
      director,
      instance: director.state?.vrrp.instances.find((one) => one.name === name),
    }));
    const vips = on.find(({ instance }) => instance !== undefined)?.instance?.vips ?? [];
    const roles = on.flatMap(({ director, instance }): Piece[] => {
      if (instance === undefined && director.state !== null) return [];
      const { text, tone } = vrrpStateText(instance?.state, ageOf(director, nowMs, everyMs) !== null, sign);
      return [{ text: `${director.name} ${text}${instance === undefined ? '' : ` ${instance.priority}`}`, tone }];
    });
    const addresses = vips.length > 2 ? `${vips[0]} and ${vips.length - 1} more` : vips.join(' ');
    const room = width - widthOf([name, '', ...roles.map(({ text }) => text)].join('  '));
    return [{ text: name, tone: 'plain' }, { text: clipped(addresses, room, sign.more), tone: 'plain' }, ...roles];
  });
}

/** `sync  eth2  lb1 ● both ways  lb2 ✗ only hears`; nothing where no director has anybody to tell. */
function syncLine({ cluster: { directors }, nowMs, everyMs, sign }: Seen): Piece[][] {
  const on = directors.flatMap((director) => {
    const sync = director.state?.sync;
    return sync === undefined ? [] : [{ director, sync }];
  });
  if (on.length === 0) return [];
  const interfaces = [...new Set(on.map(({ sync }) => sync.interface))].join('/');
  const pieces = on.map(({ director, sync }): Piece => {
    const text = syncText(sync);
    if (ageOf(director, nowMs, everyMs) !== null)
      return { text: `${director.name} ${sign.unknown} ${text}?`, tone: 'attention' };
    const isWhole = sync.sends && sync.hears;
    return { text: `${director.name} ${isWhole ? sign.master : sign.fault} ${text}`, tone: isWhole ? 'plain' : 'bad' };
  });
  return [[{ text: 'sync', tone: 'plain' }, { text: interfaces, tone: 'plain' }, ...pieces]];
}

function syncText({ sends, hears }: NonNullable<AgentState['sync']>): string {
  if (sends && hears) return 'both ways';
  return sends ? 'only sends' : hears ? 'only hears' : 'off';
}

function withRest(lines: readonly Piece[][], most: number, rest: (left: number) => Piece[]): Piece[][] {
  if (lines.length <= most) return [...lines];
  return [...lines.slice(0, most - 1), rest(lines.length - most + 1)];
}

/** Cut at the right edge, colours and all. */
function lineOf(pieces: readonly Piece[], width: number, { theme }: Model): string {
  let [line, left] = ['', width];
  for (const { text, tone } of pieces) {
    if (text === '' || left <= 0) continue;
    const shown = clipped(oneLine(text), left, theme.sign.more);
    line += `${theme.paint(tone, shown)}${left - widthOf(shown) > 2 ? '  ' : ''}`;
    left -= widthOf(shown) + 2;
  }
  return line;
}

/** Configures the distribution's BIRD on a director, and gives it back as it was. */
import type { Command } from '../../transport/shell/command.ts';
import { BIRD_SUFFIXES, BIRD_UNIT } from '../desired/bird-config.ts';
import { createManagedFile } from '../desired/managed-file.ts';
import type { RoutingDaemonFacts } from '../facts/routing-daemon.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

const { original, unit, reload } = BIRD_SUFFIXES;

/** Older versions of birdc exit with 0 after an error. A reload keeps the sessions whose settings are unchanged. */
const RELOAD = `answer=$(timeout 30 birdc configure 2>&1) || :
case $answer in *Reconfigur*) ;; *) echo "BIRD did not accept $1: $answer" >&2; exit 1 ;; esac`;

/** Replaces the file $1 with the standard input, if BIRD can parse that. The first run records what was there. */
const INSTALL_SCRIPT = `new=$1.lvsctl-new
rm -f "$new"
(umask 077; cat >"$new")
bird -p -c "$new" || { rm -f "$new"; exit 1; }
if chgrp bird "$new" 2>/dev/null; then chmod 640 "$new"; fi
if [ ! -e "$1${unit}" ]; then
  [ ! -e "$1" ] || ln -f "$1" "$1${original}"
  { systemctl is-enabled ${BIRD_UNIT} || :; systemctl is-active ${BIRD_UNIT} || :; } >"$new.unit"
  mv "$new.unit" "$1${unit}"
fi
: >"$1${reload}"
sync "$new"
mv "$new" "$1"`;

const ACTIVATE_SCRIPT = `if systemctl is-active --quiet ${BIRD_UNIT}; then
${RELOAD}
else
  systemctl reset-failed ${BIRD_UNIT} 2>/dev/null || :
  systemctl start ${BIRD_UNIT}
fi
rm -f "$1${reload}"`;

/** The record of the unit goes last, so that an interrupted run is repeated. */
const RESTORE_SCRIPT = `systemctl stop ${BIRD_UNIT} 2>/dev/null || ! systemctl is-active --quiet ${BIRD_UNIT}
systemctl reset-failed ${BIRD_UNIT} 2>/dev/null || :
grep -qsx enabled "$1${unit}" || systemctl disable --quiet ${BIRD_UNIT} 2>/dev/null || :
if [ -e "$1${original}" ]; then mv "$1${original}" "$1"; elif [ "$2" = managed ]; then rm -f "$1"; fi
! grep -qsx active "$1${unit}" || systemctl start ${BIRD_UNIT}
rm -f "$1${reload}" "$1${unit}"`;

/** Runs before the agent gets its configuration, so that BIRD is ready for the leases of new VIPs. */
export const configureBird: Operation = {
  name: 'bird',
  done: 'configured BIRD',
  decide({ director }, { routingDaemon: bird, units }, { digest }) {
    const body = director?.bgp?.birdConfig?.secret;
    if (body === undefined || bird === undefined) return { nothing: 'lvsctl manages no BIRD here' };
    const { path } = bird;
    const { active = false, enabled = false } = units[BIRD_UNIT] ?? {};
    const difference = describeDifference(bird, digest(body));
    const isActivated = difference !== null || bird.needsReload || !active;
    const [verb, why] = active ? ['reloaded', 'its configuration has changed'] : ['started', 'not running'];
    const changes: Change[] = [
      ...(difference === null ? [] : [{ sign: '~', what: path, why: difference } as const]),
      ...(enabled ? [] : [{ sign: '+', what: `${BIRD_UNIT} enabled`, why: 'would not start at boot' } as const]),
      ...(isActivated ? [{ sign: '~', what: `${BIRD_UNIT} ${verb}`, why } as const] : []),
    ];
    const stdin = { secret: createManagedFile(path, 0o640, body, digest).content };
    const commands: Command[] = [
      ...(difference === null ? [] : [{ kind: 'run', argv: toArgv(INSTALL_SCRIPT, path), stdin } as const]),
      ...(enabled ? [] : [runCommand('systemctl', 'enable', '--quiet', BIRD_UNIT)]),
      ...(isActivated ? [runCommand(...toArgv(ACTIVATE_SCRIPT, path))] : []),
    ];
    return toOperationResult(changes, commands, 'already running with this configuration');
  },
};

/**
 * Runs after the agent has withdrawn its VIPs. With `daemon: external`, and after an edit, the file belongs to the
 * operator and stays.
 */
export const restoreBird: Operation = {
  name: 'bird removal',
  done: 'restored the earlier configuration of BIRD',
  decide({ director, shares }, { routingDaemon: bird }, { isTrial }) {
    const isOtherDirector = director === null && shares?.some(({ isDirector }) => isDirector);
    const isOwn = bird?.file === 'managed' || (bird?.file === 'unused' && bird.isTakenOver);
    if (director?.bgp !== undefined || isOtherDirector || !isOwn || isTrial) return { nothing: 'no BIRD to restore' };
    const change: Change = { sign: '-', what: `the BGP sessions in ${bird.path}`, why: 'no longer needed' };
    return toOperationResult([change], [runCommand(...toArgv(RESTORE_SCRIPT, bird.path), bird.file)], '');
  },
};

function toArgv(script: string, path: string): string[] {
  return ['sh', '-ec', script, 'sh', path];
}

function describeDifference({ file, hash }: RoutingDaemonFacts, wantedHash: string): string | null {
  if (file === 'edited') return 'edited by hand';
  if (file !== 'managed') return `not written by lvsctl; the original is kept with the suffix ${original}`;
  return hash === wantedHash ? null : 'written for an earlier topology or lvsctl version';
}

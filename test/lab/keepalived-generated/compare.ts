/** Compares keepalived's reading of a file with the imported topology, and matches each difference with a note. */
import { importKeepalived } from '../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { listKeepalivedFacts } from './keepalived-facts.ts';
import { listTopologyFacts } from './topology-facts.ts';

const NUMBER_LIMIT = /^lvsctl supports |too short for lvsctl/;
const MARK_FAMILY = [/^sorry_server$/, /^without ip_family/];
const REPEATED = /has the same IPVS entry, and|to each block/;

/** For each kind of fact, the `lost` notes that can explain a difference: a pattern for `what` and one for `why`. */
const EXPLANATIONS = {
  service: [[/^(persistence_granularity|inhibit_on_failure without)/], MARK_FAMILY],
  server: [
    [/^(lvs_method|sorry_server|lthreshold|alpha|inhibit_on_failure|weight|hysteresis)/],
    [/./, REPEATED],
    [/./, /listed several times/],
  ],
  thresholds: [
    MARK_FAMILY,
    [/./, /listed several times/],
    [/^(lthreshold|alpha|inhibit_on_failure|lvs_method|weight|hysteresis)/],
    [/./, REPEATED],
  ],
  quorum: [[/^weight/], [/./, REPEATED]],
  suspend: [[/^ha_suspend/], [/./, REPEATED]],
  sorry: [[/^sorry_server$/], [/./, REPEATED]],
  command: [
    [/./, REPEATED],
    [/./, /left out with its checks and commands/],
  ],
  check: [
    [/./, /connects to port 0|left out with its checks/],
    [/^(delay_|connect_timeout|retry|nb_get_retry)/, NUMBER_LIMIT],
    [/^(alpha|inhibit_on_failure|bindto|connect_ip|fwmark|virtualhost|path|helo_name|name)/],
    [/./, REPEATED],
  ],
  garp: [[/garp_/, NUMBER_LIMIT]],
  script: [[/^(interval|timeout|rise|fall)/, NUMBER_LIMIT]],
  preempt: [[/^preempt_delay/]],
  vips: [[/ scope site$/]],
  track: [[/^track_/]],
};

function importText(text) {
  return importKeepalived({
    files: [{ director: 'lb1', file: { name: 'keepalived.conf', text } }],
    include: () => [],
    addresses: text.includes('vrrp_instance') ? [{ director: 'lb1', interface: 'eth0', address: '10.77.1.11' }] : [],
    names: new Map(),
    cluster: 'generated',
    secrets: 'text',
  });
}

export function compareWithKeepalived(text, dumps) {
  const { topology, notes } = importText(text);
  const facts = new Set(listKeepalivedFacts(dumps));
  const questions = notes.filter(({ required }) => required).map(({ why }) => why);
  const ours = topology.config === null ? facts : new Set(listTopologyFacts(topology.config));
  const differences = [
    ...[...facts].filter((fact) => !ours.has(fact)).map((fact) => `${fact} (keepalived)`),
    ...[...ours].filter((fact) => !facts.has(fact)).map((fact) => `${fact} (topology)`),
  ];
  const lost = notes.filter(({ kind }) => kind === 'lost');
  const isExplained = (fact) =>
    (EXPLANATIONS[fact.split(' ')[0]] ?? []).some(([what, why = /./]) =>
      lost.some((note) => what.test(note.what) && why.test(note.why)),
    ) ||
    (/^(server|thresholds) -u /.test(fact) && notes.some(isAboutUdp));
  return {
    facts: [...facts],
    questions,
    differences,
    unexplained: differences.filter((fact) => !isExplained(fact)),
    unreported: listUnreported(text, dumps, notes),
  };
}

const isAboutUdp = ({ why }) => why.startsWith('with UDP, lvsctl removes');

const IGNORES = /ignor|unknown|invalid|not valid|skipping|removing|duplicate|already|don't match|no \w+ parameter/i;
/** keepalived uses such a number all the same, or logs a second message. `persistence_timeout 0` means what it says. */
const NO_LOSS = /^WARNING - |^persistence_timeout invalid/;

/** Lists the statements that keepalived's log calls ignored or invalid, and for which the import has no note. */
function listUnreported(text, { checker, vrrp }, notes) {
  const lines = text.split('\n');
  const skipped = notes.flatMap(({ at, why }) => {
    if (why.includes('a second list of members')) return [[at.line, lines.indexOf('}', at.line) + 1]];
    return [
      [at.line, /also ignores|also skips|ignores (it|this one) too/.test(why) ? findLastLine(lines, at.line) : at.line],
    ];
  });
  return [...`${checker}${vrrp}`.matchAll(/Line (\d+)\) (.*)/g)]
    .filter(([, line, message]) => IGNORES.test(message) && !NO_LOSS.test(message) && lines[line - 1].trim() !== '}')
    .filter(([, line]) => !skipped.some(([first, last]) => line >= first && line <= last))
    .map(([, line, message]) => `${line}: ${lines[line - 1].trim()}: ${message}`);
}

/** Returns the line that ends the statement in a generated file. Lines are counted from 1. */
function findLastLine(lines, line) {
  const head = lines[line - 1];
  return head.endsWith('{') ? lines.indexOf(`${/^ */.exec(head)[0]}}`, line) + 1 : line;
}

/**
 * Removes each statement for which the import reports a change of behaviour, until none is left. No difference in the
 * rest of the file can then hide behind a note about another block.
 */
export function removeReportedStatements(text) {
  const lines = text.split('\n');
  const reported = importText(text).notes.filter((note) => note.kind === 'lost' || isAboutUdp(note));
  if (reported.length === 0) return text;
  const ranges = reported.map(({ at: { line }, what }) => {
    // keepalived 2.2.7 crashes on a url without a path, so the whole check goes.
    const first = what.startsWith('path')
      ? lines.findLastIndex((head, index) => index < line && /_GET/.test(head)) + 1
      : line;
    return [first, findLastLine(lines, first)];
  });
  const kept = lines.filter((_line, index) => !ranges.some(([first, last]) => index + 1 >= first && index < last));
  return removeReportedStatements(kept.join('\n'));
}

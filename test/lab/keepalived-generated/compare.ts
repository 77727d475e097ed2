/** Compares keepalived's reading of a file with the imported topology, and matches each difference with a note. */
import { importKeepalived } from '../../../src/controller/convert/keepalived/import/import-keepalived.ts';
import { listKeepalivedFacts } from './keepalived-facts.ts';
import { listTopologyFacts } from './topology-facts.ts';

const NUMBER_LIMIT = /^lvsctl supports |too short for lvsctl/;
const REPEATED = /has the same IPVS entry, and|to each block/;

/** For each kind of fact, the `lost` notes that can explain a difference: a pattern for `what` and one for `why`. */
const EXPLANATIONS = {
  service: [[/^persistence_granularity/]],
  server: [
    [/^(lvs_method|sorry_server|lthreshold|alpha|inhibit_on_failure|weight|hysteresis)/],
    [/./, REPEATED],
    [/./, /listed several times/],
  ],
  thresholds: [
    [/./, /listed several times/],
    [/^(lthreshold|alpha|inhibit_on_failure|lvs_method|weight|hysteresis)/],
    [/./, REPEATED],
  ],
  quorum: [[/^weight/], [/./, REPEATED]],
  suspend: [[/^ha_suspend/], [/./, REPEATED]],
  sorry: [[/^sorry_server$/], [/./, REPEATED]],
  command: [[/./, REPEATED]],
  check: [
    [/./, /connects to port 0/],
    [/^(delay_|connect_timeout|retry|nb_get_retry)/, NUMBER_LIMIT],
    [/^(alpha|inhibit_on_failure)/],
    [/./, REPEATED],
  ],
  garp: [[/garp_/, NUMBER_LIMIT]],
  script: [[/^(interval|timeout|rise|fall)/, NUMBER_LIMIT]],
  track: [[/^track_/]],
};

export function compareWithKeepalived(text, dumps) {
  const { topology, notes } = importKeepalived({
    files: [{ director: 'lb1', file: { name: 'keepalived.conf', text } }],
    include: () => [],
    addresses: text.includes('vrrp_instance') ? [{ director: 'lb1', interface: 'eth0', address: '10.77.1.11' }] : [],
    names: new Map(),
    cluster: 'generated',
    secrets: 'text',
  });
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
    (/^(server|thresholds) -u /.test(fact) && notes.some(({ why }) => why.startsWith('with UDP, lvsctl removes')));
  return {
    facts: [...facts],
    questions,
    differences,
    unexplained: differences.filter((fact) => !isExplained(fact)),
    lost,
    topology,
  };
}

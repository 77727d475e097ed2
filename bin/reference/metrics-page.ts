/** Renders docs/reference/metrics.md from the metrics of a sample agent state. */
import { buildDirectorUpFamily, buildFamilies, MAX_DESTINATIONS } from '../../src/model/status/metrics.ts';
import type { MetricFamily } from '../../src/model/status/prometheus-format.ts';
import { escapeText, formatCode, formatCodeList, formatPage, formatTable } from './markdown.ts';
import { SAMPLE_STATE, SAMPLE_USAGE } from './sample-agent-state.ts';

const INTRODUCTION = `This page lists every Prometheus metric of lvsctl. [Monitoring](../monitoring.md) explains how to collect them.

- A metric without samples is left out of the output. For example, \`lvs_override_weight\` appears only while an override
  exists.
- \`lvsctl metrics\` adds the label \`director\` to every series.
- Labels never identify clients, so the number of series depends on the configuration, not on the number of clients.
- If the IPVS table has more than ${MAX_DESTINATIONS.toLocaleString('en')} destinations, their metrics are summed for each virtual service. The labels
  \`realserver\` and \`destination\` are then empty.`;

export function renderMetricsPage(): string {
  const families = buildFamilies(SAMPLE_STATE, SAMPLE_USAGE);
  const withoutUsage = buildFamilies(SAMPLE_STATE).filter(({ samples }) => samples.length > 0);
  const isShared = (family: MetricFamily): boolean => withoutUsage.some(({ name }) => name === family.name);
  return formatPage('Metrics', 'src/model/status/metrics.ts', [
    INTRODUCTION,
    '## From every source',
    formatFamilies(families.filter(isShared)),
    '## Only from the agent',
    'The metrics port, the textfile and `lvs-agent ctl metrics` include these metrics. `lvsctl metrics` does not.',
    formatFamilies(families.filter((family) => !isShared(family))),
    '## Only from lvsctl metrics',
    formatFamilies([buildDirectorUpFamily(true)]),
  ]);
}

function formatFamilies(families: readonly MetricFamily[]): string {
  const rows = families
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((family) => [
      formatCode(family.name),
      family.type,
      formatCodeList(listLabels(family)),
      escapeText(family.help),
    ]);
  return formatTable(['Metric', 'Type', 'Labels', 'Description'], rows);
}

/** @throws if the metric has no sample, because only samples carry label names */
function listLabels({ name, samples }: MetricFamily): string[] {
  if (samples.length === 0) throw new Error(`${name} has no sample: extend bin/reference/sample-agent-state.ts`);
  return [...new Set(samples.flatMap(({ labels }) => Object.keys(labels)))];
}

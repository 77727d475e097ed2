/** The generated pages of the manual, by path. A test fails if a file differs from its generator's output. */
import { renderCliPage } from './cli-page.ts';
import { renderEventsPage } from './events-page.ts';
import { renderFindingsPage } from './findings-page.ts';
import { renderMetricsPage } from './metrics-page.ts';
import { renderModulesPage } from './modules-page.ts';
import { renderTopologyPage } from './topology-page.ts';

export const GENERATED_PAGES: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/topology.md': renderTopologyPage,
  'docs/reference/cli.md': renderCliPage,
  'docs/reference/metrics.md': renderMetricsPage,
  'docs/reference/events.md': renderEventsPage,
  'docs/reference/findings.md': renderFindingsPage,
  'docs/reference/playbook-modules.md': renderModulesPage,
};

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { MetricsExporter } from '../../../src/agent/api/metrics-exporter.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import type { Config, MetricsConfig } from '../../../src/model/config/config.ts';
import { getMetricsEndpoint } from '../../../src/model/config/metrics-endpoint.ts';

const folder = mkdtempSync(join(tmpdir(), 'lvsctl-metrics-'));
afterAll(() => rmSync(folder, { recursive: true }));

const configWith = (metrics: MetricsConfig) =>
  ({
    metrics,
    directors: [
      {
        name: 'lb1',
        dips: [
          { interface: 'eth0', address: '127.0.0.7' },
          { interface: 'lo', address: '127.0.0.1' },
        ],
      },
    ],
  }) as unknown as Config;
const NONE: MetricsConfig = { port: null, interface: null, textfile: null };

it('listens only if a port is set, on the configured interface or else on the last DIP', () => {
  expect(getMetricsEndpoint(configWith(NONE), 'lb1')).toBeNull();
  expect(getMetricsEndpoint(configWith({ ...NONE, port: 9184 }), 'lb1')).toEqual({ address: '127.0.0.1', port: 9184 });
  expect(getMetricsEndpoint(configWith({ ...NONE, port: 9184, interface: 'eth0' }), 'lb1')?.address).toBe('127.0.0.7');
  expect(getMetricsEndpoint(configWith({ ...NONE, port: 9184 }), 'lb9')).toBeNull();
});

it('serves metrics, writes a world-readable textfile, follows configuration changes and logs each error once', async () => {
  const journal = new Journal(
    () => {},
    () => 1,
  );
  const textfile = join(folder, 'lvs.prom');
  let metrics: MetricsConfig = { port: 19_184, interface: null, textfile };
  const stored = () => ({ self: 'lb1', config: configWith(metrics) });
  const exporter = new MetricsExporter({ journal, stored, text: () => 'lvs_alarms 0\n' });
  try {
    await exporter.refresh();
    expect(await (await fetch('http://127.0.0.1:19184/metrics')).text()).toBe('lvs_alarms 0\n');
    expect((await fetch('http://127.0.0.1:19184/v1/state')).status).toBe(404);
    expect(readFileSync(textfile, 'utf8')).toBe('lvs_alarms 0\n');
    expect(statSync(textfile).mode & 0o777).toBe(0o644);
    metrics = { ...NONE, textfile: '/nowhere/lvs.prom' };
    await exporter.refresh();
    await exporter.refresh();
    await expect(fetch('http://127.0.0.1:19184/metrics')).rejects.toThrow();
    expect(journal.since(0).map(({ message }) => message)).toEqual([
      expect.stringContaining('cannot write the metrics textfile: '),
    ]);
  } finally {
    await exporter.stop();
  }
});

it('removes the stale textfile when the path changes and when it stops', async () => {
  const [oldPath, newPath] = [join(folder, 'former.prom'), join(folder, 'later.prom')];
  let textfile = oldPath;
  const stored = () => ({ self: 'lb1', config: configWith({ ...NONE, textfile }) });
  const exporter = new MetricsExporter({ journal: new Journal(() => {}, Date.now), stored, text: () => '' });
  await exporter.refresh();
  textfile = newPath;
  await exporter.refresh();
  expect([oldPath, newPath].map(existsSync)).toEqual([false, true]);
  await Promise.all([exporter.refresh(), exporter.stop()]);
  expect(existsSync(newPath)).toBe(false);
});

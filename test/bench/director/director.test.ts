import { describe, expect, it } from 'vitest';
import { readTreeUsage } from './processes.ts';
import { summarizeTimerLag } from './timer-lag.ts';
import { buildStoredConfig, getRip } from './topology.ts';

describe('benchmark topology', () => {
  it('shares realservers between services unless they are distinct', () => {
    const count = (distinct: boolean) =>
      buildStoredConfig({ services: 3, realservers: 4, check: '{ tcp: 80 }', distinct }).config.realservers.length;
    expect([count(false), count(true)]).toEqual([4, 12]);
    expect([getRip(0), getRip(255), getRip(256)]).toEqual(['127.1.0.0', '127.1.0.255', '127.1.1.0']);
  });

  it('supports zero services, and services without checks', () => {
    const none = { services: 0, realservers: 1, check: null, distinct: false };
    expect(buildStoredConfig(none).config.services).toEqual([]);
    const [service] = buildStoredConfig({ ...none, services: 1 }).config.services;
    expect(service?.realservers[0]?.checks).toEqual([]);
  });
});

describe('readTreeUsage', () => {
  it('reports the usage of a running process, and zero for a missing one', () => {
    const { cpuMs, memoryMb } = readTreeUsage(process.pid);
    expect(cpuMs).toBeGreaterThan(0);
    expect(memoryMb).toBeGreaterThan(10);
    expect(readTreeUsage(0x7fff_ffff)).toEqual({ cpuMs: 0, memoryMb: 0 });
  });
});

describe('summarizeTimerLag', () => {
  it('uses the worst sample, or the process-wide maximum if that has grown', () => {
    expect(summarizeTimerLag([1, 3, 2], 50, 50)).toEqual({ samples: 3, medianMs: 2, worstMs: 3 });
    expect(summarizeTimerLag([1, 3, 2], 50, 60)).toEqual({ samples: 3, medianMs: 2, worstMs: 60 });
  });
});

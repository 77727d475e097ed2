import { describe, expect, it } from 'vitest';
import { createHostFailure } from '../../../../src/controller/reach/host-failure.ts';
import { createRedactor, findSecrets } from '../../../../src/controller/reach/records/find-secrets.ts';
import { failHost, type HostRun, type Run } from '../../../../src/controller/steps/run/run.ts';

const CONFIG = {
  alerts: { smtp: { password: { source: 'literal', value: 'pa"ss\\word' } } },
  instances: [{ authentication: { pass: { source: 'literal', value: 'ab' } } }],
  services: [{ name: 'web', key: { source: 'env', value: 'TOKEN' } }],
  other: { source: 'literal', value: 'not a secret', more: 1 },
};

describe('redaction', () => {
  it('finds secrets by their structure at any depth', () => {
    expect(findSecrets(CONFIG)).toEqual(['pa"ss\\word', 'ab']);
  });

  it('redacts plain and JSON-escaped secrets, but not two-letter ones', () => {
    const mask = createRedactor(CONFIG);
    expect(mask('login with pa"ss\\word failed')).toBe('login with *** failed');
    expect(mask(`sent ${JSON.stringify({ password: 'pa"ss\\word' })}`)).toBe('sent {"password":"***"}');
    expect(mask('a table')).toBe('a table');
  });

  it('redacts the failure stored on a host, which playbooks and migrations print', () => {
    const host = {} as HostRun;
    const run: Partial<Run> = { emit: () => {}, mask: createRedactor({ source: 'literal', value: 'hunter2' }) };
    failHost(run as Run, host, createHostFailure('lb1', 'not hunter2', ['change hunter2']));
    expect(host.failure).toMatchObject({ message: 'lb1: not ***', hints: ['change ***'] });
  });

  it('fully redacts a secret that contains a shorter one', () => {
    const both = ['hunter2', 'hunter22'].map((value) => ({ source: 'literal', value }));
    expect(createRedactor(both)('hunter22, hunter2')).toBe('***, ***');
  });
});

it('redacts a secret in base64 and in a URL, and leaves one that is too short', () => {
  const redact = createRedactor(['a b/c&d', 'ab'].map((value) => ({ source: 'literal', value })));
  expect(redact('ab YSBiL2MmZA== a%20b%2Fc%26d')).toBe('ab *** ***');
});

import { expect, it } from 'vitest';
import { formatMerged, mergeFindings } from '../../../../src/controller/judge/verify/merge-findings.ts';
import { listAlarms } from '../../../../src/controller/judge/verify/select-findings.ts';
import { verifyState } from '../../../../src/controller/judge/verify/state-verification.ts';
import { createFinding, hostFinding, toReleased } from '../../../../src/model/finding.ts';
import { loadConfig, NOT_FOUND, view } from './director-views.ts';

const config = loadConfig();
const withState = (own, changes) => ({ ...own, state: { ...own.state, ...changes } });

it('gives a dead realserver one line, with the severity and the fix of its consequences', () => {
  const views = ['lb1', 'lb2'].map((name) => view(name, { checks: { web1: NOT_FOUND } }));
  const paths = ['lb1', 'lb2'].flatMap((director) => {
    const subject = { director, service: 'http', realserver: 'web1' };
    return [
      createFinding('path.realserver_unhealthy', { ...subject, severity: 'not-verified' }, 'not tested'),
      createFinding('path.not_listening', subject, 'nothing is listening', ['start it']),
    ];
  });
  const merged = mergeFindings([...verifyState(config, views), ...paths]);
  expect(merged.map(formatMerged)).toEqual([
    'web1 fails its check for service http on lb1: returned status 404; nothing is listening (also on lb2)',
  ]);
  expect(merged).toMatchObject([{ severity: 'failure', hints: ['start it'] }]);
});

it('keeps a path that fails through a director whose check passes', () => {
  const views = [view('lb1', { checks: { web1: NOT_FOUND } }), view('lb2')];
  const path = createFinding(
    'path.probe_failed',
    { director: 'lb2', service: 'http', realserver: 'web1' },
    'no answer',
  );
  expect(mergeFindings([...verifyState(config, views), path])).toHaveLength(2);
});

it('blames a moved address, and not the port on which its peer hears nothing', () => {
  const silent = hostFinding('agent.peer_silent', 'lb2 was not heard from', 'open the port', { peer: 'lb2' });
  const moved = hostFinding('host.address_missing', 'that address is now on br0');
  const views = [
    withState(view('lb1'), { findings: [silent] }),
    withState(view('lb2', { instance: { state: 'FAULT' } }), { findings: [moved] }),
  ];
  expect(listAlarms(verifyState(config, views), views)).toEqual(['lb2: that address is now on br0']);
});

it.each([
  ['this release', { findings: [hostFinding('agent.flapping', 'text')] }, { alarm: 'agent.flapping' }],
  ['an earlier release', { alarms: ['text'] }, {}],
  ['a later release', { findings: [{ ...hostFinding('agent.flapping', 'text'), code: 'agent.new' }] }, {}],
])('keeps the released code for an alarm of %s', (_, changes, more) => {
  const findings = verifyState(config, [withState(view('lb1'), changes), view('lb2')]);
  expect(findings.map(toReleased)).toMatchObject([{ code: 'state.agent_alarm', message: 'lb1: text', ...more }]);
});

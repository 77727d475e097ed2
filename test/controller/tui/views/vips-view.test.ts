import { expect, it } from 'vitest';
import { createClusterWith, pressKeys, renderUnwrapped } from '../screen-fixture.ts';

it('shows each VIP with its trackers and commands', () => {
  const cluster = createClusterWith(({ director, vrrp, ipvs }) => {
    const [[instance], isMaster] = [vrrp.instances, director === 'lb1'];
    const health = isMaster
      ? { state: 'up', isDown: false, error: null }
      : { state: 'down', isDown: true, error: 'refused' };
    const trackers = [{ kind: 'script', name: 'proxy', weight: 0, onFail: 'hand_over', ...health }];
    const failures = isMaster ? [{ command: 'master', problem: 'code 22' }] : [];
    const own = { kind: 'instance', name: instance.name, instances: [instance.name], role: instance.state };
    const commands = [{ ...own, progress: 'finished', running: null, failures, endedLate: null, confirmation: null }];
    return { ipvs: { ...ipvs, services: [] }, vrrp: { ...vrrp, instances: [{ ...instance, trackers }] }, commands };
  });
  const text = renderUnwrapped(pressKeys(cluster, '0'), 120, 30);
  expect(text).toContain('[0 vips]');
  expect(text).toMatch(
    /lb1 VIP \S+ . MASTER.*lb1 script proxy up on failure: hand over.*lb1 commands failed master: code 22/,
  );
  expect(text).toMatch(/lb2 VIP \S+ . BACKUP.*lb2 script proxy down refused.*lb2 commands ok/);
});

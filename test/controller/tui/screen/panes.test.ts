/** Tests the help, details and alarms panes. */
import { expect, it } from 'vitest';
import { renderScreen } from '../../../../src/controller/tui/screen/screen.ts';
import { renderForScreenReader } from '../../../../src/controller/tui/screen/screen-reader.ts';
import { createStore } from '../cluster-fixture.ts';
import { createClusterWith, pressKeys, renderText, renderUnwrapped } from '../screen-fixture.ts';

const LONG = `${'this is a long alarm and '.repeat(4)}the reason comes last`;
const cluster = createClusterWith(() => ({ alarms: ['one', 'two', LONG] }));

it('shows every alarm in full when the header shows only some', () => {
  expect(renderText(pressKeys(cluster), 80)).toMatch(/DEGRADED {2}lb1, lb2: one .*\+1 more \(a\)/);
  expect(renderUnwrapped(pressKeys(cluster, '2'), 80, 18)).toContain(`lb1, lb2: ${LONG}`);
  expect(renderUnwrapped(pressKeys(cluster, 'a'), 80, 24)).toContain(`lb2: ${LONG}`);
  expect(pressKeys(cluster, 'a', 'a').ui.pane).toBe('list');
});

it('shows the help text untruncated at 80 columns', () => {
  expect(renderUnwrapped(pressKeys(cluster, '?'), 80, 24)).toContain('column:text searches one column');
});

it('scrolls up immediately after an attempt to scroll past the end', () => {
  const store = createStore(cluster);
  const press = (key: string): string => {
    const { pageRows, maxScroll } = renderScreen(store.model(), { columns: 100, rows: 24 });
    store.press([key], pageRows, maxScroll);
    return renderText(store.model());
  };
  const end = [...'?     '].map(press).at(-1);
  expect(press('k')).not.toBe(end);
  expect(press('G')).toBe(end);
});

it('describes the selected row, ignoring marks, with the counters of ipvsadm --stats', () => {
  expect(renderText(pressKeys(cluster, ...'j d'))).toMatch(
    /Realserver +web2[\s\S]* 4 total\n +InPkts 28, OutPkts 0, InBytes 3600, OutBytes 0/,
  );
});

it('renders the panes for a screen reader', () => {
  expect(renderForScreenReader(pressKeys(cluster, ...'jd'))).toContain('Realserver  web1');
  expect(renderForScreenReader(pressKeys(cluster, 'a')).join()).toContain(`lb2: ${LONG}`);
});

function showLog(lines, change = {}) {
  const store = createStore(cluster, change);
  store.press([...'jl'], 10);
  store.set({ output: { inspection: store.model().ui.inspection, status: 'nginx \x1b[2J', lines } });
  store.end();
  return store;
}

it('follows the end of a log until the operator scrolls up, and escapes what a host sends', () => {
  const lines = Array.from({ length: 40 }, (_, index) => `line ${index} \x1b]0;x\x07 \x1b[31m\r\u009b`);
  const store = showLog(lines);
  const text = renderText(store.model(), 80);
  expect(text).toMatch(
    /Log of web1: nginx \\x1b\[2J\nline 21 [\s\S]*line 39 \\x1b\]0;x\\x07 \\x1b\[31m \\x9b\nEsc back/,
  );
  expect(renderForScreenReader(store.model()).join('')).not.toMatch(/\p{Cc}/u);
  store.press(['up'], 10, 21);
  expect(store.model().ui.scrolled).toBe(20);
  store.press(['down'], 10, 21);
  expect(store.model().ui.scrolled).toBe(Number.POSITIVE_INFINITY);
});

it('lists the keys of a row in its details, and allows only the log and doctor with --readonly', () => {
  expect(renderUnwrapped(pressKeys(cluster, ...'jd'), 80, 24)).toContain(
    'l log of web1, x examine with doctor, s shell, M maintain, D drain',
  );
  expect(showLog([]).press(['s'], 10)).toEqual([{ type: 'shell', host: 'web1' }]);
  const store = showLog([], { isReadonly: true });
  expect(store.press([...'sMx'], 10)).toEqual([]);
  expect(store.model().ui).toMatchObject({ prompt: null, inspection: { kind: 'doctor', host: 'web1' } });
});

it('shows a long first problem in full on the first screen', () => {
  expect(renderUnwrapped(pressKeys(createClusterWith(() => ({ alarms: [LONG] }))), 80, 24)).toContain(LONG);
});

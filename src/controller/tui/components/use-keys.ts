/** Converts Ink input events to key names. Fast typing or pasting arrives as one event with many characters. */
import { type Key as InkKey, useInput } from 'ink';
import type { Screen } from '../screen/screen.ts';
import type { Effect, Key } from '../state/key-result.ts';
import type { Store } from '../state/store.ts';

const NAMED_KEYS: readonly (readonly [keyof InkKey, Key])[] = [
  ...([
    ['upArrow', 'up'],
    ['downArrow', 'down'],
    ['leftArrow', 'left'],
    ['rightArrow', 'right'],
  ] as const),
  ...([
    ['pageUp', 'page-up'],
    ['pageDown', 'page-down'],
    ['home', 'home'],
    ['end', 'end'],
  ] as const),
  ...([
    ['return', 'enter'],
    ['escape', 'escape'],
    ['tab', 'tab'],
  ] as const),
  ...([
    ['backspace', 'backspace'],
    ['delete', 'backspace'],
  ] as const),
];

const CHARACTERS: Readonly<Record<string, Key>> = { '\r': 'enter', '\n': 'enter', '\t': 'tab', '\u001b': 'escape' };

/** Keys that the terminal sends as a single character, unlike the arrow keys. */
const SINGLE_BYTE_KEYS: readonly Key[] = ['enter', 'tab', 'backspace'];

export function toKeyNames(input: string, key: InkKey): Key[] {
  const named = NAMED_KEYS.find(([name]) => key[name]);
  // Report Alt+key as two key presses: Esc, then the key. A terminal sends the same bytes for Alt+key as for a quickly
  // typed Esc and key, and the UI has no Alt shortcuts. Alt+arrow is not split, because it has its own escape sequence.
  if (named !== undefined) return key.meta && SINGLE_BYTE_KEYS.includes(named[1]) ? ['escape', named[1]] : [named[1]];
  if (key.ctrl) return [`ctrl-${input}`];
  const typed = [...input].map((character) => CHARACTERS[character] ?? character);
  return key.meta ? ['escape', ...typed] : typed;
}

export function useKeys(store: Store, getScreen: () => Screen | null, runEffect: (effect: Effect) => void): void {
  useInput((input, key) => {
    const screen = getScreen();
    for (const effect of store.press(toKeyNames(input, key), screen?.pageRows ?? 1, screen?.maxScroll))
      runEffect(effect);
  });
}

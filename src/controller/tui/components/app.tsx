import { Box, Text, useApp, useIsScreenReaderEnabled, useWindowSize } from 'ink';
import { useSyncExternalStore } from 'react';
import { isTooSmall, SMALLEST, screenOf } from '../screen/screen.ts';
import { spokenLines } from '../screen/screen-reader.ts';
import type { Wish } from '../state/key-bindings.ts';
import type { Store } from '../state/store.ts';
import { Question } from './dialog-box.tsx';
import { Lines } from './lines.tsx';
import { useKeys } from './use-keys.ts';

export interface AppProps {
  readonly store: Store;
  readonly isAscii: boolean;
  /** Fulfils what keys ask for beyond the screen. */
  readonly fulfil: (wish: Wish, app: ReturnType<typeof useApp>) => void;
}

/** Regions from top to bottom; what is in them is decided in screen.ts. */
export function App({ store, isAscii, fulfil }: AppProps) {
  const model = useSyncExternalStore(store.subscribe, store.model);
  const size = useWindowSize();
  const app = useApp();
  const isSpoken = useIsScreenReaderEnabled();
  const isSmall = isTooSmall(size) && !isSpoken;
  const screen = isSmall ? null : screenOf(model, isSpoken ? SMALLEST : size);
  useKeys(store, screen, (wish) => fulfil(wish, app));
  if (isSpoken) return <Lines lines={spokenLines(model)} />;
  if (screen === null) {
    const wanted = `${SMALLEST.columns}x${SMALLEST.rows} needed, this is ${size.columns}x${size.rows}`;
    return <Text wrap="truncate-end">{wanted}</Text>;
  }
  const { dialog } = model.ui;
  return (
    // No width: Ink paints once more before React knows of a new size, and what is too long then would wrap and shift all.
    <Box flexDirection="column" height={size.rows} overflow="hidden">
      <Lines lines={screen.header} />
      <Lines lines={[screen.tabs]} />
      <Box flexDirection="column" flexGrow={1} overflow="hidden">
        {dialog === null ? <Lines lines={screen.body} /> : <Question lines={screen.body} isAscii={isAscii} />}
      </Box>
      <Lines lines={screen.footer} />
    </Box>
  );
}

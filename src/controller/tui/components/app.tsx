/** The React root of `lvsctl top`. */
import { Box, Text, useApp, useIsScreenReaderEnabled, useWindowSize } from 'ink';
import { useSyncExternalStore } from 'react';
import { isTooSmall, MIN_SCREEN_SIZE, renderScreen } from '../screen/screen.ts';
import { renderForScreenReader } from '../screen/screen-reader.ts';
import type { Effect } from '../state/key-bindings.ts';
import type { Store } from '../state/store.ts';
import { DialogBox } from './dialog-box.tsx';
import { Lines } from './text-lines.tsx';
import { useKeys } from './use-keys.ts';

export interface AppProps {
  readonly store: Store;
  readonly isAscii: boolean;
  /** Performs an action that a key press requested, such as quitting or starting an operation on the cluster. */
  readonly runEffect: (effect: Effect, app: ReturnType<typeof useApp>) => void;
}

/**
 * The root component, which stacks the regions of the screen from top to bottom. The text of each region comes from
 * screen/screen.ts.
 */
export function App({ store, isAscii, runEffect }: AppProps) {
  const model = useSyncExternalStore(store.subscribe, store.model);
  const size = useWindowSize();
  const app = useApp();
  const isScreenReader = useIsScreenReaderEnabled();
  const isSmall = isTooSmall(size) && !isScreenReader;
  const screen = isSmall ? null : renderScreen(model, isScreenReader ? MIN_SCREEN_SIZE : size);
  useKeys(store, screen, (effect) => runEffect(effect, app));
  if (isScreenReader) return <Lines lines={renderForScreenReader(model)} />;
  if (screen === null) {
    const message = `Terminal too small: need ${MIN_SCREEN_SIZE.columns}x${MIN_SCREEN_SIZE.rows}, have ${size.columns}x${size.rows}`;
    return <Text wrap="truncate-end">{message}</Text>;
  }
  const { dialog } = model.ui;
  return (
    // Do not set a width on this box. After a terminal resize, Ink paints once before React knows the new size. With
    // the old width, lines that are too long would wrap and shift the layout.
    <Box flexDirection="column" height={size.rows} overflow="hidden">
      <Lines lines={screen.header} />
      <Lines lines={[screen.tabs]} />
      <Box flexDirection="column" flexGrow={1} overflow="hidden">
        {dialog === null ? <Lines lines={screen.body} /> : <DialogBox lines={screen.body} isAscii={isAscii} />}
      </Box>
      <Lines lines={screen.footer} />
    </Box>
  );
}

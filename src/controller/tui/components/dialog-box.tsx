import { Box } from 'ink';
import { Lines } from './lines.tsx';

export interface DialogBoxProps {
  readonly lines: readonly string[];
  readonly isAscii: boolean;
}

/** In the place of the list, so that nothing behind it can be mistaken for the answer. */
export function DialogBox({ lines, isAscii }: DialogBoxProps) {
  return (
    <Box borderStyle={isAscii ? 'classic' : 'round'} flexDirection="column" paddingX={1} flexShrink={0}>
      <Lines lines={lines} />
    </Box>
  );
}

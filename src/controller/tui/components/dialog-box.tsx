/** The frame around a confirmation dialog. */
import { Box } from 'ink';
import { Lines } from './lines.tsx';

export interface DialogBoxProps {
  readonly lines: readonly string[];
  readonly isAscii: boolean;
}

/** A bordered dialog. It replaces the list, so that rows behind it cannot be mistaken for a choice. */
export function DialogBox({ lines, isAscii }: DialogBoxProps) {
  return (
    <Box borderStyle={isAscii ? 'classic' : 'round'} flexDirection="column" paddingX={1} flexShrink={0}>
      <Lines lines={lines} />
    </Box>
  );
}

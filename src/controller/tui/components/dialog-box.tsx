/** The frame around a confirmation dialog. */
import { Box } from 'ink';
import { Lines } from './text-lines.tsx';

export interface DialogBoxProps {
  readonly lines: readonly string[];
  readonly isAscii: boolean;
}

/**
 * Displays a dialog with a border. The dialog replaces the table instead of covering part of it, so that table rows
 * cannot be mistaken for choices in the dialog.
 */
export function DialogBox({ lines, isAscii }: DialogBoxProps) {
  return (
    <Box borderStyle={isAscii ? 'classic' : 'round'} flexDirection="column" paddingX={1} flexShrink={0}>
      <Lines lines={lines} />
    </Box>
  );
}

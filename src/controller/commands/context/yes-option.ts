/** The --yes option of commands that change something without asking. */
import { Option } from 'commander';

/** Creates a --yes option that has no effect, so that a script can pass it to every command that changes something. */
export function createYesOption(): Option {
  return new Option('--yes', 'accepted for scripts; this command asks no question');
}

import { type ConnectionLine, parseConnectionLine } from '../../model/ipvs-connection.ts';
import type { ListTablePages } from '../kernel/connection-table.ts';

/**
 * Lists the selected entries of the whole table, with their origin.
 * @throws Error
 */
export async function listEntries(
  listPages: ListTablePages,
  select: (entry: ConnectionLine) => boolean,
): Promise<ConnectionLine[]> {
  const found: ConnectionLine[] = [];
  for await (const page of listPages({ withOrigin: true }))
    for (const entry of page.map(parseConnectionLine)) if (entry !== undefined && select(entry)) found.push(entry);
  return found;
}

/** Removes the repetitions of each `DECIDE` comment. A required answer stays at every place that needs one. */
import { type Draft, type Entry, replaceEntries } from '../../editable-yaml-tree.ts';

export function askOnce(draft: Draft): Draft {
  const entries = listEntries(draft);
  const places = Map.groupBy(
    entries.flatMap((found) =>
      splitComment(found)
        .filter(isOptional)
        .map((question) => ({ question, found })),
    ),
    ({ question }) => question,
  );
  return replaceEntries(draft, (found) => {
    const kept = splitComment(found).flatMap((part) => {
      const [first, ...others] = places.get(part) ?? [];
      if (first === undefined) return part;
      if (first.found !== found) return [];
      // A question about all hosts already says so. A repeated key needs a reminder.
      const isSameKey = others.length > 0 && others.every((other) => other.found.key === found.key);
      return isSameKey ? `${part}\nThis also applies to \`${found.key}\` further down.` : part;
    });
    return { ...found, comment: kept.length === 0 ? null : kept.join('\n') };
  });
}

function isOptional(part: string): boolean {
  return part.startsWith('DECIDE: ');
}

function splitComment({ comment }: Entry): string[] {
  return comment?.split(/\n(?=DECIDE)/) ?? [];
}

/** Lists all entries in the order of the file. */
function listEntries(draft: Draft): Entry[] {
  if (draft.kind === 'value') return [];
  if (draft.kind === 'list') return draft.items.flatMap((item) => listEntries(item.draft));
  return draft.entries.flatMap((found) => [found, ...listEntries(found.draft)]);
}

/** Renders docs/reference/events.md from the table of event codes. */
import { EVENT_KINDS } from '../../src/model/status/event.ts';
import { EVENT_CODES } from '../../src/model/status/event-code.ts';
import { escapeText, formatCode, formatPage, formatTable } from './markdown.ts';

const INTRODUCTION = `This page lists the codes of the events that an agent records. [JSON output](json-output.md#events) describes the fields
of an event.

In scripts, match the \`code\` field, because the message can change between releases. A released code is never renamed
or reused. Agents of release 0.1.0 record events without a code.

\`\`\`sh
lvsctl events --since 2d --json | jq 'select(.code == "vrrp.transition")'
\`\`\`

The part of a code before the dot is the \`kind\` of the event.`;

export function renderEventsPage(): string {
  const sections = EVENT_KINDS.flatMap((kind) => {
    const rows = Object.entries(EVENT_CODES)
      .filter(([code]) => code.startsWith(`${kind}.`))
      .map(([code, meaning]) => [formatCode(code), escapeText(meaning)]);
    return [`## ${kind}`, formatTable(['Code', 'Meaning'], rows)];
  });
  return formatPage('Event codes', 'src/model/status/event-code.ts', [INTRODUCTION, ...sections]);
}

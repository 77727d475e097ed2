/** --list-hosts, --list-tasks and --list-tags: what a playbook would do, in Ansible's shape; nothing is connected to. */
import type { Item, Play, Playbook } from '../../playbook/definition/playbook.ts';
import { isWanted } from '../../playbook/run/tag-filter.ts';

export interface Chosen {
  readonly tags: readonly string[] | null;
  readonly skipTags: readonly string[];
}

export interface ListedPlay {
  readonly play: string;
  readonly hosts: readonly string[];
  readonly tasks: readonly { readonly name: string; readonly tags: readonly string[] }[];
  readonly tags: readonly string[];
}

export function listed(playbook: Playbook, hostsOf: (play: Play) => readonly string[], chosen: Chosen): ListedPlay[] {
  return playbook.plays.map((play) => {
    const tasks = play.sections.flat().flatMap((item) => tasksIn(item, chosen));
    const tags = [...new Set([...play.tags, ...tasks.flatMap((task) => task.tags)])].sort();
    return { play: play.name ?? play.hosts, hosts: hostsOf(play), tasks, tags };
  });
}

function tasksIn(item: Item, chosen: Chosen): { name: string; tags: readonly string[] }[] {
  if (item.kind === 'block')
    return [...item.block, ...item.rescue, ...item.always].flatMap((one) => tasksIn(one, chosen));
  const { tags } = item.settings;
  if (item.kind === 'meta' || !isWanted(tags, chosen)) return [];
  if (item.kind === 'task') return [{ name: item.name ?? item.moduleName, tags }];
  return [{ name: item.name ?? `include_tasks: ${item.file}`, tags }];
}

export interface Wanted {
  readonly hosts: boolean;
  readonly tasks: boolean;
  readonly tags: boolean;
}

export function listText(file: string, plays: readonly ListedPlay[], { hosts, tasks, tags }: Wanted): string {
  const parts = plays.map((one, index) => [
    `  play #${index + 1} (${one.play})${tags || tasks ? `\tTAGS: [${one.tags.join(', ')}]` : ''}`,
    ...(hosts ? [`    hosts (${one.hosts.length}):`, ...one.hosts.map((host) => `      ${host}`)] : []),
    ...(tasks ? ['    tasks:', ...one.tasks.map((task) => `      ${task.name}\tTAGS: [${task.tags.join(', ')}]`)] : []),
  ]);
  return [`playbook: ${file}`, ...parts.flatMap((lines) => ['', ...lines])].join('\n');
}

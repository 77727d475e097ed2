/**
 * Checks that lvsctl reads templates and playbooks like ansible-playbook 2.14, or refuses them with a position. The
 * JSON files have Ansible's results. A soak run checks them against Ansible, and records the cases that are missing;
 * run `npm run format` after that.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { parse } from 'yaml';
import { parseExtraVars } from '../../../../src/controller/commands/play/extra-vars.ts';
import { findHandlerProblems } from '../../../../src/controller/commands/play/validate-handlers.ts';
import { DISK_FILES } from '../../../../src/controller/playbook/local-files.ts';
import { parsePlaybook } from '../../../../src/controller/playbook/parse/parse-playbook.ts';
import { formatProblem } from '../../../../src/model/config/validation-problem.ts';
import { host, playFile } from '../local-hosts.ts';
import { type CaseFiles, HOST_VARS, runAnsible, type Trace, toTrace, withCaseFolder } from './run-ansible.ts';

interface Case {
  /** The tasks of a play for the host `a`. Without it, `files` has the whole play.yml. */
  readonly tasks?: string;
  readonly files?: CaseFiles;
  readonly extraVars?: string;
  readonly tags?: string;
  /** A part of the message with which lvsctl refuses the case. */
  readonly refused?: string;
}

const read = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');
const CASES: Readonly<Record<string, Case>> = parse(read('playbooks.yml'));
const TEMPLATES = read('templates.txt')
  .split('\n')
  .filter((line) => /^[^#]/.test(line));
const recorded = {
  playbooks: JSON.parse(read('playbooks.json')) as Record<string, Trace>,
  templates: JSON.parse(read('templates.json')) as Record<string, unknown>,
};

function getFiles({ tasks, files }: Case): CaseFiles {
  return {
    ...(tasks === undefined ? {} : { 'play.yml': `- hosts: a\n  tasks:\n${tasks.replace(/^/gm, '  ')}` }),
    ...files,
  };
}

/** The prefix keeps the message a string, so that it shows how a value is printed. */
function toTemplateCase(templates: readonly string[]): CaseFiles {
  const tasks = templates.map((text) => ({ debug: { msg: `=${text.replace(/^! /, '')}` }, ignore_errors: true }));
  return {
    'play.yml': JSON.stringify([{ hosts: 'a', vars_files: ['vars.yml'], tasks }]),
    'vars.yml': read('vars.yml'),
  };
}

/** @returns the trace, and the messages of all errors */
function runLvsctl(files: CaseFiles, { extraVars, tags }: Case = {}): Promise<{ trace: Trace; errors: string }> {
  return withCaseFolder(files, async (folder) => {
    const parsed = parsePlaybook(join(folder, 'play.yml'), DISK_FILES);
    const problems = 'problems' in parsed ? parsed.problems : parsed.playbook.plays.flatMap(findHandlerProblems);
    if (problems.length > 0) return { trace: { playbook: ['FAILED'] }, errors: problems.map(formatProblem).join('\n') };
    const { events } = await playFile(join(folder, 'play.yml'), DISK_FILES, {
      hosts: Object.entries(HOST_VARS).map(([name, vars]) => host(name, ['web'], vars)),
      extraVars: parseExtraVars(extraVars === undefined ? [] : [extraVars]),
      tags: tags?.split(',') ?? null,
    });
    const results = events.filter((event) => event.type === 'result');
    const messages = results.flatMap(({ host: name, status, item, result }): [string, unknown][] => {
      if (status === 'failed' || status === 'ignored') return item === undefined ? [[name, 'FAILED']] : [];
      return result?.shown !== undefined && 'msg' in result ? [[name, JSON.parse(JSON.stringify(result.msg))]] : [];
    });
    return {
      trace: toTrace(messages),
      errors: results.map(({ result }) => (result?.failed ? result.msg : '')).join('\n'),
    };
  });
}

const POSITION = /\.(?:yml|j2):\d+:\d+: /;

describe.runIf(inject('soak'))('ansible-playbook', { tags: ['ansible-playbook'], timeout: 1_800_000 }, () => {
  const record = async <Value>(kind: keyof typeof recorded, results: Record<string, Value>): Promise<void> => {
    const merged = Object.entries(results).map(([key, value]) => [key, recorded[kind][key] ?? value]);
    const lines = merged.map(([key, value]) => `  ${JSON.stringify(key)}: ${JSON.stringify(value)}`);
    if (Object.keys(results).join() !== Object.keys(recorded[kind]).join())
      writeFileSync(join(import.meta.dirname, `${kind}.json`), `{\n${lines.join(',\n')}\n}\n`);
    expect(results).toEqual(Object.fromEntries(merged));
  };

  it('gives the recorded results for the templates', async () => {
    const { a: messages = [] } = await runAnsible(toTemplateCase(TEMPLATES), []);
    expect(messages).toHaveLength(TEMPLATES.length);
    await record('templates', Object.fromEntries(TEMPLATES.map((text, index) => [text, messages[index]])));
  });

  it('gives the recorded results for the playbooks', async () => {
    const results: Record<string, Trace> = {};
    for (const [name, example] of Object.entries(CASES)) {
      const args = [example.extraVars ? ['-e', example.extraVars] : [], example.tags ? ['--tags', example.tags] : []];
      results[name] = await runAnsible(getFiles(example), args.flat());
    }
    await record('playbooks', results);
  });
});

describe('lvsctl', () => {
  it.each(TEMPLATES)('renders %s', async (text) => {
    const { trace, errors } = await runLvsctl(toTemplateCase([text]));
    const [message] = Object.values(trace).flat();
    expect(message, errors).toEqual(text.startsWith('! ') ? 'FAILED' : recorded.templates[text]);
    if (message === 'FAILED') expect(errors).toMatch(POSITION);
  });

  it.each(Object.entries(CASES))('%s', async (name, example) => {
    const { trace, errors } = await runLvsctl(getFiles(example), example);
    if (example.refused === undefined) expect(trace, errors).toEqual(recorded.playbooks[name]);
    else expect(errors).toMatch(new RegExp(`${POSITION.source}.*${example.refused}`));
  });
});

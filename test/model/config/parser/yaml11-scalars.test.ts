import { describe, expect, it } from 'vitest';
import { parseYamlDocument } from '../../../../src/model/config/parser/yaml-document.ts';
import type { Raw } from '../../../../src/model/config/parser/yaml-node-tree.ts';
import { parseYaml11Scalar } from '../../../../src/model/config/parser/yaml11-scalars.ts';

describe('plain scalars have the value that PyYAML 6 gives them', () => {
  it.each([
    ['yes', true],
    ['On', true],
    ['tRue', 'tRue'],
    ['no', false],
    ['off', false],
    ['y', 'y'],
    ['n', 'n'],
    ['~', null],
    ['Null', null],
    ['', null],
    ['0', 0],
    ['00', 0],
    ['0644', 420],
    ['-0644', -420],
    ['0o644', '0o644'],
    ['08', '08'],
    ['0x1F', 31],
    ['-0x1f', -31],
    ['0x', '0x'],
    ['0b101', 5],
    ['1_000', 1000],
    ['1,000', '1,000'],
    ['+5', 5],
    ['1:30', 90],
    ['12:30:45', 45045],
    ['01:30', '01:30'],
    ['12:99', '12:99'],
    ['190:20:30.15', 685230.15],
    ['1.', 1],
    ['.5', 0.5],
    ['-.5', '-.5'],
    ['1e3', '1e3'],
    ['1.0e+3', 1000],
    ['.inf', Number.POSITIVE_INFINITY],
    ['-.INF', Number.NEGATIVE_INFINITY],
    ['2024-01-01', '2024-01-01'],
    ['10.0.0.0/8', '10.0.0.0/8'],
    ['1.2.3.4', '1.2.3.4'],
    ['-', '-'],
    ['..', '..'],
  ])('%s', (source, value) => expect(parseYaml11Scalar(source)).toBe(value));
});

describe('the Ansible YAML dialect', () => {
  const parseValues = (text: string): unknown => {
    const { root, findings } = parseYamlDocument(text, 'ansible');
    expect(findings).toEqual([]);
    return root?.kind === 'list' ? root.items.map((item: Raw) => item.kind === 'scalar' && item.value) : undefined;
  };

  it('applies YAML 1.1 rules only to plain scalars', () => {
    expect(parseValues('[yes, "yes", !!str yes, 0644, "0644"]')).toEqual([true, 'yes', 'yes', 420, '0644']);
  });

  it('reports that ansible-vault content is not supported', () => {
    const at = (text: string) =>
      parseYamlDocument(text, 'ansible').findings.map(({ line, message }) => [line, message]);
    const message = expect.stringContaining('encrypted by ansible-vault');
    expect(at('a: 1\nb: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  3061\n')).toEqual([[2, message]]);
    expect(at('$ANSIBLE_VAULT;1.1;AES256\n3061\n')).toEqual([[1, message]]);
  });
});

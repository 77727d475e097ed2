/**
 * Parses plain scalars as YAML 1.1, which Ansible files use: `yes` is true, `0644` is octal and `1:30` is 90. The
 * patterns follow PyYAML, which differs from the specification in places (`y` and `1e3` are strings). Dates remain
 * strings.
 */

const TRUE = /^(?:yes|Yes|YES|true|True|TRUE|on|On|ON)$/;
const FALSE = /^(?:no|No|NO|false|False|FALSE|off|Off|OFF)$/;
const NULL = /^(?:~|null|Null|NULL|)$/;
const DECIMAL = /^[-+]?(?:0|[1-9][0-9_]*)$/;
/** Captures the sign, then the digits of a binary (0b…), octal (0…) or hexadecimal (0x…) number. */
const OTHER_BASES = /^([-+]?)0(?:b([01_]+)|([0-7_]+)|x([0-9a-fA-F_]+))$/;
const FLOAT = /^(?:[-+]?[0-9][0-9_]*\.[0-9_]*|\.[0-9][0-9_]*)(?:[eE][-+][0-9]+)?$/;
/** Matches a base 60 number, such as `1:30:00` (hours, minutes, seconds). */
const BASE_60 = /^([-+]?)([0-9][0-9_]*(?::[0-5]?[0-9])+)(\.[0-9_]*)?$/;
const INFINITE = /^([-+]?)\.(?:inf|Inf|INF)$/;

/**
 * Converts a YAML 1.1 scalar to a string, number, boolean or null.
 * @param source - a plain scalar, which has no quotes, block indicator or tag
 */
export function parseYaml11Scalar(source: string): string | number | boolean | null {
  if (NULL.test(source)) return null;
  if (TRUE.test(source)) return true;
  if (FALSE.test(source)) return false;
  if (!/^[-+.\d]/.test(source)) return source;
  return parseNumber(source) ?? source;
}

function parseNumber(source: string): number | undefined {
  if (DECIMAL.test(source) || FLOAT.test(source)) return Number(source.replaceAll('_', ''));
  if (/^\.(?:nan|NaN|NAN)$/.test(source)) return Number.NaN;
  const infinite = INFINITE.exec(source);
  return infinite === null
    ? (parseNonDecimal(source) ?? parseBase60(source))
    : applySign(infinite[1], Number.POSITIVE_INFINITY);
}

function parseNonDecimal(source: string): number | undefined {
  const [all, sign, binary, octal, hexadecimal = ''] = OTHER_BASES.exec(source) ?? [];
  if (all === undefined) return undefined;
  const [digits, base] = binary ? [binary, 2] : octal ? [octal, 8] : [hexadecimal, 16];
  return applySign(sign, Number.parseInt(digits.replaceAll('_', '') || '0', base));
}

function parseBase60(source: string): number | undefined {
  const [, sign, whole, fraction] = BASE_60.exec(source) ?? [];
  if (whole === undefined || (fraction === undefined && whole.startsWith('0'))) return undefined;
  const value = whole.split(':').reduce((sum, digits) => sum * 60 + Number(digits.replaceAll('_', '')), 0);
  return applySign(sign, value + Number(`0${fraction?.replaceAll('_', '') ?? ''}`));
}

function applySign(sign: string | undefined, value: number): number {
  return sign === '-' ? -value : value;
}

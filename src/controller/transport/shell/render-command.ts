/**
 * Renders a Command for the shell, or for display with secrets masked. The shell form calls the functions in
 * prelude.ts. It starts as few processes as possible, because each fork costs 6–20 ms in a small VM. For example,
 * writing a file starts only `sync` and `mv`.
 */
import type { Command, CommandArgument } from './command.ts';
import { quote, quoteProgram } from './quote.ts';

const MASK = '***';

/**
 * Thrown if the calling code has built an invalid command. This programming error is detected before anything is sent
 * to the host.
 */
export class InvalidCommandError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'UnsendableError';
  }
}

/**
 * Renders a command as shell code. The code is placed in a shell function, and uses `|| return` to leave that function
 * if the command fails.
 * @throws InvalidCommandError for a secret in argv (visible in `ps`) or a relative path
 * @throws UnquotableError for NUL bytes
 */
export function renderForShell(command: Command): string {
  switch (command.kind) {
    case 'run':
      return renderRun(command);
    case 'write':
      return renderWrite(command);
    case 'remove':
      return `lvs_remove ${quote(requireAbsolutePath(command.path))} || return\n`;
    case 'link': {
      const path = requireAbsolutePath(command.path);
      return `lvs_link ${quote(path)} ${quote(getTemporaryPath(path))} ${quote(getParentFolder(path))} ${quote(command.target)} || return\n`;
    }
  }
}

/** Renders the command as one line for a plan or log, with secrets shown as `***`. */
export function renderForDisplay(command: Command): string {
  switch (command.kind) {
    case 'run': {
      const words = command.argv
        .map((word) => (typeof word === 'string' ? quote(escapeControlCharacters(word)) : MASK))
        .join(' ');
      return command.stdin === undefined ? words : `${words} < ${formatSize(command.stdin)}`;
    }
    case 'write':
      return `write ${quote(command.path)} (mode ${formatOctal(command.mode)}, ${formatSize(command.content)})`;
    case 'remove':
      return `rm -f ${quote(command.path)}`;
    case 'link':
      return `ln -s ${quote(command.target)} ${quote(command.path)}`;
  }
}

/**
 * Returns the folder that must be synced so that the command's change survives a power failure. Returns undefined for a
 * `run` command.
 */
export function getChangedFolder(command: Command): string | undefined {
  return command.kind === 'run' ? undefined : getParentFolder(command.path);
}

function renderRun({ argv, stdin, ok = [], limit }: Extract<Command, { kind: 'run' }>): string {
  const [program, ...rest] = argv.map(rejectSecret);
  if (program === undefined) throw new InvalidCommandError('cannot run a command with an empty argv');
  const words = [...(limit ? ['timeout', limit.seconds] : []), quoteProgram(program), ...rest.map(quote)].join(' ');
  const onLate = limit ? ` || lvs_late ${quote(limit.message)}` : '';
  const onFailure = `${onLate}${ok.some((code) => code !== 0) ? ` || lvs_ok ${ok.join(' ')}` : ''} || return`;
  return stdin === undefined ? `${words}${onFailure}\n` : renderWithStdin(words, revealValue(stdin), onFailure);
}

/**
 * Renders a command that reads input from stdin. A here-document always ends with a newline. Input without a trailing
 * newline is therefore passed through a pipe, which costs a fork.
 */
function renderWithStdin(words: string, input: string, onFailure: string): string {
  if (input === '') return `${words} </dev/null${onFailure}\n`;
  if (!input.endsWith('\n')) return `printf %s ${quote(input)} | ${words}${onFailure}\n`;
  if (input.includes('\0')) quote(input);
  const delimiter = pickDelimiter(input);
  return `${words} <<'${delimiter}'${onFailure}\n${input}${delimiter}\n`;
}

function pickDelimiter(text: string): string {
  const lines = new Set(text.split('\n'));
  for (let number = 0; ; number += 1) {
    const delimiter = `LVS_END_${number}`;
    if (!lines.has(delimiter)) return delimiter;
  }
}

/**
 * Renders a command that writes a file. The mode of the new file is set through the umask, so `chmod` is needed only
 * for execute bits and special bits.
 */
function renderWrite({ path, content, mode }: Extract<Command, { kind: 'write' }>): string {
  const umask = formatOctal(~mode & 0o666);
  const chmod = (mode & ~0o666) === 0 ? "''" : formatOctal(mode);
  const words = [
    quote(requireAbsolutePath(path)),
    quote(getTemporaryPath(path)),
    quote(getParentFolder(path)),
    umask,
    chmod,
    quote(revealValue(content)),
  ];
  return `lvs_write ${words.join(' ')} || return\n`;
}

function rejectSecret(word: CommandArgument): string {
  if (typeof word !== 'string') throw new InvalidCommandError('a secret must be passed on stdin, not in argv');
  return word;
}

function revealValue(word: CommandArgument): string {
  return typeof word === 'string' ? word : word.secret;
}

function requireAbsolutePath(path: string): string {
  if (!path.startsWith('/') || path.endsWith('/'))
    throw new InvalidCommandError(`expected an absolute file path: ${path}`);
  return path;
}

function getParentFolder(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

/**
 * Returns a temporary path in the same folder as the target, so that `mv` is atomic. The file is hidden, and its suffix
 * does not match a `*.conf` glob.
 */
function getTemporaryPath(path: string): string {
  const cut = path.lastIndexOf('/') + 1;
  return `${path.slice(0, cut)}.${path.slice(cut)}.lvsctl-new`;
}

function formatOctal(mode: number): string {
  return `0${mode.toString(8).padStart(3, '0')}`;
}

function formatSize(word: CommandArgument): string {
  if (typeof word !== 'string') return MASK;
  return `${new TextEncoder().encode(word).length} bytes`;
}

/** Escapes control characters, which could otherwise move the terminal's cursor. */
function escapeControlCharacters(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it is about
  return text.replace(/[\u0000-\u001f\u007f-\u009f]/g, (character) => {
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}

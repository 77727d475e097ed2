/** A shell in a real terminal (tmux). Tests send keys to it and read its screen. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { execa } from 'execa';

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

const EXIT_TIMEOUT_MS = 10_000;

export class Terminal {
  readonly folder = mkdtempSync(join(tmpdir(), 'lvsctl-terminal-'));

  /** Starts with an empty state folder. CI is unset because Ink would otherwise draw only the last frame. */
  async open({ columns, rows }: TerminalSize): Promise<void> {
    const shell = ['env', '-u', 'CI', '-u', 'NO_COLOR', '-u', 'LVSCTL_TOPOLOGY', '-u', 'INK_SCREEN_READER'];
    const settings = ['LANG=C.UTF-8', 'PS1=ready> ', `XDG_STATE_HOME=${this.folder}`, 'bash', '--norc', '--noprofile'];
    const size = ['-x', String(columns), '-y', String(rows)];
    await this.#tmux('-f', '/dev/null', 'new-session', '-d', ...size, ...shell, ...settings);
    await this.#tmux('set-option', '-g', 'escape-time', '0');
  }

  /** Sends keys: tmux key names (Enter, Escape, Tab, PPage, C-c) or single characters. */
  async press(...keys: string[]): Promise<void> {
    await this.#tmux('send-keys', '--', ...keys);
  }

  async type(text: string): Promise<void> {
    await this.#tmux('send-keys', '-l', '--', text);
  }

  async run(command: string): Promise<void> {
    await this.type(command);
    await this.press('Enter');
  }

  /** Returns the screen content without trailing spaces. */
  async screen(): Promise<string> {
    const text = await this.#tmux('capture-pane', '-p');
    return text.split('\n').map((line) => line.trimEnd()).join('\n').trimEnd(); // biome-ignore format: one thought
  }

  /** Returns the screen content with SGR colour codes. */
  async screenWithColors(): Promise<string> {
    return this.#tmux('capture-pane', '-p', '-e');
  }

  async resize({ columns, rows }: TerminalSize): Promise<void> {
    await this.#tmux('resize-window', '-x', String(columns), '-y', String(rows));
  }

  /** Returns whether the alternate screen is active and whether the cursor is visible. */
  async modes(): Promise<{ readonly isAlternateScreen: boolean; readonly hasCursor: boolean }> {
    const [alternate, cursor] = (await this.#tmux('display-message', '-p', '#{alternate_on} #{cursor_flag}')).split(
      ' ',
    );
    return { isAlternateScreen: alternate === '1', hasCursor: cursor?.trim() === '1' };
  }

  async shellPid(): Promise<number> {
    return Number(await this.#tmux('display-message', '-p', '#{pane_pid}'));
  }

  /** Waits for the session's processes before removing the folder, because they may save state there when they exit. */
  async close(): Promise<void> {
    const shell = await this.shellPid().catch(() => null);
    await this.#tmux('kill-server').catch(() => undefined);
    for (const until = Date.now() + EXIT_TIMEOUT_MS; shell !== null && Date.now() < until; await pause(50))
      if ((await execa('ps', ['-o', 'pid=', '-s', String(shell)], { reject: false })).stdout === '') break;
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #tmux(...args: string[]): Promise<string> {
    const { stdout } = await execa('tmux', ['-S', join(this.folder, 'tmux'), ...args], { timeout: 20_000 });
    return stdout;
  }
}

import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import { type KeyInput, promptSecret } from '../../../src/controller/output/prompt.ts';

class Keyboard extends EventEmitter implements KeyInput {
  readonly modes: boolean[] = [];
  setRawMode(raw: boolean): void {
    this.modes.push(raw);
  }
  resume(): void {}
  pause(): void {}

  /** Sends the keys once the prompt is listening. */
  async type(...chunks: (string | Buffer)[]): Promise<void> {
    await expect.poll(() => this.listenerCount('data')).toBe(1);
    for (const chunk of chunks) this.emit('data', Buffer.from(chunk));
  }
}

async function promptAndType(
  ...chunks: (string | Buffer)[]
): Promise<{ answer: string | null; shown: string; modes: boolean[] }> {
  const keyboard = new Keyboard();
  let shown = '';
  const pending = promptSecret('Passphrase: ', keyboard, (text) => {
    shown += text;
  });
  const [answer] = await Promise.all([pending, keyboard.type(...chunks)]);
  return { answer, shown, modes: keyboard.modes };
}

describe('promptSecret', () => {
  it('reads until Enter without echo, and leaves raw mode', async () => {
    expect(await promptAndType('open', ' sesame\r')).toEqual({
      answer: 'open sesame',
      shown: 'Passphrase: \n',
      modes: [true, false],
    });
  });

  it('handles Backspace and multi-byte characters split across chunks', async () => {
    const bytes = Buffer.from('é漢');
    expect((await promptAndType('ax\u007fb', bytes.subarray(0, 1), bytes.subarray(1), '\u0008\n')).answer).toBe('abé');
  });

  it('returns null for an empty line and for Ctrl-D', async () => {
    expect((await promptAndType('\r')).answer).toBeNull();
    expect((await promptAndType('\u0004')).answer).toBeNull();
  });

  it('aborts on Ctrl-C and still serves the next queued prompt', async () => {
    const keyboard = new Keyboard();
    const first = promptSecret('1: ', keyboard, () => {});
    const second = promptSecret('2: ', keyboard, () => {});
    const refused = expect(first).rejects.toMatchObject({ name: 'AbortError' });
    await keyboard.type('x\u0003');
    await refused;
    await keyboard.type('y\r');
    expect(await second).toBe('y');
  });
});

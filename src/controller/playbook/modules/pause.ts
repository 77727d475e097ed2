/** The `pause` module waits for a given time or for operator input. It runs once for all hosts. */
import { defineControllerModule } from '../definition/module.ts';

export const pause = defineControllerModule({
  name: 'pause',
  once: true,
  arguments: {
    seconds: { type: 'float' },
    minutes: { type: 'float' },
    prompt: { type: 'str' },
    echo: { type: 'bool', default: true },
  },
  conflict: (written) =>
    written.has('seconds') && written.has('minutes') ? 'accepts seconds or minutes, but not both' : null,
  async run({ seconds, minutes, prompt, echo }, { promptOperator, check, pause: wait }) {
    const time = seconds ?? (minutes === undefined ? undefined : minutes * 60);
    if (check) return { changed: false };
    if (time === undefined) {
      const answer = await promptOperator(prompt ?? 'Press Enter to continue, or Ctrl-C to stop', !echo);
      return { changed: false, user_input: answer ?? '' };
    }
    await wait(time * 1000);
    return { changed: false, delta: time, ...(prompt === undefined ? {} : { shown: prompt }) };
  },
});

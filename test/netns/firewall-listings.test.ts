/** Tests with real firewalls that the agent starts a listing program only when the rules have changed. */
import { it } from 'vitest';
import { quote } from '../../src/controller/transport/shell/quote.ts';
import { startFirewalledDirector } from './firewall/firewalled-director.ts';

const PROGRAM = [process.execPath, `${import.meta.dirname}/firewall/listings-program.ts`].map(quote).join(' ');

it('a listing is reused after traffic, but not after a rule was replaced by one of the same size', {
  tags: ['hosts'],
  timeout: 300_000,
}, async ({ expect, onTestFinished }) => {
  const director = await startFirewalledDirector();
  onTestFinished(director.stop);
  const expected = { isReusedAfterTraffic: true, marks: ['11', '22'] };
  const output = await director.sh(PROGRAM);
  expect(JSON.parse(output.replace('RESULT ', ''))).toEqual({ nft: expected, 4: expected, 6: expected });
});

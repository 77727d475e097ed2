/** The routes that return the last hour. */
import { timeSchema } from '../../model/config/field-schemas.ts';
import { HttpError } from '../runtime/http-error.ts';
import { validate } from '../runtime/json-validator.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import type { ApiRequest, ApiResponse } from './api-message.ts';

interface Context {
  readonly supervisor: Supervisor;
}

export function getHistory({ supervisor: { history } }: Context, { url }: ApiRequest): ApiResponse {
  return {
    stream: (write, end) => {
      write({ samples: history.store.samples });
      if (url.searchParams.has('follow')) return history.subscribe((sample) => write({ samples: [sample] }));
      end();
      return () => {};
    },
  };
}

export function getEarlierState({ supervisor: { history } }: Context, { url }: ApiRequest): ApiResponse {
  const text = history.store.findSnapshot(validate(timeSchema, Number(url.searchParams.get('at') || Number.NaN), 'at'));
  if (text === undefined) throw new HttpError('no_history', 'the agent has no record of this moment');
  return { text, type: 'application/json' };
}

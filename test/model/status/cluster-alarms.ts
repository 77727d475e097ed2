/** Returns the alarms of `status` for a topology that is empty, so that only the directors' reports count. */
import { listAlarms } from '../../../src/controller/judge/verify/select-findings.ts';
import { verifyState } from '../../../src/controller/judge/verify/state-verification.ts';
import { loadConfig } from '../../controller/judge/verify/director-views.ts';

const config = { ...loadConfig(), instances: [], services: [] };

export const collectClusterAlarms = (views) => listAlarms(verifyState(config, views), views);
